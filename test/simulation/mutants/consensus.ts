/** Mutants of the consensus core: votes, terms, commitment and the log. */
import { Core } from '../../../src/raft/core.ts';
import { RaftLog } from '../../../src/raft/raft-log.ts';
import { RawNode } from '../../../src/raft/raw-node.ts';
import { Tracker } from '../../../src/raft/tracker.ts';
import { decodeFrame } from '../../../src/replication/formats/peer-frames.ts';
import type { PeerTransport } from '../../../src/replication/ports/peer-transport.ts';
import type { LogStore } from '../../../src/wal/log-store.ts';
import { WriteBatch } from '../../../src/wal/write-batch.ts';
import type { Machine } from '../machine.ts';
import { withSmallAppends } from '../small-appends.ts';
import { unchangedWiring } from '../wiring.ts';
import { type Mutant, replaceMethod, wired } from './mutant.ts';

/** Returns the log with another `append`. */
function appending(log: LogStore, append: LogStore['append']): LogStore {
  return {
    get recovered() {
      return log.recovered;
    },
    get bytes() {
      return log.bytes;
    },
    append,
    restart: (start, keep) => log.restart(start, keep),
    seal: () => log.seal(),
    close: () => log.close(),
  };
}

const ackBeforeFsync: Mutant = {
  name: 'ack-before-fsync',
  description: 'reports entries as durable before the fsync',
  profile: 'storage',
  wiring: wired({
    log: (log) =>
      appending(log, (write) => {
        log.append(write).catch(() => undefined);
        return Promise.resolve();
      }),
  }),
};

const voteNotPersisted: Mutant = {
  name: 'vote-not-persisted',
  description: 'stores the term but not the vote',
  profile: 'storage',
  wiring: wired({
    log: (log) =>
      appending(log, ({ hardState, entries }) =>
        log.append({ hardState: hardState === null ? null : { ...hardState, vote: 0 }, entries }),
      ),
  }),
};

const leadsBeforeFsync: Mutant = {
  name: 'leads-before-fsync',
  description: 'a candidate leads before its own vote is durable',
  profile: 'stalls',
  wiring: unchangedWiring,
  patch: () => replaceMethod(Tracker.prototype, 'hasVoted', () => () => true),
};

const commitBeforeReplacement: Mutant = {
  name: 'commit-before-replacement',
  description: 'the log gets a commit index before the entries that replace its end',
  profile: 'torn-writes',
  wiring: unchangedWiring,
  patch: () =>
    replaceMethod(
      WriteBatch.prototype,
      'addWrite',
      (original) =>
        function (this: WriteBatch, write): void {
          original.call(this, write, 0);
        },
    ),
};

/** Sends each append again after the next one. A network may do that; here it always happens. */
function withDelayedCopies(transport: PeerTransport): PeerTransport {
  const send = transport.send.bind(transport);
  const before = new Map<number, Uint8Array>();
  transport.send = (node, lane, frame) => {
    const taken = send(node, lane, frame);
    if (lane !== 'bulk' || decodeFrame(frame)?.kind !== 'raft') return taken;
    const echo = before.get(node);
    if (echo !== undefined) send(node, lane, echo);
    before.set(node, frame);
    return taken;
  };
  return transport;
}

const commitOlderTerm: Mutant = {
  name: 'commit-older-term',
  description: 'a leader commits entries of earlier terms by counting replicas',
  profile: 'elections',
  wiring: wired({ transport: (transport) => withSmallAppends(transport) }),
  patch: () =>
    replaceMethod(
      RaftLog.prototype,
      'maybeCommit',
      (original) =>
        function (this: RaftLog, index: number): boolean {
          return original.call(this, index, this.term(index) ?? 0);
        },
    ),
};

const commitWithoutMajority: Mutant = {
  name: 'commit-without-majority',
  description: 'a leader commits entries that only it has',
  profile: 'network',
  wiring: unchangedWiring,
  patch: () =>
    replaceMethod(
      Tracker.prototype,
      'committed',
      () =>
        function (this: Tracker): number {
          return Math.max(0, ...this.ids.map((id) => this.progress(id)?.match ?? 0));
        },
    ),
};

const truncateCommitted: Mutant = {
  name: 'truncate-committed',
  description: 'a follower truncates its log after every append, even a delayed one',
  profile: 'network',
  wiring: wired({ transport: (transport) => withDelayedCopies(transport) }),
  patch: () =>
    replaceMethod(
      RaftLog.prototype,
      'maybeAppend',
      () =>
        function (this: RaftLog, prevIndex, prevTerm, entries, commit): number | null {
          if (!this.matches(prevIndex, prevTerm)) return null;
          const last = prevIndex + entries.length;
          if (entries.length > 0) this.unstable.truncateAndAppend(entries, 0);
          if (last <= this.lastIndex()) this.commitTo(Math.min(commit, last));
          return last;
        },
    ),
};

const twoChanges: Mutant = {
  name: 'two-changes-at-once',
  description: 'a leader appends a member change while another one is not applied',
  profile: 'membership',
  wiring: unchangedWiring,
  patch: () => {
    const unchecked = replaceMethod(
      Core.prototype,
      'becomeLeader',
      (original) =>
        function (this: Core): void {
          original.call(this);
          Object.assign(this.config, { disableConfChangeValidation: true });
        },
    );
    const doubled = replaceMethod(
      RawNode.prototype,
      'proposeConfChange',
      (original) =>
        function (this: RawNode, change): void {
          original.call(this, change);
          original.call(this, change);
        },
    );
    return () => {
      doubled();
      unchecked();
    };
  },
};

const leaderNotSpared: Mutant = {
  name: 'leader-deposed-by-outsiders',
  description: 'nodes with a leader vote for others, and a leader without a majority does not step down',
  profile: 'partial',
  wiring: unchangedWiring,
  patch: () =>
    replaceMethod(
      Core.prototype,
      'becomeFollower',
      (original) =>
        function (this: Core, term, leader): void {
          original.call(this, term, leader);
          Object.assign(this.config, { checkQuorum: false });
        },
    ),
};

/** The first identity of each machine, kept across disk replacements. */
const firstIncarnation = new WeakMap<Machine, number>();

const rejoinAfterWipe: Mutant = {
  name: 'rejoin-after-wipe',
  description: 'a node with a replaced disk keeps its old identity',
  profile: 'membership',
  wiring: wired({
    identity: (identity, { machine }) => {
      const incarnation = firstIncarnation.get(machine) ?? identity.incarnation;
      firstIncarnation.set(machine, incarnation);
      return {
        incarnation,
        get founded() {
          return identity.founded;
        },
        get installing() {
          return identity.installing;
        },
        get removed() {
          return identity.removed;
        },
        get lost() {
          return identity.lost;
        },
        markFounded: () => identity.markFounded(),
        markInstalling: (place) => identity.markInstalling(place),
        markRemoved: () => identity.markRemoved(),
        markLost: (lost) => identity.markLost(lost),
      };
    },
  }),
};

export const consensusMutants: readonly Mutant[] = [
  ackBeforeFsync,
  voteNotPersisted,
  leadsBeforeFsync,
  commitBeforeReplacement,
  commitOlderTerm,
  commitWithoutMajority,
  truncateCommitted,
  twoChanges,
  leaderNotSpared,
  rejoinAfterWipe,
];
