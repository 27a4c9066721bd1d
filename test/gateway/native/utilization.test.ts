import t from 'tap';
import { Utilization } from '../../../src/gateway/native/utilization.ts';

t.test('utilization: follows the latest window of at least 100 ms', async (t) => {
  let nowMs = 5_000;
  let totalIdleMs = 4_000;
  const utilization = new Utilization({ monotonicMs: () => nowMs }, () => totalIdleMs);
  const isBusyAfter = (activeMs: number, idleMs: number) => {
    nowMs += activeMs + idleMs;
    totalIdleMs += idleMs;
    return utilization.isBusy();
  };
  t.notOk(isBusyAfter(50, 0), 'a short burst');
  t.ok(isBusyAfter(35, 15));
  t.ok(isBusyAfter(0, 25), 'a short pause');
  t.notOk(isBusyAfter(75, 0));
  t.notOk(isBusyAfter(0, 3_600_000));
  t.ok(isBusyAfter(100, 0), 'an idle hour does not hide it');
});
