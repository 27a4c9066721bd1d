/** Which faults a run may contain. Each seed selects some of them, so that frequent kinds do not mask rare ones. */
import type { FaultKind } from './faults.ts';

export const profileNames = [
  'calm',
  'network',
  'partial',
  'elections',
  'storage',
  'torn-writes',
  'stalls',
  'lagging',
  'disk-space',
  'damage',
  'clocks',
  'membership',
  'clients',
  'sessions',
  'full-sessions',
  'amendments',
  'files',
  'crowd',
  'pages',
  'devices',
  'purges',
  'retention',
  'background',
  'proxy',
  'mixed',
  'everything',
] as const;
export type ProfileName = (typeof profileNames)[number];

export interface Profile {
  /** Relative frequencies. */
  readonly faults: Readonly<Partial<Record<FaultKind, number>>>;
  /** Probability with which a seed selects each kind. */
  readonly pick: number;
  /** Mean time between two faults. */
  readonly everyMs: number;
  /** Clients also edit, delete and react to messages. */
  readonly amends?: true;
  /** Clients also send files. */
  readonly sendsFiles?: true;
  /** Clients mark every message as read. */
  readonly marksRead?: true;
  /** Half of the actions are those of contenders, who log in all the time. */
  readonly areContendersBusy?: true;
  /** The limit of sessions is about the number of clients. */
  readonly hasFewSessions?: true;
  /** Nodes have bystanders. */
  readonly isCrowded?: true;
  /** People also use the chat page. */
  readonly hasPages?: true;
  /** One of those people has two pages. */
  readonly hasSecondDevice?: true;
  /** Bots write to those people and delete their accounts, which takes several entries. */
  readonly hasBots?: true;
  /** Messages are kept for seconds. */
  readonly hasRetention?: true;
  /** Nodes also search, serve webhooks and send notifications. In half of the runs, messages expire. */
  readonly hasBackground?: true;
  /** Clients reach the nodes only through a proxy. */
  readonly hasProxy?: true;
  /** The log is compacted every few entries. */
  readonly hasShortLog?: true;
  /** Most faults are followed by another one, just after they end. */
  readonly hitsRecoveries?: true;
  /** Runs `MajorityWatch`. */
  readonly watchesMajority?: true;
}

const network: Profile['faults'] = {
  cut: 3,
  silence: 3,
  isolate: 4,
  reset: 3,
  'bad-network': 4,
  'slow-network': 1,
  pause: 3,
  kill: 3,
  'hand-over': 2,
  depose: 3,
  'client-silence': 2,
  'client-slow': 2,
  'client-reset': 2,
  'client-restart': 1,
};

const storage: Profile['faults'] = {
  kill: 3,
  power: 5,
  'power-all': 2,
  stop: 2,
  'slow-disk': 3,
  'failing-disk': 3,
  'full-disk': 3,
  flip: 1,
  hole: 1,
};

const clocks: Profile['faults'] = { 'wall-jump': 4, drift: 1 };

const membership: Profile['faults'] = {
  wipe: 3,
  retire: 3,
  kill: 3,
  power: 2,
  isolate: 3,
  pause: 1,
  'hand-over': 2,
  'bad-network': 1,
};

const all: Profile['faults'] = { ...network, ...storage, ...clocks, wipe: 1, retire: 1 };

export const profiles: Readonly<Record<ProfileName, Profile>> = {
  calm: { faults: { 'hand-over': 1 }, pick: 1, everyMs: 25_000 },
  network: { faults: network, pick: 0.6, everyMs: 4_000 },
  /** Partial partitions: some nodes cannot reach some others. */
  partial: {
    faults: { cut: 6, silence: 5, isolate: 2, pause: 1, kill: 1 },
    pick: 0.8,
    everyMs: 5_000,
    watchesMajority: true,
  },
  /** Short leaderships: terms with entries that only one node has. */
  elections: { faults: { depose: 5, isolate: 2, 'hand-over': 1, kill: 1 }, pick: 1, everyMs: 5_000 },
  storage: { faults: storage, pick: 0.6, everyMs: 4_000 },
  /** Power losses within the writes that changes of leader and members cause. */
  'torn-writes': {
    faults: { 'power-in-write': 16, depose: 3, 'hand-over': 2, 'slow-disk': 2, retire: 1 },
    pick: 1,
    everyMs: 1_000,
  },
  /** Disks that hang or are slow, also during elections. */
  stalls: {
    faults: { 'stalled-disk': 5, 'slow-disk': 3, 'hand-over': 2, power: 2, kill: 1, isolate: 1 },
    pick: 0.9,
    everyMs: 3_000,
  },
  /** Followers fall behind the leader's log, and need its spool or a snapshot. */
  lagging: {
    faults: { ...all, 'stalled-disk': 20, 'slow-network': 6, pause: 8 },
    pick: 0.8,
    everyMs: 3_000,
    hasShortLog: true,
  },
  /** Full disks together with restarts. */
  'disk-space': { faults: { 'full-disk': 4, kill: 2, power: 3, stop: 1 }, pick: 1, everyMs: 3_000 },
  /** Damage in a stored state, with restarts that read it. */
  damage: {
    faults: { rot: 8, flip: 1, hole: 1, kill: 2, power: 1, stop: 2, 'hand-over': 2, isolate: 1 },
    pick: 1,
    everyMs: 2_500,
  },
  /** Only clock faults, which must not cause an election. */
  clocks: { faults: clocks, pick: 1, everyMs: 2_500 },
  membership: { faults: membership, pick: 0.7, everyMs: 4_000 },
  /** Client restarts and bad client connections, while the nodes are healthy. */
  clients: {
    faults: { 'client-slow': 4, 'client-restart': 4, 'client-silence': 2, 'client-reset': 2, 'hand-over': 5 },
    pick: 1,
    everyMs: 1_500,
    areContendersBusy: true,
  },
  /** Clients begin new sessions while nodes are killed before they have replicated the cursors of the old ones. */
  sessions: {
    faults: {
      'client-anew': 6,
      'client-restart': 1,
      'client-reset': 1,
      'client-slow': 1,
      'hand-over': 2,
      isolate: 1,
      kill: 3,
    },
    pick: 1,
    everyMs: 1_500,
  },
  /** Logins displace the sessions of others. */
  'full-sessions': {
    faults: { ...all, 'client-anew': 4 },
    pick: 0.6,
    everyMs: 4_000,
    areContendersBusy: true,
    hasFewSessions: true,
  },
  amendments: { faults: all, pick: 0.5, everyMs: 3_500, amends: true, marksRead: true },
  files: { faults: all, pick: 0.5, everyMs: 3_500, sendsFiles: true },
  /** Events are deferred or delivered in slices, and clients are patient. */
  crowd: { faults: all, pick: 0.5, everyMs: 3_500, amends: true, marksRead: true, isCrowded: true },
  pages: { faults: all, pick: 0.5, everyMs: 3_500, hasPages: true },
  devices: { faults: all, pick: 0.5, everyMs: 3_500, hasPages: true, hasSecondDevice: true },
  purges: { faults: all, pick: 0.7, everyMs: 2_000, hasPages: true, hasBots: true, hasShortLog: true },
  retention: {
    faults: { ...all, rot: 3, 'client-anew': 2 },
    pick: 0.5,
    everyMs: 3_500,
    amends: true,
    marksRead: true,
    sendsFiles: true,
    hasPages: true,
    hasShortLog: true,
    hasRetention: true,
  },
  /** Without clock faults, since old messages notify nobody. */
  background: {
    faults: { ...network, ...storage, wipe: 2, retire: 1, rot: 3 },
    pick: 0.5,
    everyMs: 3_500,
    amends: true,
    hasPages: true,
    hasShortLog: true,
    hasBackground: true,
  },
  proxy: { faults: all, pick: 0.5, everyMs: 3_500, sendsFiles: true, hasProxy: true },
  /** Combines what other profiles keep apart: damage, changes of members and torn writes while snapshots are sent and messages are edited. */
  mixed: {
    faults: { ...all, rot: 15, 'stalled-disk': 6, 'power-in-write': 5, 'client-anew': 3, wipe: 4, retire: 5 },
    pick: 0.75,
    everyMs: 4_000,
    amends: true,
    marksRead: true,
    hasShortLog: true,
    hitsRecoveries: true,
  },
  everything: { faults: all, pick: 0.5, everyMs: 3_500 },
};

export function isProfile(name: string): name is ProfileName {
  return profileNames.some((known) => known === name);
}
