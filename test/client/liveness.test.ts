import t from 'tap';
import { checkLiveness } from '../../src/client/liveness.ts';

t.test('liveness: a late check excuses a suspect only once', async (t) => {
  const link = { receivedMs: 0, pingedMs: 3_000, expectedMs: 0, slackMs: 0 };
  const lateCheck = (isSuspected: boolean, unansweredPings: number) =>
    checkLiveness({ ...link, isSuspected, unansweredPings }, null, false, true, 4_500);
  t.strictSame([lateCheck(true, 1), lateCheck(true, 2), lateCheck(false, 2)], ['ping', 'probe', 'ping']);
});
