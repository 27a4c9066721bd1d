/** Derives from a seed what a run consists of: cluster settings, faults and client actions. Plain data, made before the run. */

import { limits } from '../../src/base/limits.ts';
import { type Random, seededRandom } from '../../src/base/prng.ts';
import type { CompactionSettings } from '../../src/replication/replica/compaction.ts';
import type { EngineTimings } from '../../src/replication/replica/driver.ts';
import { crowdSizes } from './bystanders.ts';
import { type Fault, type FaultKind, type PlannedFault, rareWrites } from './faults.ts';
import { type PageStep, pageSteps, pagesOf } from './page-steps.ts';
import { type ProfileName, profiles } from './profiles.ts';

export type Amendment = 'edit' | 'delete' | 'react';

export type ClientAction =
  /** `count` messages to another user, `gapMs` apart. */
  | { readonly kind: 'send'; readonly to: number; readonly count: number; readonly gapMs: number }
  /** The same to the group of all users, or to one user until all have joined it. */
  | { readonly kind: 'post'; readonly to: number; readonly count: number; readonly gapMs: number }
  | { readonly kind: 'history'; readonly with: number }
  | { readonly kind: 'group-history' }
  | { readonly kind: 'file'; readonly to: number }
  /** Amends one of its own messages; `which` in [0, 1) selects it. */
  | { readonly kind: 'amend'; readonly how: Amendment; readonly which: number }
  | { readonly kind: 'users' }
  /** The actor is one of the people at a chat page. */
  | { readonly kind: 'page'; readonly step: PageStep; readonly which: number }
  /** A message from the line client, connected to that node. */
  | { readonly kind: 'line'; readonly to: number; readonly node: number }
  /** Takes a contested name or gives it up; or searches for it. */
  | { readonly kind: 'claim'; readonly name: number }
  | { readonly kind: 'find'; readonly name: number };

export interface PlannedAction {
  readonly atMs: number;
  /** Index of the user or contender. */
  readonly actor: number;
  readonly action: ClientAction;
}

export interface Plan {
  readonly seed: number;
  readonly profile: ProfileName;
  readonly nodes: number;
  /** End of faults and actions. */
  readonly endMs: number;
  readonly timings: EngineTimings;
  readonly compaction: CompactionSettings;
  readonly segmentBytes: number;
  readonly sessionIdleMs: number;
  /** Time after which clients give up a request. */
  readonly giveUpMs: number;
  readonly users: number;
  readonly contenders: number;
  /** Every other user repeats unanswered messages after a restart. Default in stored plans: false. */
  readonly keepsOutbox?: boolean;
  /** Users handle some messages slowly. Default in stored plans: false. */
  readonly slowUsers?: boolean;
  /** Appends carry one entry each. Default in stored plans: false. */
  readonly smallAppends?: boolean;
  /** Requests barriers right after entries are applied. Default in stored plans: false. */
  readonly requestsBarriers?: boolean;
  /** Passive subscribers of each node. Default in stored plans: 0. */
  readonly bystanders?: number;
  /** Logged-in sessions that the cluster keeps. Default: the program's limit. */
  readonly maxSessions?: number;
  /** Time for which messages are kept. Default: forever. */
  readonly retentionMs?: number;
  readonly faults: readonly PlannedFault[];
  readonly actions: readonly PlannedAction[];
}

export interface PlanOptions {
  readonly seed: number;
  readonly seconds: number;
  readonly profile: ProfileName;
  /** Null: chosen by the seed. */
  readonly nodes: number | null;
}

const NAMES = 2;
/** Time for the first election and the logins. */
const BEGIN_MS = 3_000;
/** No fault begins in this time before the end, so that its effects can show. */
const LAST_FAULT_MS = 4_000;

/** Faults between two nodes, and those that destroy the only copy of a single node. */
const needOtherNodes: ReadonlySet<FaultKind> = new Set([
  'cut',
  'silence',
  'reset',
  'flip',
  'hole',
  'rot',
  'wipe',
  'retire',
]);

export function makePlan({ seed, seconds, profile, nodes }: PlanOptions): Plan {
  const random = seededRandom(seed * 2 + 1);
  const endMs = Math.max(BEGIN_MS + LAST_FAULT_MS, seconds * 1_000);
  const users = 2 + random.below(2);
  const contenders = 2;
  const count = nodes ?? (random.below(10) === 0 ? 5 : 3);
  const logEntries = profiles[profile].hasShortLog === true ? 2 : 60;
  const chosen = {
    seed,
    profile,
    nodes: count,
    endMs,
    timings: { tickMs: 100, heartbeatTicks: 2, electionTicks: 8 + random.below(5) },
    compaction: {
      entries: logEntries + random.below(4 * logEntries),
      bytes: 1_000_000,
      keepEntries: random.below(logEntries),
    },
    segmentBytes: 8_192 * (1 + random.below(4)),
    sessionIdleMs: 15_000 + random.below(40_000),
    giveUpMs: 6_000 + random.below(20_000),
    users,
    contenders,
  };
  const [faults, actions] = [planFaults(chosen, random), planActions(chosen, random)];
  const habits = { keepsOutbox: random.below(2) === 0, slowUsers: random.below(2) === 0 };
  const { hasBots = false, hasBackground = false } = profiles[profile];
  const hasRetention = profiles[profile].hasRetention ?? (hasBackground && random.below(2) === 0);
  // With small appends, a follower cannot keep up with the bots, their answers or retention.
  const smallAppends = random.below(4) === 0 && !hasBots && !hasBackground && !hasRetention;
  const requestsBarriers = random.below(2) === 0;
  const bystanders =
    profiles[profile].isCrowded === true ? (crowdSizes[random.below(crowdSizes.length)] ?? 0) : 0;
  const retention = hasRetention ? { retentionMs: 100 * 2 ** random.below(9) } : {};
  const plan = {
    ...chosen,
    faults,
    actions,
    ...habits,
    smallAppends,
    requestsBarriers,
    bystanders,
    ...retention,
  };
  if (profiles[profile].hasFewSessions === true) return { ...plan, maxSessions: users + random.below(3) };
  return profiles[profile].hasPages === true ? withPages(plan, random) : plan;
}

/** Steps often follow each other within a round trip. Sessions do not expire: nobody would log in again. */
function withPages(plan: Plan, random: Random): Plan {
  const steps = Object.entries(pageSteps).flatMap(([step, weight]) =>
    Array<PageStep>(weight).fill(step as PageStep),
  );
  const actions = [...plan.actions];
  for (let atMs = BEGIN_MS; atMs < plan.endMs; atMs += random.below(random.below(3) === 0 ? 1_000 : 8)) {
    const action = {
      kind: 'page',
      step: steps[random.below(steps.length)] ?? 'write',
      which: random.below(1_000),
    } as const;
    actions.push({ atMs, actor: random.below(pagesOf(profiles[plan.profile]).length), action });
  }
  return { ...plan, actions, sessionIdleMs: limits.sessionIdleMs };
}

type Chosen = Omit<Plan, 'faults' | 'actions'>;

function planFaults({ profile, endMs, nodes }: Chosen, random: Random): readonly PlannedFault[] {
  const { faults, pick, everyMs, hitsRecoveries } = profiles[profile];
  const kinds: FaultKind[] = [];
  for (const [kind, weight] of entriesOf(faults)) {
    if (random.fraction() >= pick || (nodes === 1 && needOtherNodes.has(kind))) continue;
    for (let i = 0; i < weight; i++) kinds.push(kind);
  }
  if (kinds.length === 0) return [];
  const planned: PlannedFault[] = [];
  // Some runs have many faults, others few.
  const meanMs = everyMs * (0.4 + random.fraction() * 2);
  for (let atMs = BEGIN_MS; ;) {
    atMs += Math.ceil(meanMs * 2 * random.fraction());
    if (atMs > endMs - LAST_FAULT_MS) return planned;
    const kind = kinds[random.below(kinds.length)];
    if (kind === undefined) continue;
    let next: PlannedFault = { atMs, fault: makeFault(kind, nodes, random) };
    while (next.atMs <= endMs - LAST_FAULT_MS) {
      planned.push(next);
      if (hitsRecoveries !== true || random.below(3) === 0) break;
      next = soonAfter(next, makeFault(kinds[random.below(kinds.length)] ?? kind, nodes, random), random);
    }
  }
}

/** Places a fault at most a second after the end of another one, often on the same node, which is then starting or catching up. */
function soonAfter({ atMs, fault: before }: PlannedFault, fault: Fault, random: Random): PlannedFault {
  const gapMs = random.fraction() * 4 ** (1 + random.below(5));
  const hitsSameNode = 'node' in before && 'node' in fault && !('other' in fault) && random.below(2) === 0;
  return {
    atMs: atMs + ('forMs' in before ? before.forMs : 0) + gapMs,
    fault: hitsSameNode ? { ...fault, node: before.node } : fault,
  };
}

function entriesOf(faults: Readonly<Partial<Record<FaultKind, number>>>): [FaultKind, number][] {
  return Object.entries(faults).map(([kind, weight]) => [kind as FaultKind, weight]);
}

function makeFault(kind: FaultKind, nodes: number, random: Random): Fault {
  const node = 1 + random.below(nodes);
  const other = 1 + ((node + random.below(Math.max(1, nodes - 1))) % nodes);
  const forMs = 200 + random.below(random.below(3) === 0 ? 12_000 : 2_500);
  switch (kind) {
    case 'kill':
    case 'power':
    case 'stop':
    case 'pause':
    case 'wipe':
    case 'stalled-disk':
    case 'client-silence':
      return { kind, node, forMs };
    case 'power-all':
      return { kind, forMs };
    case 'power-in-write': {
      const write = rareWrites[random.below(rareWrites.length)] ?? 'vote';
      return {
        kind,
        write,
        keptBytes: random.below(random.below(4) === 0 ? 2_000 : 150),
        afterMs: random.below(2) === 0 ? 0 : 3 * random.fraction(),
        forMs,
      };
    }
    case 'cut':
    case 'silence':
      return { kind, node, other, forMs };
    case 'isolate':
      return { kind, node, how: random.below(2) === 0 ? 'cut' : 'silence', forMs };
    case 'reset':
      return { kind, node, other };
    case 'bad-network': {
      const chance = (most: number): number => (random.below(2) === 0 ? 0 : random.fraction() * most);
      return { kind, loss: chance(0.2), repeat: chance(0.3), reorder: chance(0.3), forMs: 4 * forMs };
    }
    case 'slow-network':
      return { kind, leastMs: random.below(40), spreadMs: random.below(80), forMs };
    case 'slow-disk':
      return { kind, node, spreadMs: 1 + random.below(random.below(3) === 0 ? 1_500 : 80), forMs };
    case 'failing-disk':
      return { kind, node, count: 1 };
    case 'full-disk':
      return { kind, node, freeBytes: random.below(random.below(2) === 0 ? 24_000 : 150_000), forMs };
    case 'flip':
      return { kind, node, fraction: random.fraction(), forMs };
    case 'hole':
      return { kind, node, batch: random.below(6), forMs };
    case 'rot':
      return { kind, node, fraction: random.fraction() };
    case 'wall-jump':
      return { kind, node, byMs: (random.fraction() - 0.5) * 10 ** (2 + random.below(8)) };
    case 'drift':
      return { kind, node, rate: 0.98 + random.fraction() * 0.04 };
    case 'retire':
      return { kind, node };
    case 'hand-over':
      return { kind };
    case 'depose':
      return {
        kind,
        times: 1 + random.below(4),
        afterMs: random.below(random.below(2) === 0 ? 3 : 30),
        forMs,
      };
    case 'client-slow':
      return { kind, node, leastMs: random.below(150), spreadMs: random.below(300), forMs: 2 * forMs };
    case 'client-reset':
      return { kind, node };
    case 'client-restart':
    case 'client-anew':
      return { kind, client: random.below(8) };
  }
}

function planActions(
  { endMs, users, contenders, nodes, profile }: Chosen,
  random: Random,
): readonly PlannedAction[] {
  const actions: PlannedAction[] = [];
  const meanMs = 250 + random.below(500);
  for (let atMs = 500; atMs < endMs; atMs += Math.ceil(meanMs * 2 * random.fraction())) {
    const lot = random.below(100);
    if (lot < (profiles[profile].areContendersBusy === true ? 50 : 18)) {
      const name = random.below(NAMES);
      const action: ClientAction = lot < 12 || lot >= 18 ? { kind: 'claim', name } : { kind: 'find', name };
      actions.push({ atMs, actor: users + random.below(contenders), action });
      continue;
    }
    const actor = random.below(users);
    if (lot >= 60 && lot < 76 && profiles[profile].amends === true) {
      const how = lot < 62 ? 'delete' : lot < 68 ? 'react' : 'edit';
      actions.push({ atMs, actor, action: { kind: 'amend', how, which: random.fraction() } });
      continue;
    }
    const other = (actor + 1 + random.below(users - 1)) % users;
    if (lot >= 60 && lot < 70 && profiles[profile].sendsFiles === true)
      actions.push({ atMs, actor, action: { kind: 'file', to: other } });
    else actions.push({ atMs, actor, action: makeAction(lot, actor, other, nodes, random) });
  }
  return actions;
}

function makeAction(lot: number, actor: number, other: number, nodes: number, random: Random): ClientAction {
  if (lot < 24) return { kind: 'history', with: other };
  if (lot < 26) return { kind: 'group-history' };
  if (lot < 28) return { kind: 'users' };
  if (lot < 42) return { kind: 'line', to: actor, node: 1 + random.below(nodes) };
  const count = random.below(12) === 0 ? 2 + random.below(12) : 1;
  return { kind: lot < 82 ? 'send' : 'post', to: other, count, gapMs: random.below(30) };
}
