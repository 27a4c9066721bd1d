/** Lists without pages, asked for by many at once. */
import t from 'tap';
import { ConnectionContext } from '../../../src/gateway/connections/context.ts';
import { ReadService, type ReadServiceOptions } from '../../../src/gateway/requests/read-service.ts';
import { World } from '../../chat/support/world.ts';
import { TurnClock } from '../../harness/turn-clock.ts';
import { settle } from '../../harness/virtual-clock.ts';

/** Each list takes a whole turn. */
function scene() {
  const world = new World();
  const account = world.register('ann');
  const clock = new TurnClock(100);
  const presence = { online: () => [{ account, sinceMs: 1 }] };
  const reads = new ReadService({ view: world.machine, clock, presence } as unknown as ReadServiceOptions);
  const connect = () =>
    Object.assign(new ConnectionContext(null, null), { identity: { account, name: 'ann' } });
  return { clock, reads, connect };
}

t.test('whole lists: they are spread over turns, and one connection does not starve another', async (t) => {
  for (const op of ['online', 'conversations', 'threads'] as const) {
    const { clock, reads, connect } = scene();
    const [eager, other] = [connect(), connect()];
    const answered: unknown[] = [];
    for (const context of [...Array(50).fill(eager), other])
      void reads.answer(context, { op }).then(() => answered.push(context));
    await settle();
    t.equal(answered.length, 1, op);
    while (clock.timers > 0) await clock.turn();
    t.strictSame([answered.length, answered.indexOf(other)], [51, 2], op);
  }
});
