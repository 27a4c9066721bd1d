/**
 * After recovery every client makes every kind of request once more, and none may be refused. This detects a cluster that keeps refusing
 * after its faults are over.
 */
import { limits } from '../../src/base/limits.ts';
import type { Violation } from '../checkers/history.ts';
import { checkRefusals, type FaultTimes } from '../checkers/refusals.ts';
import { type Actor, GROUP } from './actor.ts';
import type { LineUser } from './line-user.ts';
import type { Records } from './records.ts';
import type { SimulatedCluster } from './simulated-cluster.ts';
import type { World } from './world.ts';

export interface Participants {
  readonly world: World;
  readonly cluster: SimulatedCluster;
  readonly records: Records;
  readonly users: readonly Actor[];
  readonly contenders: readonly Actor[];
  /** The names that the contenders compete for. */
  readonly names: readonly string[];
  readonly lineUser: LineUser;
}

const noFaults: FaultTimes = { sinceMs: null, fullSinceMs: null, giveUpMs: 0 };
/** Far more than a healthy cluster needs. */
const TIMEOUT_MS = 10_000;

/**
 * Call it before the round. A proposal that a fault has lost stays open until it times out, and can fill a small send window meanwhile.
 * A line is not repeated, so it stays open too; `checkRun` judges its answer.
 */
export async function awaitLostRequests(
  { world, records }: Pick<Participants, 'world' | 'records'>,
  healedMs: number,
): Promise<void> {
  await world.run(Math.max(world.nowMs, healedMs + limits.operationMs), () => false);
  const { open } = records.answers;
  for (const request of open) {
    const endMs = request.requestedAtMs + TIMEOUT_MS;
    if (request.through === 'line' && endMs > world.nowMs) await world.run(endMs, () => !open.has(request));
  }
}

export async function requestEverythingAgain(participants: Participants): Promise<readonly Violation[]> {
  const { answers } = participants.records;
  const before = answers.all.length;
  const startMs = participants.world.nowMs;
  // The first round logs line clients in, so that the second one can send.
  sendLines(participants);
  const firstOpen = await countUnanswered(participants, startMs);
  sendLines(participants);
  sendAllRequests(participants);
  const open = Math.max(firstOpen, await countUnanswered(participants, startMs));
  const refused = checkRefusals(answers.all.slice(before), noFaults);
  return [...refused, ...describeFailures(participants, open)];
}

function describeFailures({ users }: Participants, open: number): readonly Violation[] {
  const outside = users.filter((user) => !user.isLoggedIn || !user.isInGroup).map(({ name }) => name);
  const texts = [
    outside.length === 0 ? '' : `${outside.join(', ')} cannot log in, or cannot join the group of all`,
    open === 0 ? '' : `${open} requests of the last round were not answered`,
  ];
  return texts
    .filter((text) => text !== '')
    .map((text) => ({ kind: 'not-live', text: `${text}, although nothing is wrong any more` }));
}

function sendLines({ cluster, lineUser, users }: Participants): void {
  for (const node of cluster.nodes) lineUser.send(node, users[0]?.name ?? '');
}

function sendAllRequests({ users, contenders, names }: Participants): void {
  for (const user of users) {
    for (const other of users) if (other !== user) user.send(other.name);
    user.send(GROUP);
    void user.users();
  }
  for (const [i, contender] of contenders.entries()) {
    void contender.claim(names[i % names.length] ?? '');
    for (const name of names) contender.find(name);
  }
}

/** Waits for the requests made since `startMs`, and returns the number of those without an answer. */
async function countUnanswered({ world, records }: Participants, startMs: number): Promise<number> {
  const count = (): number =>
    [...records.answers.open].filter(({ requestedAtMs }) => requestedAtMs >= startMs).length;
  // Lines are sent in a later event.
  await world.run(world.nowMs + 1, () => false);
  await world.run(world.nowMs + TIMEOUT_MS, () => count() === 0);
  return count();
}
