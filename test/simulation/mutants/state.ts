/** Mutants of the replicated state, its clients and its readers. */

import type { StoredRows } from '../../../src/base/changes.ts';
import { decodeProposal, encodeProposal } from '../../../src/chat/commands/proposal-codec.ts';
import { rowPrefix } from '../../../src/chat/rows/row-codec.ts';
import type { ChatEvent, Result } from '../../../src/chat/vocabulary/types.ts';
import { Cursors } from '../../../src/delivery/cursors.ts';
import { DeferredEvents } from '../../../src/delivery/deferred-events.ts';
import { Hub } from '../../../src/delivery/hub.ts';
import { Purger } from '../../../src/gateway/purger.ts';
import type { CommittedCommand, StateMachine } from '../../../src/replication/ports/state-machine.ts';
import { Proposals } from '../../../src/replication/requests/proposals.ts';
import { engineWith } from '../engine-with.ts';
import type { Machine } from '../machine.ts';
import { unchangedWiring } from '../wiring.ts';
import { type Mutant, replaceMethod, wired } from './mutant.ts';

/** Returns the machine with changed input: entries or loaded rows. */
function withChanges(
  machine: StateMachine<Result, ChatEvent>,
  changes: {
    readonly entry?: (entry: CommittedCommand) => CommittedCommand;
    readonly rows?: (rows: StoredRows) => StoredRows;
  },
): StateMachine<Result, ChatEvent> {
  const { entry = (same) => same, rows = (same) => same } = changes;
  return {
    apply: (committed) => machine.apply(entry(committed)),
    takeChanges: () => machine.takeChanges(),
    load: (stored, clusterMs) => machine.load(rows(stored), clusterMs),
  };
}

const staleRead: Mutant = {
  name: 'stale-read',
  description: 'every node reads its applied state without a read index',
  profile: 'network',
  wiring: wired({ engine: (engine) => engineWith(engine, { barrier: async () => undefined }) }),
};

const barrierShared: Mutant = {
  name: 'barrier-shared',
  description: 'a barrier joins a pending one, which may have begun too early',
  profile: 'network',
  wiring: wired({
    engine: (engine) => {
      let underWay: Promise<void> | null = null;
      const barrier = (): Promise<void> => {
        underWay ??= engine.barrier().finally(() => {
          underWay = null;
        });
        return underWay;
      };
      return engineWith(engine, { barrier });
    },
  }),
};

const readWithoutQuorum: Mutant = {
  name: 'read-without-quorum',
  description: 'a leader serves reads without confirming its leadership',
  profile: 'network',
  wiring: wired({
    engine: (engine) =>
      engineWith(engine, {
        barrier: async () => {
          if (engine.status().role !== 'leader') await engine.barrier();
        },
      }),
  }),
};

async function* without(prefix: string, rows: StoredRows): StoredRows {
  for await (const page of rows) yield [...page].filter(([key]) => !key.startsWith(prefix));
}

const noSessionsInSnapshot: Mutant = {
  name: 'sequence-table-missing',
  description: 'snapshots contain no sessions, and so no stored answers for retries',
  profile: 'membership',
  wiring: wired({
    machine: (machine) => {
      let loads = 0;
      // The first load is the node's own state, later ones are snapshots.
      return withChanges(machine, { rows: (rows) => (loads++ === 0 ? rows : without('s/', rows)) });
    },
  }),
};

const noSessionsAfterRestart: Mutant = {
  name: 'dedupe-forgotten',
  description: 'a restarted node has forgotten the answered requests',
  profile: 'storage',
  wiring: wired({ machine: (machine) => withChanges(machine, { rows: (rows) => without('s/', rows) }) }),
};

const purgeForgotten: Mutant = {
  name: 'purge-forgotten',
  description: 'a node that loads its state forgets unfinished deletions of groups',
  profile: 'purges',
  wiring: wired({
    machine: (machine) => withChanges(machine, { rows: (rows) => without(rowPrefix.groupPurge, rows) }),
  }),
};

const purgeStops: Mutant = {
  name: 'purge-stops',
  description: 'a leader never continues a deletion',
  profile: 'purges',
  wiring: unchangedWiring,
  patch: () => replaceMethod(Purger.prototype, 'check', () => () => undefined),
};

/** Last entry that each machine applied before its process ended. */
const lastApplied = new WeakMap<Machine, CommittedCommand[]>();
const REPEATED = 8;

const applyTwice: Mutant = {
  name: 'apply-twice',
  description: 'a restarted node applies its last entries again',
  profile: 'storage',
  wiring: wired({
    machine: (machine, place) => {
      const before = lastApplied.get(place.machine) ?? [];
      const applied: CommittedCommand[] = [];
      lastApplied.set(place.machine, applied);
      return {
        apply: (entry) => {
          for (const again of before.splice(0)) if (again.index < entry.index) machine.apply(again);
          applied.push(entry);
          if (applied.length > REPEATED) applied.shift();
          return machine.apply(entry);
        },
        takeChanges: () => machine.takeChanges(),
        load: (rows, clusterMs) => machine.load(rows, clusterMs),
      };
    },
  }),
};

const localExpiry: Mutant = {
  name: 'session-expiry-by-local-clock',
  description: 'a node expires sessions by its local clock',
  profile: 'everything',
  wiring: wired({
    machine: (machine, { clock }) =>
      withChanges(machine, {
        entry: (entry) => ({ ...entry, time: { ...entry.time, clusterMs: clock.monotonicMs() } }),
      }),
  }),
};

const cursorBack: Mutant = {
  name: 'cursor-moved-back',
  description: 'a delivery cursor moves back by one message',
  profile: 'calm',
  wiring: wired({
    machine: (machine) =>
      withChanges(machine, {
        entry: (entry) => {
          const proposal = decodeProposal(entry.command);
          if (proposal?.command.kind !== 'advance-cursors') return entry;
          const cursors = proposal.command.cursors.map((one) => ({ ...one, delivered: one.delivered - 1 }));
          return {
            ...entry,
            command: encodeProposal({ ...proposal, command: { ...proposal.command, cursors } }),
          };
        },
      }),
  }),
};

/** Remembered proposals per process. */
const COUNTERS = 3_000;

const proposedAgain: Mutant = {
  name: 'proposed-again',
  description: 'a node proposes pending requests again when the leader changes',
  profile: 'network',
  wiring: unchangedWiring,
  patch: () =>
    replaceMethod(
      Proposals.prototype,
      'leaderChanged',
      (original) =>
        function (this: Proposals<unknown>): void {
          original.call(this);
          this.refused(Array.from({ length: COUNTERS }, (_, i) => i + 1));
        },
    ),
};

const outboxSkips: Mutant = {
  name: 'outbox-skips',
  description: 'delivery skips a few entries after a reconnection',
  profile: 'network',
  wiring: wired({
    socket: (socket) => {
      const { on } = socket;
      socket.on = (event, listener) =>
        on.call(socket, event, (data, isBinary) => {
          const text = String(data).replace(
            /("op":"hello".*"after":)(\d+)/,
            (_, before: string, index: string) => `${before}${Number(index) + 4}`,
          );
          listener(Buffer.from(text), isBinary);
        });
      return socket;
    },
  }),
};

const deliveredAhead: Mutant = {
  name: 'delivered-ahead',
  description: 'a node records one message too many as delivered',
  profile: 'sessions',
  wiring: unchangedWiring,
  patch: () =>
    replaceMethod(
      Cursors.prototype,
      'advance',
      (original) =>
        function (this: Cursors, account, conversation, delivered): void {
          original.call(this, account, conversation, delivered + 1);
        },
    ),
};

const revisionBehind: Mutant = {
  name: 'revision-behind',
  description: 'reads return amended messages with the previous revision',
  profile: 'amendments',
  wiring: wired({
    socket: (socket) => {
      const { send } = socket;
      socket.send = (frame, taken) => {
        const lowered = frame.replace(
          /"revision":(\d+)/g,
          (_, of: string) => `"revision":${Math.max(1, Number(of) - 1)}`,
        );
        send.call(socket, frame.includes('"messages":') ? lowered : frame, taken);
      };
      return socket;
    },
  }),
};

const deferredOvertaken: Mutant = {
  name: 'deferred-overtaken',
  description: 'a reader gets deferred events only in a round, so later messages pass them',
  profile: 'crowd',
  wiring: unchangedWiring,
  patch: () =>
    replaceMethod(
      Hub.prototype,
      'publish',
      (publish) =>
        function (this: Hub, applied) {
          const undo = replaceMethod(DeferredEvents.prototype, 'deliverTo', () => () => false);
          try {
            publish.call(this, applied);
          } finally {
            undo();
          }
        },
    ),
};

export const stateMutants: readonly Mutant[] = [
  staleRead,
  readWithoutQuorum,
  barrierShared,
  noSessionsInSnapshot,
  noSessionsAfterRestart,
  purgeForgotten,
  purgeStops,
  applyTwice,
  localExpiry,
  cursorBack,
  proposedAgain,
  outboxSkips,
  deliveredAhead,
  revisionBehind,
  deferredOvertaken,
];
