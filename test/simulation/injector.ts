/** Injects the planned faults and reverts them. */
import { type ClientNetwork, defaultDelay } from './client-network.ts';
import { dropStateBatch, flipLogBit, flipStateBit } from './damage.ts';
import type { Fault, FaultKind, PlannedFault, RareWrite } from './faults.ts';
import type { PeerNetwork } from './network.ts';
import type { Operator } from './operator.ts';
import type { SimulatedCluster } from './simulated-cluster.ts';
import type { Tally } from './tally.ts';
import type { World } from './world.ts';

export interface InjectorOptions {
  readonly world: World;
  readonly cluster: SimulatedCluster;
  readonly peers: PeerNetwork;
  readonly clients: ClientNetwork;
  readonly injected: Tally;
  readonly operator: Operator;
  readonly restartClient: (client: number, anew: boolean) => void;
}

export class Injector {
  readonly #options: InjectorOptions;
  /** After recovery has begun, no planned fault is injected. */
  #isRecovering = false;
  #deposing: Extract<Fault, { kind: 'depose' }> | null = null;
  #depositionsLeft = 0;
  readonly #awaitedWrites = new Map<RareWrite, Extract<Fault, { kind: 'power-in-write' }>>();
  /** First injection of each kind. */
  readonly firstMs = new Map<FaultKind, number>();
  onFault: (fault: Fault) => void = () => undefined;

  constructor(options: InjectorOptions) {
    this.#options = options;
  }

  plan(faults: readonly PlannedFault[]): void {
    for (const { atMs, fault } of faults) {
      this.#schedule(atMs - this.#options.world.nowMs, () => {
        if (this.#isRecovering || !this.#inject(fault)) return;
        this.#options.injected.add(fault.kind);
        if (!this.firstMs.has(fault.kind)) this.firstMs.set(fault.kind, this.#options.world.nowMs);
        this.onFault(fault);
      });
    }
  }

  /** Reverts all faults and starts every node. */
  heal(): void {
    this.#isRecovering = true;
    const { cluster, clients, peers } = this.#options;
    peers.heal();
    for (const machine of cluster.machines) {
      const { faults } = machine.disk;
      Object.assign(faults, { failing: 0, freeBytes: Number.POSITIVE_INFINITY });
      faults.slowMs = { least: 0.2, spread: 1 };
      clients.restore(cluster.portOf(machine.node));
      clients.setDelay(cluster.portOf(machine.node), defaultDelay);
      cluster.node(machine.node)?.host.resume();
      cluster.start(machine.node);
    }
  }

  #schedule(delayMs: number, action: () => void): void {
    this.#options.world.after(delayMs, 'fault', null, action);
  }

  #revertAfter(forMs: number, action: () => void): void {
    this.#schedule(forMs, () => {
      if (!this.#isRecovering) action();
    });
  }

  /** Returns false if the fault is impossible now. Only one disk is lost at a time: the cluster must be complete before the next. */
  #inject(fault: Fault): boolean {
    const { operator } = this.#options;
    switch (fault.kind) {
      case 'kill':
      case 'power':
      case 'power-all':
      case 'stop':
      case 'pause':
      case 'hand-over':
        return this.#injectProcessFault(fault);
      case 'power-in-write':
        this.#awaitedWrites.set(fault.write, fault);
        return true;
      case 'retire':
        if (this.#isLastIntactCopy(fault.node) || !operator.claim(fault.node)) return false;
        operator.retire(fault.node);
        return true;
      case 'depose':
      case 'cut':
      case 'silence':
      case 'isolate':
      case 'reset':
      case 'bad-network':
      case 'slow-network':
        return this.#injectNetworkFault(fault);
      case 'slow-disk':
      case 'stalled-disk':
      case 'failing-disk':
      case 'full-disk':
      case 'flip':
      case 'hole':
      case 'rot':
      case 'wipe':
        return this.#injectDiskFault(fault);
      case 'wall-jump':
      case 'drift':
        return this.#injectClockFault(fault);
      case 'client-silence':
      case 'client-slow':
      case 'client-reset':
      case 'client-restart':
      case 'client-anew':
        return this.#injectClientFault(fault);
    }
  }

  #injectProcessFault(
    fault: Extract<Fault, { kind: 'kill' | 'power' | 'power-all' | 'stop' | 'pause' | 'hand-over' }>,
  ): boolean {
    const { cluster } = this.#options;
    switch (fault.kind) {
      case 'kill':
      case 'power':
        if (cluster.node(fault.node) === undefined) return false;
        if (fault.kind === 'power') cluster.kill(fault.node, true, fault.keptBytes);
        else cluster.kill(fault.node, false);
        this.#revertAfter(fault.forMs, () => cluster.start(fault.node));
        return true;
      case 'power-all':
        for (const { node } of cluster.machines) {
          cluster.kill(node, true);
          this.#revertAfter(fault.forMs, () => cluster.start(node));
        }
        return true;
      case 'stop':
        if (cluster.node(fault.node)?.engine == null) return false;
        void cluster.stop(fault.node).then(() => {
          // Also after recovery has begun, or the node would stay down.
          this.#schedule(fault.forMs, () => cluster.start(fault.node));
        });
        return true;
      case 'pause': {
        const host = cluster.node(fault.node)?.host;
        if (host === undefined || host.isPaused) return false;
        host.pause();
        this.#revertAfter(fault.forMs, () => host.resume());
        return true;
      }
      case 'hand-over': {
        const engine = cluster.leader?.engine;
        void engine?.handOver();
        return engine != null;
      }
    }
  }

  #injectNetworkFault(
    fault: Extract<
      Fault,
      { kind: 'depose' | 'cut' | 'silence' | 'isolate' | 'reset' | 'bad-network' | 'slow-network' }
    >,
  ): boolean {
    const { cluster, peers } = this.#options;
    switch (fault.kind) {
      case 'cut':
        this.#interrupt(fault.node, fault.other, 'cut', fault.forMs);
        return true;
      case 'silence':
        peers.addInterruption(fault.node, fault.other, 'silent');
        this.#revertAfter(fault.forMs, () => peers.removeInterruption(fault.node, fault.other, 'silent'));
        return true;
      case 'isolate':
        this.#isolate(fault.node, fault.how, fault.forMs);
        return true;
      case 'depose':
        this.#deposing = fault;
        this.#depositionsLeft = fault.times;
        if (cluster.leader !== null) this.onElection(cluster.leader.node);
        return true;
      case 'reset':
        peers.disconnect(fault.node, fault.other);
        return true;
      case 'bad-network': {
        const { loss, repeat, reorder } = fault;
        for (const path of peers.paths) Object.assign(path, { loss, repeat, reorder });
        this.#revertAfter(fault.forMs, () => {
          for (const path of peers.paths) Object.assign(path, { loss: 0, repeat: 0, reorder: 0 });
        });
        return true;
      }
      case 'slow-network': {
        const { leastMs, spreadMs } = fault;
        for (const path of peers.paths) Object.assign(path, { leastMs, spreadMs });
        this.#revertAfter(fault.forMs, () => {
          for (const path of peers.paths) Object.assign(path, { leastMs: 0.3, spreadMs: 1.2 });
        });
        return true;
      }
    }
  }

  #isolate(node: number, how: 'cut' | 'silence', forMs: number): void {
    for (const { node: other } of this.#options.cluster.machines) {
      if (other !== node) this.#interrupt(node, other, how, forMs);
    }
  }

  /** Called when a node becomes leader of a new term. */
  onElection(node: number): void {
    const fault = this.#deposing;
    if (fault === null || this.#depositionsLeft === 0) return;
    this.#depositionsLeft--;
    // Longer each time, so that the first isolated leader is back while the later ones are still away.
    const forMs = fault.forMs * (fault.times - this.#depositionsLeft);
    this.#revertAfter(fault.afterMs, () => this.#isolate(node, 'silence', forMs));
  }

  /** Called when a node begins such a write. */
  onWrite(node: number, write: RareWrite): void {
    const awaited = this.#awaitedWrites.get(write);
    if (awaited === undefined) return;
    this.#awaitedWrites.delete(write);
    const { afterMs, keptBytes, forMs } = awaited;
    const atMs = this.#options.world.nowMs + afterMs;
    this.plan([{ atMs, fault: { kind: 'power', node, keptBytes, forMs } }]);
  }

  #interrupt(a: number, b: number, how: 'cut' | 'silence', forMs: number): void {
    const { peers } = this.#options;
    const what = how === 'cut' ? 'cut' : 'silent';
    peers.addInterruption(a, b, what);
    peers.addInterruption(b, a, what);
    this.#revertAfter(forMs, () => {
      peers.removeInterruption(a, b, what);
      peers.removeInterruption(b, a, what);
    });
  }

  #injectDiskFault(
    fault: Extract<
      Fault,
      { kind: 'slow-disk' | 'stalled-disk' | 'failing-disk' | 'full-disk' | 'flip' | 'hole' | 'rot' | 'wipe' }
    >,
  ): boolean {
    const { cluster } = this.#options;
    const { faults } = cluster.machine(fault.node).disk;
    switch (fault.kind) {
      case 'slow-disk':
      case 'stalled-disk':
        faults.slowMs =
          fault.kind === 'slow-disk'
            ? { least: 0.2, spread: fault.spreadMs }
            : { least: fault.forMs, spread: 2 };
        this.#revertAfter(fault.forMs, () => {
          faults.slowMs = { least: 0.2, spread: 1 };
        });
        return true;
      case 'failing-disk':
        if (cluster.node(fault.node) === undefined) return false;
        faults.failing = fault.count;
        return true;
      case 'full-disk':
        faults.freeBytes = fault.freeBytes;
        this.#revertAfter(fault.forMs, () => {
          faults.freeBytes = Number.POSITIVE_INFINITY;
        });
        return true;
      case 'flip':
      case 'hole':
      case 'wipe':
        return this.#damageStoppedNode(fault);
      case 'rot':
        return this.#damageRunningNode(fault);
    }
  }

  /** This damage can stay unnoticed for long. Only one disk per run gets it, so that a majority always has an intact state. */
  #damageRunningNode({ node, fraction }: Extract<Fault, { kind: 'rot' }>): boolean {
    const { cluster, operator } = this.#options;
    if (cluster.nodeWithDamagedState !== null && cluster.nodeWithDamagedState !== node) return false;
    if (cluster.node(node)?.engine == null || !operator.claim(node)) return false;
    operator.endFault();
    if (!flipStateBit(cluster.machine(node).disk, fraction)) return false;
    cluster.nodeWithDamagedState = node;
    return true;
  }

  /** Another node has a changed bit in its state, and the rest lag behind. */
  #isLastIntactCopy(id: number): boolean {
    const { cluster } = this.#options;
    const damaged = cluster.nodeWithDamagedState;
    if (damaged === null || damaged === id) return false;
    const appliedOn = (node: number): number => cluster.node(node)?.engine?.status().appliedIndex ?? 0;
    const newest = Math.max(appliedOn(id), appliedOn(damaged));
    return cluster.machines.every(({ node }) => node === id || node === damaged || appliedOn(node) < newest);
  }

  #damageStoppedNode(fault: Extract<Fault, { kind: 'flip' | 'hole' | 'wipe' }>): boolean {
    const { cluster, operator } = this.#options;
    const { node, kind, forMs } = fault;
    if (cluster.node(node)?.engine == null || this.#isLastIntactCopy(node) || !operator.claim(node))
      return false;
    const damage = (): void => {
      const { disk } = cluster.machine(node);
      // It may have acknowledged more entries while it stopped.
      if (this.#isLastIntactCopy(node)) return;
      if (kind === 'wipe') {
        cluster.wipe(node);
        return;
      }
      const done = kind === 'flip' ? flipLogBit(disk, fault.fraction) : dropStateBatch(disk, fault.batch);
      if (done) cluster.damaged.add(node);
    };
    // In an unsealed log, damage to the last record looks like a torn write. So only cleanly stopped nodes are damaged.
    void cluster.stop(node).then((isClean) => {
      // Skipped if another fault has started the node in the meantime.
      if ((isClean || kind === 'wipe') && cluster.node(node) === undefined) damage();
      this.#schedule(forMs, () => {
        cluster.start(node);
        operator.endFault();
      });
    });
    return true;
  }

  #injectClockFault(fault: Extract<Fault, { kind: 'wall-jump' | 'drift' }>): boolean {
    const { cluster } = this.#options;
    const { clock } = cluster.machine(fault.node);
    // Settles the time up to now at the old rate.
    cluster.node(fault.node)?.host.clock.monotonicMs();
    if (fault.kind === 'wall-jump') clock.wallSkewMs += fault.byMs;
    else clock.rate = fault.rate;
    return true;
  }

  #injectClientFault(
    fault: Extract<
      Fault,
      { kind: 'client-silence' | 'client-slow' | 'client-reset' | 'client-restart' | 'client-anew' }
    >,
  ): boolean {
    const { cluster, clients, restartClient } = this.#options;
    switch (fault.kind) {
      case 'client-silence': {
        const port = cluster.portOf(fault.node);
        clients.silence(port);
        this.#revertAfter(fault.forMs, () => clients.restore(port));
        return true;
      }
      case 'client-slow': {
        const port = cluster.portOf(fault.node);
        clients.setDelay(port, fault);
        this.#revertAfter(fault.forMs, () => clients.setDelay(port, defaultDelay));
        return true;
      }
      case 'client-reset':
        clients.reset(cluster.portOf(fault.node));
        return true;
      case 'client-restart':
      case 'client-anew':
        restartClient(fault.client, fault.kind === 'client-anew');
        return true;
    }
  }
}
