/** After the cluster has recovered: waits for the tasks of the nodes, and compares their results with the messages. */
import { assert } from '../../../src/base/assert.ts';
import type { ChatView } from '../../../src/chat/vocabulary/view.ts';
import type { HistoryReader } from '../../../src/gateway/reads/history.ts';
import type { Violation } from '../../checkers/history.ts';
import type { SimulatedCluster } from '../simulated-cluster.ts';
import type { Tally } from '../tally.ts';
import type { World } from '../world.ts';
import type { Background } from './background.ts';
import { compareHooks, compareNotifications } from './delivery-checks.ts';
import { compareIndex, type Messages } from './index-checks.ts';

interface RecoveredRun {
  readonly world: World;
  readonly cluster: SimulatedCluster;
  readonly background: Background | null;
  readonly happened: Tally;
}

/** Longer than a node waits before it begins to index. */
const INDEXING_MS = 200_000;
/** For the last retries. */
const REMAINDER_MS = 30_000;
/** Longer than the pause between two transactions of an index. */
const QUIET_MS = 2_000;

export async function checkBackground(run: RecoveredRun): Promise<readonly Violation[]> {
  const { world, cluster, background, happened } = run;
  if (background === null) return [];
  const { writer, receivers } = background;
  const isIndexed = (): boolean => cluster.nodes.every(({ tasks }) => tasks?.search.missing === 0);
  await world.run(world.nowMs + INDEXING_MS, isIndexed);
  await world.run(world.nowMs + REMAINDER_MS);
  // A delayed change of members may have wiped a node meanwhile.
  await world.run(world.nowMs + INDEXING_MS, isIndexed);
  const isQuiet = await awaitRemovals(world, background);
  if (writer?.isDone !== true) return [{ kind: 'not-live', text: 'the writer gets no answer' }];
  if (!isIndexed() || !isQuiet) return [{ kind: 'not-live', text: 'a search index does not catch up' }];
  const { chat, service } = cluster.leader ?? {};
  assert(chat != null && service != null, 'a node leads');
  const messages = await readMessages(world, chat, service.history);
  const inIndexes: string[] = [];
  for (const { node, disk } of cluster.machines) {
    for await (const text of compareIndex(background.indexOn(disk), messages))
      inIndexes.push(`the index of node ${node} ${text}`);
  }
  const atReceivers = [
    ...compareHooks(chat, messages, receivers),
    ...compareNotifications(chat, messages, receivers),
  ];
  happened.add('requests of webhooks', receivers.requests.length);
  happened.add('mentions notified', receivers.notified.size);
  return [
    ...writer.violations,
    ...inIndexes.map((text) => ({ kind: 'wrong-search', text }) as const),
    ...atReceivers.map((text) => ({ kind: 'wrong-delivery', text }) as const),
  ];
}

/** Removals do not count as missing. False if an index is still being written at the end. */
async function awaitRemovals(world: World, background: Background): Promise<boolean> {
  const endMs = world.nowMs + INDEXING_MS;
  while (world.nowMs < endMs) {
    const before = background.transactions;
    await world.run(world.nowMs + QUIET_MS);
    if (background.transactions === before) return true;
  }
  return false;
}

async function readMessages(world: World, chat: ChatView, history: HistoryReader): Promise<Messages> {
  const reads = [...chat.conversationIds()].map(async (id) => {
    const { firstSequence: first = 1, lastSequence: last = 0 } = chat.conversation(id) ?? {};
    const sequences = Array.from({ length: last - first + 1 }, (_, at) => first + at);
    return [id, await history.pick(id, sequences)] as const;
  });
  let isDone = false;
  void Promise.allSettled(reads).then(() => {
    isDone = true;
  });
  await world.run(world.nowMs + REMAINDER_MS, () => isDone);
  assert(isDone, 'the leader reads its messages');
  return new Map(await Promise.all(reads));
}
