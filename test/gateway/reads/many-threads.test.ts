/** Reads of thousands of threads take several turns of the event loop. */
import t from 'tap';
import { seededRandom } from '../../../src/base/prng.ts';
import { sliceItems } from '../../../src/base/slices.ts';
import { TurnBudget } from '../../../src/base/turn-budget.ts';
import { threadRow } from '../../../src/chat/rows/conversation-rows.ts';
import { HistoryReader } from '../../../src/gateway/reads/history.ts';
import { ThreadReads } from '../../../src/gateway/reads/thread-reads.ts';
import { Exporter } from '../../../src/gateway/transfer/exporter.ts';
import { textTo, World } from '../../chat/support/world.ts';
import { storeOf } from '../../harness/transfer.ts';
import { TurnClock } from '../../harness/turn-clock.ts';
import { settle } from '../../harness/virtual-clock.ts';

const count = 3 * sliceItems;

/** Ann follows `count` threads in each of two groups. `newest`: their roots in `kept`, the last answered first. */
function scene() {
  const world = new World();
  const [ann, bob] = [world.register('ann'), world.register('bob')];
  const random = seededRandom(1);
  const newest: number[] = [];
  for (const name of ['kept', 'left']) {
    for (const account of [ann, bob])
      world.raw({ kind: 'join-group', name, seen: null, create: true, passwordHash: null }, account);
    const send = textTo(`#${name}`, 'text');
    const roots = Array.from({ length: count }, (_, at) => at + 1);
    for (const _ of roots) world.raw(send, ann);
    while (roots.length > 0) {
      const [replyTo = 0] = roots.splice(random.below(roots.length), 1);
      world.clusterMs++;
      world.raw({ ...send, replyTo, thread: { rootAuthor: ann, mentioned: [] } }, bob);
      if (name === 'kept') newest.unshift(replyTo);
    }
  }
  return { world, ann, newest, clock: new TurnClock(100) };
}

/** Also returns the most threads that were decoded in one turn. */
async function inTurns<Result>(clock: TurnClock, work: () => Promise<Result>) {
  const { decode } = threadRow;
  let [decoded, mostDecoded] = [0, 0];
  threadRow.decode = (id, value) => {
    mostDecoded = Math.max(mostDecoded, ++decoded);
    return decode(id, value);
  };
  try {
    const result = work();
    await settle();
    while (clock.timers > 0) {
      decoded = 0;
      await clock.turn();
    }
    return { result: await result, mostDecoded };
  } finally {
    threadRow.decode = decode;
  }
}

t.test('many threads: the list has the newest ones, without those of a group left meanwhile', async (t) => {
  const { world, ann, newest, clock } = scene();
  const view = world.machine;
  const history = new HistoryReader({ view, store: storeOf(world), clock });
  const reads = new ThreadReads(view, history, new TurnBudget(clock, 10));
  const list = (limit: number) => reads.followed({}, ann, { op: 'threads', limit });
  const leaving = await inTurns(clock, async () => {
    let turns = 0;
    const leaveLater = (): void => {
      if (++turns < 5) clock.after(0, leaveLater);
      else world.raw({ kind: 'leave-group', name: 'left' }, ann);
    };
    clock.after(0, leaveLater);
    return await list(50);
  });
  const kept = view.groupByName('kept')?.id;
  t.strictSame(
    leaving.result.filter(({ root }) => root.conversation !== kept),
    [],
  );
  for (const limit of [1, 50]) {
    const { result, mostDecoded } = await inTurns(clock, () => list(limit));
    t.strictSame(
      result.map(({ root, unread }) => [root.conversation, root.sequence, unread]),
      newest.slice(0, limit).map((root) => [kept, root, 1]),
    );
    t.ok(mostDecoded <= sliceItems + limit, `${mostDecoded} in a turn`);
  }
});

t.test('many threads: an export has all of them, in the order of their roots', async (t) => {
  const { world, clock } = scene();
  const roots: unknown[] = [];
  let replies = 0;
  const { mostDecoded } = await inTurns(clock, async () => {
    let lines = 0;
    for await (const line of new Exporter(world.machine, storeOf(world), null, clock).lines()) {
      if (line.kind === 'thread' && line.conversation === '#kept') roots.push(line.sequence);
      if (line.inThread === true) replies++;
      // Like the route, which pauses after each piece.
      if (++lines % 100 === 0) await new Promise<void>((resolve) => clock.after(0, resolve));
    }
  });
  t.equal(roots.join(), Array.from({ length: count }, (_, at) => at + 1).join());
  t.equal(replies, 2 * count);
  t.ok(mostDecoded <= sliceItems + 100, `${mostDecoded} in a turn`);
});
