/**
 * Observes the nodes while they run: wraps the engine, the log, the state and the state machine of each node, changes nothing, and passes
 * what it sees to the checkers. The first violation ends the run.
 */

import type { Changes, StoredRows } from '../../src/base/changes.ts';
import type { Disk } from '../../src/base/disk.ts';
import { ChatMachine } from '../../src/chat/machine.ts';
import type { TableBounds } from '../../src/chat/tables.ts';
import type { ChatEvent, Result } from '../../src/chat/vocabulary/types.ts';
import type { ConfState, Entry } from '../../src/raft/types.ts';
import { decodeDirectory } from '../../src/replication/formats/members.ts';
import { decodeFrame } from '../../src/replication/formats/peer-frames.ts';
import type { Engine } from '../../src/replication/ports/engine.ts';
import type { PeerTransport } from '../../src/replication/ports/peer-transport.ts';
import type { Applied, CommittedCommand, StateMachine } from '../../src/replication/ports/state-machine.ts';
import { SPOOL_DIRECTORY } from '../../src/replication/replica/spool.ts';
import type { AppliedMark, StateStore } from '../../src/store/state-store.ts';
import type { LogStart, LogStore, RecoveredLog } from '../../src/wal/log-store.ts';
import { checkCommitSafety, type DurableLog } from '../checkers/commit-safety.ts';
import { EntryClock } from '../checkers/entry-times.ts';
import type { Violation } from '../checkers/history.ts';
import { LogAgreement, type LogEntry } from '../checkers/log-agreement.ts';
import { OneLeader } from '../checkers/one-leader.ts';
import { ReferenceState } from '../checkers/reference-state.ts';
import { TermsAndVotes } from '../checkers/term-and-vote.ts';
import { combineHashes, hashBytes, hashText } from './digest.ts';
import { engineWith } from './engine-with.ts';
import type { RareWrite } from './faults.ts';
import type { Tally } from './tally.ts';
import type { World } from './world.ts';

export interface Finding extends Violation {
  readonly atMs: number;
}

export class Watch {
  readonly leaders = new OneLeader();
  readonly logs = new LogAgreement();
  readonly state = new ReferenceState();
  readonly #times = new EntryClock();
  readonly findings: Finding[] = [];
  /** When a node first installed a snapshot. */
  firstInstallMs: number | null = null;
  readonly #terms = new TermsAndVotes();
  readonly #world: World;
  readonly #events: Tally;
  readonly #reference: ChatMachine;
  /** Node that runs on the disk with that incarnation. */
  readonly #nodeOfDisk = new Map<number, number>();
  /** Cached by the encoded member list, which consecutive marks share. */
  readonly #configurations = new WeakMap<Uint8Array, ConfState>();
  /** Cached by entry data, which all nodes share. */
  readonly #hashes = new WeakMap<Uint8Array, number>();

  onElection: (node: number) => void = () => undefined;
  onWrite: (node: number, write: RareWrite) => void = () => undefined;
  /** Called when the first node applies an entry. */
  onApplied: (index: number) => void = () => undefined;
  onExpired: (conversation: string, below: number) => void = () => undefined;

  constructor(world: World, events: Tally, bounds: TableBounds) {
    this.#world = world;
    this.#events = events;
    this.#reference = new ChatMachine(bounds);
  }

  get isPurging(): boolean {
    return this.#reference.purges.next() !== undefined;
  }

  report(violation: Violation | null): void {
    if (violation === null) return;
    this.findings.push({ ...violation, atMs: this.#world.nowMs });
  }

  onLeader(node: number, term: number): void {
    const before = this.leaders.elections;
    this.report(this.leaders.onLeader(node, term));
    if (this.leaders.elections === before) return;
    this.#events.add('elections');
    if (this.isPurging) this.#events.add('elections during a purge');
    this.onElection(node);
  }

  /** The node's disk was replaced. */
  onWipe(node: number): void {
    for (const [disk, at] of this.#nodeOfDisk) if (at === node) this.#nodeOfDisk.delete(disk);
    this.logs.onWipe(node);
  }

  log(node: number, disk: number, log: LogStore): LogStore {
    for (const [other, at] of this.#nodeOfDisk)
      if (at === node && other !== disk) this.#nodeOfDisk.delete(other);
    this.#nodeOfDisk.set(disk, node);
    this.#checkRecovered(node, disk, log.recovered);
    const { report } = this;
    let lastIndex = log.recovered.entries.at(-1)?.index ?? 0;
    const watched: LogStore = {
      get recovered() {
        return log.recovered;
      },
      get bytes() {
        return log.bytes;
      },
      append: (write) => {
        const { hardState, entries } = write;
        const first = entries[0];
        if (hardState !== null && first === undefined) this.onWrite(node, 'vote');
        if (first !== undefined && first.index <= lastIndex) this.onWrite(node, 'replacement');
        if (entries.some(({ type }) => type !== 'normal')) this.onWrite(node, 'member change');
        lastIndex = entries.at(-1)?.index ?? lastIndex;
        return this.#append(node, disk, log, write);
      },
      restart: async (start: LogStart, keep: boolean) => {
        this.onWrite(node, 'restart');
        await log.restart(start, keep);
        report.call(this, this.logs.onRestart(node, start, keep));
      },
      seal: () => log.seal(),
      close: () => log.close(),
    };
    return watched;
  }

  #checkRecovered(node: number, disk: number, { start, hardState, entries }: RecoveredLog): void {
    this.report(this.#terms.onRecovery(disk, hardState));
    this.report(
      this.logs.onRecovery(
        node,
        start ?? { index: 0, term: 0 },
        entries.map((entry) => this.#entry(entry)),
      ),
    );
  }

  async #append(
    node: number,
    disk: number,
    log: LogStore,
    write: Parameters<LogStore['append']>[0],
  ): Promise<void> {
    const { hardState, entries } = write;
    if (hardState !== null) this.report(this.#terms.onWrite(disk, hardState));
    if (entries.length > 0)
      this.report(
        this.logs.onAppend(
          node,
          entries.map((entry) => this.#entry(entry)),
        ),
      );
    await log.append(write);
    if (hardState !== null) this.#terms.onDurable(disk, hardState);
    const last = entries.at(-1);
    if (last !== undefined) this.logs.onDurable(node, last);
  }

  #entry({ index, term, type, data }: Entry): LogEntry {
    let hash = this.#hashes.get(data);
    if (hash === undefined) {
      hash = hashBytes(data);
      this.#hashes.set(data, hash);
    }
    return type === 'normal' ? { index, term, hash } : { index, term, hash: hash ^ 1, changesMembers: true };
  }

  disk(disk: Disk): Disk {
    const read = disk.read.bind(disk);
    disk.read = (path) => {
      if (path.startsWith(SPOOL_DIRECTORY)) this.#events.add('spool files read');
      return read(path);
    };
    return disk;
  }

  /** Checks that a vote is durable before it is sent, and a leader's vote for itself before its entries are. */
  transport(transport: PeerTransport): PeerTransport {
    const send = transport.send.bind(transport);
    transport.send = (node, lane, frame) => {
      const decoded = decodeFrame(frame);
      for (const message of decoded?.kind === 'raft' ? decoded.messages : []) {
        const { type, from, to, term, reject } = message;
        if (type === 'MsgApp') this.report(this.#terms.onVoteSent(from, { term, vote: from }));
        if (type === 'MsgVoteResp' && !reject) this.report(this.#terms.onVoteSent(from, { term, vote: to }));
      }
      return send(node, lane, frame);
    };
    return transport;
  }

  store(node: number, store: StateStore): StateStore {
    const { logs } = this;
    const staged = (mark: AppliedMark): void => {
      const isFirst = mark.index > logs.committedIndex;
      this.report(logs.onApply(node, mark.index, mark.term));
      if (isFirst) this.report(this.#checkCommitSafety(mark));
    };
    if (store.mark !== null) logs.onStart(node, store.mark.index);
    return {
      get mark() {
        return store.mark;
      },
      get syncedIndex() {
        return store.syncedIndex;
      },
      get pendingBytes() {
        return store.pendingBytes;
      },
      stage: (mark: AppliedMark, changes: Changes, checkpoint?: boolean) => {
        staged(mark);
        store.stage(mark, changes, checkpoint);
      },
      watch: (watcher) => store.watch(watcher),
      flush: () => store.flush(),
      rows: () => store.rows(),
      readStream: (stream, range) => store.readStream(stream, range),
      exportSnapshot: () => store.exportSnapshot(),
      beginInstall: () => store.beginInstall(),
      close: () => store.close(),
    };
  }

  #votersOf(engine: Uint8Array): ConfState {
    const known = this.#configurations.get(engine);
    if (known !== undefined) return known;
    const { conf } = decodeDirectory(engine);
    this.#configurations.set(engine, conf);
    return conf;
  }

  /** Called when the first node applies an entry. In a joint configuration it must be durable on both majorities. */
  #checkCommitSafety(mark: AppliedMark): Violation | null {
    const { voters, votersOutgoing } = this.#votersOf(mark.engine);
    const logOf = (disk: number): DurableLog | null => {
      const node = this.#nodeOfDisk.get(disk);
      return node === undefined ? null : this.logs.durableLog(node, mark);
    };
    const what = `entry ${mark.index} of term ${mark.term}`;
    const first = checkCommitSafety(voters.map(logOf), what);
    if (votersOutgoing.length === 0 || first === null) return first;
    return checkCommitSafety(votersOutgoing.map(logOf), what);
  }

  /** A barrier must cover everything that any node had applied when it was requested, since that may have been acknowledged. */
  engine(node: number, engine: Engine<Result, ChatEvent>): Engine<Result, ChatEvent> {
    const barrier = async (): Promise<void> => {
      const due = Math.max(this.state.index, this.logs.committedIndex);
      await engine.barrier();
      const { appliedIndex } = engine.status();
      if (appliedIndex >= due) return;
      const text = `node ${node} passes a barrier with entry ${appliedIndex} applied, although entry ${due} had been applied somewhere when it was asked`;
      this.report({ kind: 'barrier-behind', text });
    };
    return engineWith(engine, { barrier });
  }

  /** `markIndex` returns the applied index that the store claims for its rows. */
  machine(
    node: number,
    machine: StateMachine<Result, ChatEvent>,
    markIndex: () => number,
  ): StateMachine<Result, ChatEvent> {
    let loads = 0;
    return {
      apply: (entry) => {
        this.#apply(entry);
        const applied = machine.apply(entry);
        this.report(this.state.checkAnswer(node, entry.index, answerHash(entry, applied)));
        return applied;
      },
      takeChanges: () => machine.takeChanges(),
      load: async (rows, clusterMs) => {
        if (loads++ > 0) {
          this.#events.add('snapshots installed');
          this.firstInstallMs ??= this.#world.nowMs;
        }
        const seen = new Map<string, number>();
        await machine.load(recordRows(rows, seen), clusterMs);
        if (seen.size > 0 || markIndex() > 0) this.report(this.state.checkRows(node, markIndex(), seen));
      },
    };
  }

  /** The reference state machine applies each entry once. */
  #apply(entry: CommittedCommand): void {
    if (entry.index <= this.state.index) return;
    this.report(this.#times.onApply(entry.index, entry.time, this.#world.nowMs));
    const applied = this.#reference.apply(entry);
    this.state.record(entry.index, answerHash(entry, applied), this.#reference.takeChanges());
    for (const event of applied.events) {
      if (event.kind !== 'trimmed') continue;
      this.#events.add('conversations trimmed');
      this.onExpired(event.conversation, event.below);
    }
    this.#world.note(entry.index);
    this.onApplied(entry.index);
  }
}

function answerHash(
  { command, time }: CommittedCommand,
  { result, events }: Applied<Result, ChatEvent>,
): number {
  const resultHash = result.ok
    ? hashText(JSON.stringify(result.receipt, Object.keys(result.receipt).sort()))
    : hashText(result.code);
  return combineHashes(
    combineHashes(hashBytes(command), resultHash),
    combineHashes(events.length, time.clusterMs),
  );
}

async function* recordRows(rows: StoredRows, seen: Map<string, number>): StoredRows {
  for await (const page of rows) {
    const copy = [...page];
    for (const [key, value] of copy) seen.set(key, hashBytes(value));
    yield copy;
  }
}
