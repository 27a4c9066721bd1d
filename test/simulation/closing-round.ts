/**
 * After recovery every client makes every kind of request once more, and none may be refused. This detects a cluster that keeps refusing
 * after its faults are over.
 */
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

export async function requestEverythingAgain(participants: Participants): Promise<readonly Violation[]> {
  const { answers } = participants.records;
  const before = answers.all.length;
  const startMs = participants.world.nowMs;
  // The first round logs line clients in, so that the second one can send.
  sendLines(participants);
  let open = await countUnanswered(participants);
  sendLines(participants);
  sendAllRequests(participants);
  open += await countUnanswered(participants);
  // A line is not repeated, so one that an earlier fault has lost may time out only now. `checkRun` judges it.
  const judged = answers.all
    .slice(before)
    .filter(({ through, requestedAtMs }) => through !== 'line' || requestedAtMs >= startMs);
  const refused = checkRefusals(judged, noFaults);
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

/** Returns the number of unanswered requests. Ignores those of killed clients. */
async function countUnanswered({ world, records }: Participants): Promise<number> {
  const { answers } = records;
  const never = answers.openRequests;
  // Counts only requests from now on.
  await world.run(world.nowMs + 1, () => false);
  await world.run(world.nowMs + TIMEOUT_MS, () => answers.openRequests <= never);
  return Math.max(0, answers.openRequests - never);
}
