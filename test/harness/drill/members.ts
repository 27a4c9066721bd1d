/**
 * Adds, removes and replaces members and transfers leadership at random under load, with a kill or a partition during most changes. Then
 * checks all guarantees and the final membership.
 */
import { type Random, seededRandom } from '../../../src/base/prng.ts';
import type { RealCluster } from '../real-cluster.ts';
import { MemberOperator } from './member-changes.ts';
import { type FaultKind, faultKinds, injectFault } from './member-faults.ts';
import { worstGapMs } from './outages.ts';
import { type LoadContext, type LoadResult, runUnderLoad } from './under-load.ts';
import { loadFailures } from './violations.ts';

export interface MembersOptions {
  readonly changes: number;
  /** Sends per second of all writers together. */
  readonly rate: number;
  readonly writers: number;
  readonly seed: number;
  /** Prints progress. */
  readonly tell?: (line: string) => void;
}

const kinds = ['add', 'promote', 'remove', 'replace', 'transfer'] as const;
type Kind = (typeof kinds)[number];

export interface MembersReport {
  readonly seed: number;
  readonly writers: number;
  readonly rate: number;
  readonly durationMs: number;
  readonly changes: number;
  readonly added: number;
  readonly promoted: number;
  readonly removed: number;
  readonly replaced: number;
  readonly transferred: number;
  readonly kills: number;
  readonly partitions: number;
  /** Requests of the operator that were repeated after a temporary refusal or an unknown outcome. */
  readonly repeated: number;
  /** Ids of the final members. */
  readonly members: readonly number[];
  readonly acknowledged: number;
  readonly unknown: number;
  readonly rejected: number;
  readonly lost: number;
  readonly duplicated: number;
  readonly reordered: number;
  readonly otherViolations: number;
  readonly longestGapMs: number;
  readonly failures: readonly string[];
}

/** A cluster has three to five members, plus two unused ids. */
export const membersDrillSize = { nodes: 3, spares: 4 } as const;
const least = 3;
const most = 5;

interface DrillState {
  readonly changing: MemberOperator;
  readonly random: Random;
  readonly counts: Record<Kind, number>;
  kills: number;
  partitions: number;
}

export async function runMembers(cluster: RealCluster, options: MembersOptions): Promise<MembersReport> {
  const random = seededRandom(options.seed);
  const changing = await MemberOperator.of(cluster);
  const counts = { add: 0, promote: 0, remove: 0, replace: 0, transfer: 0 };
  const state: DrillState = { changing, random, counts, kills: 0, partitions: 0 };
  const failures: string[] = [];
  const played = await runUnderLoad(cluster, { ...options, random, roaming: true }, async (stage) => {
    while (made(counts) < options.changes && failures.length === 0) {
      const number = made(counts) + 1;
      try {
        const description = await changeOnce(state, stage);
        options.tell?.(`${number}: ${description}`);
      } catch (error) {
        failures.push(`change ${number}: ${error instanceof Error ? error.message : String(error)}`);
      }
    }
    cluster.proxy?.heal();
    await changing.waitUntilSettled();
  });
  return report(options, state, played, failures);
}

function made(counts: Readonly<Record<Kind, number>>): number {
  return Object.values(counts).reduce((sum, count) => sum + count, 0);
}

/** Carries out one change with its fault. Returns a description. */
async function changeOnce(state: DrillState, stage: LoadContext): Promise<string> {
  const { changing, random } = state;
  const { cluster } = changing;
  const { proxy } = cluster;
  if (proxy === null) throw new Error('members change behind a proxy');
  const change = planOf(state);
  const fault = faultOf(random);
  const fromMs = performance.now();
  const cutLinks = proxy.partitions;
  const struck = injectFault(fault, { cluster, proxy, random, excluded: change.excluded });
  const [happened] = await Promise.all([struck, change.run()]);
  if (happened.includes('killed')) state.kills++;
  if (proxy.partitions > cutLinks) state.partitions++;
  await change.finish();
  await changing.waitUntilSettled();
  await stage.goesOn();
  state.counts[change.kind] += 1;
  const tookMs = Math.round(performance.now() - fromMs);
  const gapMs = worstGapMs([...stage.recorder.acknowledgedAt.values()], fromMs, performance.now());
  const { members } = changing;
  return `${change.text}; ${happened}; ${tookMs} ms, longest gap ${gapMs.toFixed(0)} ms, members ${[...members].sort().join(' ')}`;
}

interface Change {
  readonly kind: Kind;
  readonly text: string;
  /** Nodes whose processes this change handles. */
  readonly excluded: ReadonlySet<number>;
  /** Runs during the fault. */
  run(): Promise<void>;
  /** Runs after the fault. */
  finish(): Promise<void>;
}

function planOf(state: DrillState): Change {
  const { changing, random } = state;
  const { size } = changing.members;
  const possible = kinds.filter((kind) => {
    if (kind === 'add' || kind === 'promote') return size < most;
    return kind === 'remove' ? size > least : true;
  });
  const kind = oneOf(random, possible);
  switch (kind) {
    case 'add':
      return planAdd(changing, random);
    case 'promote':
      return planPromote(changing, random);
    case 'remove':
      return planRemove(changing, random);
    case 'replace':
      return planReplace(changing, random);
    case 'transfer':
      return planTransfer(changing, random);
    default:
      return kind satisfies never;
  }
}

/** In two steps, or in one: before the node starts, or once it follows. */
function planAdd(changing: MemberOperator, random: Random): Change {
  const node = oneOf(random, changing.freeIds);
  const early = random.below(2) === 0;
  const { host, peerPort, chatPort, httpPort } = changing.cluster.node(node);
  const place = early ? { host, peerPort, chatPort, httpPort } : null;
  return {
    kind: 'add',
    text: `add ${node}${early ? ' before it is there' : ''}`,
    excluded: new Set([node]),
    run: async () => {
      if (!early) await changing.startEmpty(node);
      if (!early) await changing.waitForState(node, 'observer');
      await changing.change({ kind: 'add', node, place, promote: true });
      if (early) await changing.startEmpty(node);
      changing.members.add(node);
    },
    finish: () => changing.waitForState(node, 'voter'),
  };
}

function planPromote(changing: MemberOperator, random: Random): Change {
  const node = oneOf(random, changing.freeIds);
  return {
    kind: 'promote',
    text: `add ${node} as a learner, promote it`,
    excluded: new Set([node]),
    run: async () => {
      await changing.startEmpty(node);
      await changing.waitForState(node, 'observer');
      await changing.change({ kind: 'add', node, place: null, promote: false });
      changing.members.add(node);
      await changing.change({ kind: 'promote', node });
    },
    finish: () => changing.waitForState(node, 'voter'),
  };
}

function planRemove(changing: MemberOperator, random: Random): Change {
  const node = oneOf(random, [...changing.members]);
  return {
    kind: 'remove',
    text: `remove ${node}`,
    // A fault may kill it in the meantime.
    excluded: new Set(),
    run: async () => {
      await changing.change({ kind: 'remove', node });
      changing.members.delete(node);
    },
    finish: () => changing.waitForRemoval(node),
  };
}

function planReplace(changing: MemberOperator, random: Random): Change {
  const node = oneOf(random, [...changing.members]);
  return {
    kind: 'replace',
    text: `replace the disk of ${node}`,
    excluded: new Set([node]),
    run: async () => {
      await changing.cluster.end(node, 'SIGKILL');
      await changing.startEmpty(node);
      await changing.waitForState(node, 'observer');
      await changing.change({ kind: 'replace', node });
    },
    finish: () => changing.waitForState(node, 'voter'),
  };
}

function planTransfer(changing: MemberOperator, random: Random): Change {
  const node = random.below(3) === 0 ? null : oneOf(random, [...changing.members]);
  return {
    kind: 'transfer',
    text: node === null ? 'transfer to the best' : `transfer to ${node}`,
    excluded: new Set(),
    run: () => changing.transfer(node),
    finish: async () => undefined,
  };
}

/** Every third change has no fault. */
function faultOf(random: Random): FaultKind {
  return random.below(3) === 0 ? 'none' : oneOf(random, faultKinds);
}

function oneOf<Value>(random: Random, values: readonly Value[]): Value {
  const value = values[random.below(values.length)];
  if (value === undefined) throw new Error('nothing to choose from');
  return value;
}

function report(
  options: MembersOptions,
  state: DrillState,
  played: LoadResult,
  faults: readonly string[],
): MembersReport {
  const { changing, counts, kills, partitions } = state;
  const { violations, others, ...verdict } = played.verdict;
  const times = [...played.recorder.acknowledgedAt.values()];
  const endMs = Math.min(...times.map((list) => list.at(-1) ?? 0));
  return {
    seed: options.seed,
    writers: options.writers,
    rate: options.rate,
    durationMs: Math.round(played.load.durationMs),
    changes: made(counts),
    added: counts.add,
    promoted: counts.promote,
    removed: counts.remove,
    replaced: counts.replace,
    transferred: counts.transfer,
    kills,
    partitions,
    repeated: changing.repeated,
    members: [...changing.members].sort((a, b) => a - b),
    ...verdict,
    otherViolations: others,
    longestGapMs: Math.round(worstGapMs(times, Number.NEGATIVE_INFINITY, endMs)),
    failures: [...faults, ...loadFailures(played)],
  };
}
