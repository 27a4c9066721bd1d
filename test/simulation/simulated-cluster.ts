/** The machines and their nodes. Restarts failed nodes, as `npm start` does, and replaces damaged disks, as an operator does. */
import type { ClusterConfig } from '../../src/base/config.ts';
import { nodeConfig } from '../../src/base/config.ts';
import { CodedError } from '../../src/base/errors.ts';
import type { Random } from '../../src/base/prng.ts';
import type { EngineStatus } from '../../src/replication/ports/engine.ts';
import { Machine } from './machine.ts';
import { DISK_SPACE, type NodeEnvironment, SimulatedNode } from './simulated-node.ts';
import type { Tally } from './tally.ts';

/** Delay before a node with a failed disk is restarted, as in `npm start`. */
const RESTART_MS = 2_000;
const SPACE_POLL_MS = 1_000;

export interface ClusterOptions {
  readonly environment: NodeEnvironment;
  readonly random: Random;
  readonly events: Tally;
}

export interface Leadership {
  readonly node: SimulatedNode;
  readonly status: EngineStatus;
}

export class SimulatedCluster {
  readonly machines: readonly Machine[];
  readonly #options: ClusterOptions;
  readonly #nodes = new Map<number, SimulatedNode>();
  /** Nodes with deliberate damage; they may refuse to start. */
  readonly damaged = new Set<number>();
  /** Node whose stored state was damaged while it was running. */
  nodeWithDamagedState: number | null = null;
  /** Nodes that stopped because they were removed from the cluster. */
  readonly removed = new Set<number>();
  onEvent: (text: string) => void = () => undefined;

  constructor(options: ClusterOptions) {
    this.#options = options;
    const { config } = options.environment;
    this.machines = config.nodes.map(({ id }) => new Machine(id, options.random));
  }

  get config(): ClusterConfig {
    return this.#options.environment.config;
  }

  get nodes(): readonly SimulatedNode[] {
    return [...this.#nodes.values()];
  }

  node(id: number): SimulatedNode | undefined {
    return this.#nodes.get(id);
  }

  machine(id: number): Machine {
    const machine = this.machines[id - 1];
    if (machine === undefined) throw new Error(`there is no machine ${id}`);
    return machine;
  }

  get leader(): SimulatedNode | null {
    return this.leadership?.node ?? null;
  }

  /** The leader of the newest term, if it still leads. A paused leader of an older term may have an outdated member list. */
  get leadership(): Leadership | null {
    const { newestTerm, newestLeader } = this.#options.environment.watch.leaders;
    const leadership = newestLeader === null ? null : leadershipOf(this.#nodes.get(newestLeader));
    return leadership?.status.term === newestTerm ? leadership : null;
  }

  start(id: number): void {
    if (this.#nodes.has(id) || this.removed.has(id)) return;
    // Like `main`, opens nothing without free disk space.
    if (this.machine(id).disk.faults.freeBytes < DISK_SPACE.reserveBytes) {
      this.#options.environment.world.after(SPACE_POLL_MS, 'fault', null, () => this.start(id));
      return;
    }
    const node: SimulatedNode = new SimulatedNode(this.machine(id), this.#options.environment, (error) =>
      this.#failed(node, error),
    );
    this.#nodes.set(id, node);
    this.#options.events.add('node starts');
    node.start().catch((error: unknown) => this.#failed(node, error));
  }

  /** Kills the process; with `power`, the machine loses power, too. */
  kill(id: number, power: boolean, keptBytes?: number): void {
    const node = this.#nodes.get(id);
    if (node === undefined) return;
    this.#nodes.delete(id);
    node.end(!power);
    const { disk } = this.machine(id);
    if (power) disk.losePower(keptBytes);
    else disk.loseProcess();
  }

  /** Stops the node cleanly. Returns false if that failed, or if the node had not finished starting. */
  async stop(id: number): Promise<boolean> {
    const node = this.#nodes.get(id);
    if (node === undefined) return false;
    if (!node.hasStarted) {
      this.kill(id, false);
      return false;
    }
    try {
      await node.stop();
    } catch (error) {
      this.#failed(node, error);
      return false;
    }
    // The node may have failed while stopping.
    return this.#nodes.get(id) === node && this.#nodes.delete(id);
  }

  wipe(id: number): void {
    this.kill(id, false);
    this.machine(id).wipe();
    this.damaged.delete(id);
    this.removed.delete(id);
    this.#options.environment.watch.onWipe(id);
  }

  portOf(id: number): number {
    return nodeConfig(this.config, id).httpPort;
  }

  #failed(node: SimulatedNode, error: unknown): void {
    const id = node.node;
    if (this.#nodes.get(id) !== node) return;
    this.kill(id, false);
    const { events, environment } = this.#options;
    const code = error instanceof CodedError ? error.code : null;
    this.onEvent(`node ${id} stops: ${error instanceof Error ? error.message : String(error)}`);
    if (code === 'MEMBER_REMOVED') {
      this.removed.add(id);
    } else if (code === 'DISK_FAILED') {
      events.add('disk failures noticed');
      this.#restartLater(id, () => this.start(id));
    } else if (code === 'DATA_DAMAGED' && this.damaged.has(id)) {
      events.add('damage refused');
      this.#restartLater(id, () => {
        this.wipe(id);
        this.start(id);
      });
    } else {
      const text = error instanceof Error ? (error.stack ?? error.message) : String(error);
      environment.watch.report({ kind: 'contradiction', text: `node ${id} stopped itself: ${text}` });
    }
  }

  #restartLater(id: number, action: () => void): void {
    this.#options.environment.world.after(RESTART_MS, 'fault', null, () => {
      if (!this.#nodes.has(id)) action();
    });
  }
}

function leadershipOf(node: SimulatedNode | undefined): Leadership | null {
  const status = node?.engine?.status();
  return node !== undefined && status?.role === 'leader' ? { node, status } : null;
}
