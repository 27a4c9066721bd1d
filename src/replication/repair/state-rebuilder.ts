import type { Clock, Timer } from '../../base/clock.ts';
import type { AppliedMark } from '../../store/state-store.ts';
import { type Directory, decodeDirectory } from '../formats/members.ts';
import type { Links } from '../peers/links.ts';
import type { PeerTransport } from '../ports/peer-transport.ts';
import type { StateMachine } from '../ports/state-machine.ts';
import type { CoreStart } from '../replica/driver.ts';
import { type Disks, type Found, joinCopy, type KeptLog } from '../replica/recovery.ts';
import { loadInstalled } from '../replica/snapshot-install.ts';
import { type FetchedCopy, fetchCopy } from '../replica/snapshot-transfer.ts';

const RETRY_MS = 500;
/** How long the alarm about a completed repair stays, so that an operator checks the disk. */
const ALARM_MS = 3_600_000;

/** The engine whose state is rebuilt. */
export interface RebuildingEngine {
  /** Stops taking part until `enter`. Returns what the log holds. */
  withdraw(): Promise<KeptLog>;
  /** Starts taking part. */
  enter(core: CoreStart): void;
  /** The state machine holds a copy of another node's state. */
  stateRebuilt(mark: AppliedMark): void;
  membersChanged(): void;
  fatal(error: unknown): void;
}

export interface StateRebuilderOptions extends Disks {
  readonly transport: PeerTransport;
  readonly clock: Clock;
  readonly machine: Pick<StateMachine<unknown, unknown>, 'load'>;
  readonly links: Links;
  readonly engine: RebuildingEngine;
}

interface Rebuild {
  readonly log: KeptLog;
  /** The members as of the start of the log. */
  readonly directory: Directory;
  /** A copy that ends earlier would leave a gap before the log. */
  readonly leastIndex: number;
  /** A sentence for operators. */
  readonly reason: string;
  /** Connected nodes that may provide the copy, in order of preference. */
  readonly peers: () => readonly number[];
  isFetching: boolean;
  /** Why the last attempt failed. */
  obstacle: string;
}

interface PeerCopy extends FetchedCopy {
  readonly node: number;
}

const NO_PEER = 'no other node is connected';

/**
 * Replaces a lost or damaged state by a copy from another node. Meanwhile this node neither votes nor acknowledges entries.
 * Any peer can provide the copy, leader or not: what a node has applied is committed.
 */
export class StateRebuilder {
  readonly #options: StateRebuilderOptions;
  #rebuild: Rebuild | null = null;
  #isWithdrawing = false;
  #retry: Timer | null = null;
  #repaired: { readonly alarm: string; readonly atMs: number } | null = null;
  #repairs = 0;
  #stopped = false;

  constructor(options: StateRebuilderOptions) {
    this.#options = options;
  }

  get isRebuilding(): boolean {
    return this.#rebuild !== null || this.#isWithdrawing;
  }

  /** The members as far as the log tells without the state; null when no copy is needed. */
  get directory(): Directory | null {
    return this.#rebuild?.directory ?? null;
  }

  /** How often state or log were repaired since the start. */
  get repairs(): number {
    return this.#repairs;
  }

  alarms(): readonly string[] {
    if (this.#rebuild !== null) {
      const { obstacle, reason } = this.#rebuild;
      return [`state: being rebuilt from another node (${obstacle}), for this reason: ${reason}`];
    }
    const repaired = this.#repaired;
    if (repaired === null || this.#options.clock.monotonicMs() - repaired.atMs > ALARM_MS) return [];
    return [repaired.alarm];
  }

  /** Starts with what recovery found. `discarded` says why the stored state is unusable. */
  start(found: Found, discarded: string | null): void {
    const { log, logger, links, engine } = this.#options;
    const { repaired } = log.recovered;
    if (repaired !== null) {
      logger.warn({ damage: repaired }, 'damaged log restarted after the state, which has all its entries');
      this.#noteRepair(`log: begun anew, since the state had all of it: ${repaired} Look at the disk.`);
    }
    switch (found.kind) {
      case 'nothing':
        return;
      case 'core':
        if (discarded !== null) {
          logger.warn({ reason: discarded }, 'rebuilding the state from the log');
          this.#noteRepair(`state: built anew from the log, for this reason: ${discarded} Look at the disk.`);
        }
        engine.enter(found.core);
        return;
      case 'state-lost':
        this.#begin(found.log, discarded ?? 'it is older than the log goes back.', () => links.nodes());
        return;
      default:
        found satisfies never;
    }
  }

  /** Discards the current state and fetches a copy from one of these peers. */
  async replace(reason: string, peers: () => readonly number[]): Promise<void> {
    if (this.isRebuilding || this.#stopped) return;
    this.#isWithdrawing = true;
    const log = await this.#options.engine.withdraw();
    this.#isWithdrawing = false;
    if (!this.#stopped) this.#begin(log, reason, peers);
  }

  /** Asks the peers for a copy now, if one is needed. */
  fetchNow(): void {
    const rebuild = this.#rebuild;
    if (rebuild === null || rebuild.isFetching || this.#stopped) return;
    rebuild.isFetching = true;
    this.#retry?.cancel();
    this.#run(rebuild).catch((error) => this.#options.engine.fatal(error));
  }

  stop(): void {
    this.#stopped = true;
    this.#retry?.cancel();
  }

  #begin(log: KeptLog, reason: string, peers: () => readonly number[]): void {
    const { store, logger, engine } = this.#options;
    const leastIndex = Math.max(log.start.index, store.mark?.index ?? 0);
    logger.warn({ leastIndex, reason }, 'rebuilding the state from another node; not taking part until then');
    const directory = decodeDirectory(log.start.data);
    this.#rebuild = { log, directory, leastIndex, reason, peers, isFetching: false, obstacle: NO_PEER };
    engine.membersChanged();
    this.fetchNow();
  }

  async #run(rebuild: Rebuild): Promise<void> {
    const copy = await this.#fetchFromAny(rebuild);
    if (this.#stopped) {
      await copy?.install.abort();
    } else if (copy === null) {
      rebuild.isFetching = false;
      this.#retry = this.#options.clock.after(RETRY_MS, () => this.fetchNow());
    } else {
      await this.#install(copy, rebuild);
    }
  }

  async #fetchFromAny(rebuild: Rebuild): Promise<PeerCopy | null> {
    const { leastIndex } = rebuild;
    const nodes = rebuild.peers();
    if (nodes.length === 0) rebuild.obstacle = NO_PEER;
    for (const node of nodes) {
      if (this.#stopped) return null;
      try {
        const copy = await fetchCopy(this.#options, node, ({ index }) => index >= leastIndex);
        if (copy !== null) return { ...copy, node };
        rebuild.obstacle = `node ${node} is behind entry ${leastIndex}`;
      } catch (error) {
        const reason = error instanceof Error ? error.message : String(error);
        rebuild.obstacle = `node ${node} could not give a copy (${reason})`;
        if (!this.#stopped)
          this.#options.logger.warn({ node, reason }, 'fetching a copy of the state failed');
      }
    }
    return null;
  }

  async #install(
    { install, mark: { index, term }, node }: PeerCopy,
    { log, reason }: Rebuild,
  ): Promise<void> {
    const { identity, logger, engine } = this.#options;
    // After a crash between the two, the next start restarts the log after the copy.
    await identity.markInstalling({ index, term });
    const mark = await install.commit();
    logger.warn({ node, index }, 'state replaced by a copy from another node');
    const core = await joinCopy(this.#options, log);
    await loadInstalled(this.#options, mark);
    if (this.#stopped) return;
    this.#rebuild = null;
    this.#noteRepair(`state: rebuilt from node ${node}, for this reason: ${reason} Look at the disk.`);
    engine.enter(core);
    engine.stateRebuilt(mark);
  }

  #noteRepair(alarm: string): void {
    this.#repairs++;
    this.#repaired = { alarm, atMs: this.#options.clock.monotonicMs() };
  }
}
