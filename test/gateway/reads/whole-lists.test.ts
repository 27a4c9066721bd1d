/** Reads without pages, which must leave time for other work. */
import t from 'tap';
import { sliceItems } from '../../../src/base/slices.ts';
import { ConnectionContext } from '../../../src/gateway/connections/context.ts';
import { HistoryReader } from '../../../src/gateway/reads/history.ts';
import { ReadService, type ReadServiceOptions } from '../../../src/gateway/requests/read-service.ts';
import { deletedAccountName } from '../../../src/protocol/requests.ts';
import { textTo, World } from '../../chat/support/world.ts';
import { storeOf } from '../../harness/transfer.ts';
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

t.test('deleted account: its newest conversation is found among thousands, over several turns', async (t) => {
  const world = new World();
  const bot = world.register('bot');
  const people = Array.from({ length: 3 * sliceItems }, (_, at) => world.register(`p${at}`));
  for (const at of people.keys()) world.raw(textTo(`p${at}`, 'hello'), bot);
  world.raw(textTo('p1500', 'again'), bot);
  for (const at of [5, 1_500, 2_999]) world.raw({ kind: 'delete-account', name: `p${at}` }, people[at]);
  const clock = new TurnClock(0);
  const history = new HistoryReader({ view: world.machine, store: storeOf(world), clock });
  const finding = history.conversation(bot, deletedAccountName);
  await settle();
  let turns = 0;
  for (; clock.timers > 0; turns++) await clock.turn();
  t.equal((await finding)?.id, world.machine.directConversation(bot, people[1_500] ?? 0));
  t.equal(turns, 3);
});
