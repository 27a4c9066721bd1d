/** Final checks of a run: client histories, contested names, and the states of all nodes. */
import { accountModel } from '../checkers/accounts.ts';
import { checkAmendments } from '../checkers/amendments.ts';
import type { Violation } from '../checkers/history.ts';
import { checkJoinedSessions, type PersonSessions } from '../checkers/joined-sessions.ts';
import { checkLinearizable } from '../checkers/linearizability.ts';
import { memberModel } from '../checkers/membership.ts';
import { checkRefusals, type FaultTimes } from '../checkers/refusals.ts';
import { checkSessions } from '../checkers/sessions.ts';
import { judge } from '../checkers/verdict.ts';
import { type Actor, GROUP } from './actor.ts';
import type { Background } from './background/background.ts';
import { checkBackground } from './background/checks.ts';
import type { FaultKind } from './faults.ts';
import type { Injector } from './injector.ts';
import type { Liveness } from './liveness.ts';
import { checkPages } from './page-checks.ts';
import type { PageUser } from './page-user.ts';
import type { Plan } from './plan.ts';
import { profiles } from './profiles.ts';
import type { Records } from './records.ts';
import type { SimulatedCluster } from './simulated-cluster.ts';
import type { Tally } from './tally.ts';
import type { Watch } from './watch.ts';
import type { World } from './world.ts';

/** The parts of a recovered run that the checks need. */
export interface FinishedRun {
  readonly plan: Plan;
  readonly world: World;
  readonly records: Records;
  readonly watch: Watch;
  readonly cluster: SimulatedCluster;
  readonly injector: Injector;
  readonly users: readonly Actor[];
  readonly pages: readonly PageUser[];
  readonly background: Background | null;
  readonly happened: Tally;
  readonly liveness: Liveness;
}

/** Time in which a damaged state must be replaced. */
const REPAIR_MS = 30_000;

export async function checkRun(run: FinishedRun): Promise<readonly Violation[]> {
  const violations = await readEverything(run);
  return [
    ...violations,
    ...judge(run.records.history).violations,
    ...checkJoinedSessions(
      run.records.history,
      run.users.map((user) => readingOf(run, user)),
    ),
    ...checkAmendments(run.records.amendments),
    ...run.records.followers.violations,
    ...checkLinearizable(accountModel, run.records.accounts, 'account'),
    ...checkLinearizable(memberModel, run.records.members, 'the membership of'),
    ...checkRefusals(run.records.answers.all, faultTimesOf(run)),
    ...checkLostSessions(run),
    ...checkElections(run),
    ...(await checkFiles(run)),
    ...(await checkPages(run.world, run.pages, run.plan.retentionMs !== undefined)),
    ...(await checkStates(run)),
    ...(await checkBackground(run)),
    ...checkPurges(run),
  ];
}

/** Faults that clients must not notice. */
const hiddenFromClients: ReadonlySet<FaultKind> = new Set([
  'wall-jump',
  'drift',
  'hand-over',
  'client-restart',
  'client-anew',
]);

function faultTimesOf({ plan, injector, watch }: FinishedRun): FaultTimes {
  const noticed = [...injector.firstMs]
    .filter(([kind]) => !hiddenFromClients.has(kind))
    .map(([, atMs]) => atMs);
  // Small appends lose entries. A follower may then need a snapshot, which hides the outcomes of its proposals.
  if (plan.smallAppends === true && watch.firstInstallMs !== null) noticed.push(watch.firstInstallMs);
  return {
    sinceMs: noticed.length === 0 ? null : Math.min(...noticed),
    fullSinceMs: injector.firstMs.get('full-disk') ?? null,
    giveUpMs: plan.giveUpMs,
    areSessionsFull: plan.maxSessions !== undefined,
  };
}

/** At the limit of sessions, any login can end another one. */
function checkLostSessions({ plan, records: { answers } }: FinishedRun): readonly Violation[] {
  if (plan.maxSessions !== undefined) return [];
  return checkSessions(answers.all, answers.lostSessions, plan.sessionIdleMs);
}

function conversationsOf({ liveness }: FinishedRun, user: Actor): readonly string[] {
  return liveness.conversations.filter((conversation) => liveness.isMember(user, conversation));
}

function readingOf(run: FinishedRun, user: Actor): PersonSessions {
  return { person: user.name, sessions: user.readers, conversations: conversationsOf(run, user) };
}

/** Every user reads every conversation again. */
async function readEverything(run: FinishedRun): Promise<readonly Violation[]> {
  const { users, records, world } = run;
  if (profiles[run.plan.profile].amends === true) {
    // Followers receive the last amendments without a request; in a crowd after two rounds of 1 ms for each subscriber.
    await world.run(world.nowMs + 1_000 + 2 * (run.plan.bystanders ?? 0), () => false);
    records.isQuiet = true;
  }
  let open = 0;
  let failed = 0;
  for (const user of users) {
    if (user.readers.length === 1) {
      for (const conversation of conversationsOf(run, user)) records.complete(user.reader, conversation);
    }
    const others = users.filter((other) => other !== user).map(({ name }) => name);
    for (const other of user.isInGroup ? [...others, GROUP] : others) {
      open++;
      void user.history(other).then((answered) => {
        open--;
        if (!answered) failed++;
      });
    }
  }
  await world.run(world.nowMs + 10_000, () => open === 0);
  // The reads are acknowledged, which is replicated, too.
  await run.liveness.settle(10_000);
  if (open === 0 && failed === 0) return [];
  return [
    {
      kind: 'not-live',
      text: `${open + failed} of the last reads were not answered although nothing is wrong any more`,
    },
  ];
}

/** Every received file can be fetched and has the content that was sent. */
async function checkFiles({ users, world }: FinishedRun): Promise<readonly Violation[]> {
  const violations: Violation[] = [];
  let open = users.length;
  for (const user of users) {
    void user.findBadFiles().then((missed) => {
      open--;
      for (const name of missed) violations.push({ kind: 'lost', text: `${user.name} cannot fetch ${name}` });
    });
  }
  await world.run(world.nowMs + 60_000, () => open === 0);
  if (open > 0) violations.push({ kind: 'not-live', text: 'files are fetched without end' });
  return violations;
}

/** Clock faults alone must not cause an election. */
function checkElections({ plan, watch }: FinishedRun): readonly Violation[] {
  if (plan.profile !== 'clocks' || watch.leaders.elections <= 1) return [];
  const text = `clocks jumped and drifted, nothing else, and there were ${watch.leaders.elections} elections`;
  return [{ kind: 'needless-election', text }];
}

function checkPurges({ watch }: FinishedRun): readonly Violation[] {
  return watch.isPurging
    ? [{ kind: 'not-live', text: 'the deletion of an account or group is not finished' }]
    : [];
}

/** Damage is only detected when it is read. Reads everything, and waits until the state is replaced. */
async function readDamagedState(run: FinishedRun): Promise<void> {
  const { cluster, watch, world } = run;
  const store =
    cluster.nodeWithDamagedState === null ? null : cluster.node(cluster.nodeWithDamagedState)?.store;
  if (store == null) return;
  const range = { from: 1, to: Number.MAX_SAFE_INTEGER, limit: 100_000 };
  for (const stream of watch.state.streams.keys()) store.readStream(stream, range).catch(() => undefined);
  await world.run(world.nowMs + REPAIR_MS, () => false);
  await run.liveness.settle(REPAIR_MS);
}

async function checkStates(run: FinishedRun): Promise<readonly Violation[]> {
  await readDamagedState(run);
  // The downloads may have added entries, and states are comparable only at the same index.
  await run.liveness.settle(10_000);
  const violations: Violation[] = [];
  const digests = new Set<string>();
  let open = 0;
  for (const node of run.cluster.nodes) {
    const { store, chat } = node;
    if (store === null || chat === null) continue;
    digests.add(chat.digest());
    for (const stream of run.watch.state.streams.keys()) {
      open++;
      const range = { from: 1, to: Number.MAX_SAFE_INTEGER, limit: 100_000 };
      const checked = (records: readonly { readonly record: Uint8Array }[]): void => {
        open--;
        const violation = run.watch.state.checkStream(
          node.node,
          stream,
          records.map(({ record }) => record),
        );
        if (violation !== null) violations.push(violation);
      };
      store.readStream(stream, range).then(checked, (error: unknown) => {
        open--;
        const text = `node ${node.node} cannot read ${stream}: ${error instanceof Error ? error.message : String(error)}`;
        violations.push({ kind: 'state-differs', text });
      });
    }
  }
  await run.world.run(run.world.nowMs + 1_000, () => open === 0);
  if (digests.size > 1)
    violations.push({ kind: 'state-differs', text: 'the nodes have different states in memory' });
  return violations;
}
