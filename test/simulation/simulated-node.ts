/** One run of one node: the same parts as in `main`, on simulated ports. */

import type { ClusterConfig } from '../../src/base/config.ts';
import { nodeConfig } from '../../src/base/config.ts';
import type { Disk } from '../../src/base/disk.ts';
import { limits } from '../../src/base/limits.ts';
import type { Logger } from '../../src/base/logger.ts';
import { silentLogger } from '../../src/base/logger.ts';
import type { Random } from '../../src/base/prng.ts';
import { ChatMachine } from '../../src/chat/machine.ts';
import type { TableBounds } from '../../src/chat/tables.ts';
import type { ChatEvent, Result } from '../../src/chat/vocabulary/types.ts';
import { type Files, openFiles } from '../../src/files/files.ts';
import { Edge } from '../../src/gateway/edge.ts';
import { Downloads } from '../../src/gateway/files/downloads.ts';
import { filePeers } from '../../src/gateway/files/file-peers.ts';
import { HttpSessions } from '../../src/gateway/http/http-session.ts';
import type { Service } from '../../src/gateway/requests/service.ts';
import type { Hasher } from '../../src/gateway/secrets/hasher.ts';
import { formats } from '../../src/replication/formats/versions.ts';
import type { Engine } from '../../src/replication/ports/engine.ts';
import { createEngine, type EngineHandle } from '../../src/replication/raft-engine.ts';
import type { CompactionSettings } from '../../src/replication/replica/compaction.ts';
import { type DataDirectory, openDataDirectory } from '../../src/replication/storage/data-directory.ts';
import { withVersions } from '../../src/replication/transport/versioned-transport.ts';
import type { StateStore } from '../../src/store/state-store.ts';
import type { Background } from './background/background.ts';
import type { NodeTasks } from './background/node-tasks.ts';
import { addBystanders, CROWDED_TURN_MS, withBystanders } from './bystanders.ts';
import type { ClientNetwork } from './client-network.ts';
import { startFastRetention } from './fast-retention.ts';
import { FileRoutes } from './file-routes.ts';
import { Host } from './host.ts';
import { levelsOn } from './level.ts';
import type { Machine } from './machine.ts';
import type { PeerNetwork } from './network.ts';
import { SimulatedTransport } from './transport.ts';
import type { Watch } from './watch.ts';
import type { NodeContext, Wiring } from './wiring.ts';
import type { World } from './world.ts';

export interface NodeEnvironment {
  readonly world: World;
  readonly config: ClusterConfig;
  readonly compaction: CompactionSettings;
  readonly segmentBytes: number;
  readonly bounds: TableBounds;
  readonly bystanders: number;
  /** Time for which messages are kept; null: forever. */
  readonly retentionMs: () => number | null;
  /** Null: no search, webhooks or notifications. */
  readonly background: Background | null;
  readonly peers: PeerNetwork;
  readonly clients: ClientNetwork;
  readonly watch: Watch;
  readonly wiring: Wiring;
  readonly random: Random;
  /** Called when a node discards its damaged state. */
  readonly onDiscarded: (node: number) => void;
}

const ROOT = 'simulated';
/** In proportion to the small simulated logs. */
export const DISK_SPACE = { lowBytes: 120_000, reserveBytes: 30_000 };

export class SimulatedNode {
  readonly node: number;
  readonly host: Host;
  readonly #machine: Machine;
  readonly #environment: NodeEnvironment;
  readonly #onFatal: (error: unknown) => void;
  #transport: SimulatedTransport | null = null;
  #handle: EngineHandle<Result, ChatEvent> | null = null;
  #edge: Edge | null = null;
  #store: StateStore | null = null;
  #files: Files | null = null;
  #chat: ChatMachine | null = null;
  #stopping: Promise<void> | null = null;
  incarnation = 0;
  /** Until then `main` has no handler for SIGTERM, which ends the process at once. */
  hasStarted = false;
  tasks: NodeTasks | null = null;

  constructor(machine: Machine, environment: NodeEnvironment, onFatal: (error: unknown) => void) {
    this.node = machine.node;
    this.#machine = machine;
    this.#environment = environment;
    this.#onFatal = onFatal;
    this.host = new Host(environment.world, machine.node, `node ${machine.node}`, machine.clock);
  }

  /** Null while the node is starting. */
  get engine(): Engine<Result, ChatEvent> | null {
    return this.#handle?.engine ?? null;
  }

  get store(): StateStore | null {
    return this.#store;
  }

  get chat(): ChatMachine | null {
    return this.#chat;
  }

  /** Null while the node accepts no clients. */
  get service(): Service | null {
    return this.#edge?.service ?? null;
  }

  /** Rejects when the node refuses to start. */
  async start(): Promise<void> {
    const { config, segmentBytes, bounds, watch, wiring, random } = this.#environment;
    const machine = this.#machine;
    const clock = wiring.clock(this.host.clock, { node: this.node, machine, clock: this.host.clock });
    const context = { node: this.node, machine, clock };
    const disk = wiring.disk(watch.disk(machine.disk.attach(this.host)), context);
    const found = await openDataDirectory({
      cluster: config.cluster,
      node: this.node,
      random53: () => Math.floor(random.fraction() * 2 ** 53),
      root: ROOT,
      disk,
      clock,
      openLevel: wiring.openLevel(levelsOn(machine.disk, this.host, ROOT), context),
      defer: (action) => this.#defer(action),
      segmentBytes,
    });
    if (found.discarded !== null) this.#environment.onDiscarded(this.node);
    const identity = wiring.identity(found.identity, context);
    this.incarnation = identity.incarnation;
    // The reference machine keeps all direct conversations as objects.
    this.#chat = new ChatMachine({ ...bounds, openDirects: 1 });
    this.#store = watch.store(this.node, wiring.store(found.store, context));
    const log = watch.log(this.node, identity.incarnation, wiring.log(found.log, context));
    await this.#assemble({ ...found, identity, log, store: this.#store }, this.#chat, disk, context);
  }

  async #assemble(
    directory: DataDirectory,
    chat: ChatMachine,
    disk: Disk,
    context: NodeContext,
  ): Promise<void> {
    const { config, bystanders, background, clients, watch, wiring, random } = this.#environment;
    const { clock } = context;
    const handle = this.#createEngine(directory, chat, disk, context);
    const engine = watch.engine(this.node, wiring.engine(handle.engine, context));
    const peers = filePeers(engine, handle.streams);
    const files = await openFiles({ disk, roots: chat.files, peers, clock, random, logger: silentLogger });
    this.#files = files;
    handle.streams.onRequest((_node, question) => files.answer(question));
    const parts = { config, node: this.node, engine, store: directory.store, clock, random };
    this.tasks = background?.tasksOf({ ...parts, host: this.host, view: chat }, this.#machine.disk) ?? null;
    const edge = new Edge({
      ...parts,
      ...this.tasks?.edgeOptions,
      bus: handle.bus,
      view: withBystanders(chat, bystanders),
      files,
      logger: silentLogger,
      turn: (action) => this.#defer(action, bystanders > 0 ? CROWDED_TURN_MS : 0),
      // Node 1 is always busy, the others never.
      idleMs: () => (this.node === 1 ? 0 : clock.monotonicMs()),
      hasher: new InstantHasher(),
      secureBytes: (count) => Uint8Array.from({ length: count }, () => random.below(256)),
    });
    addBystanders(edge, bystanders);
    this.#edge = edge;
    await handle.start();
    this.hasStarted = true;
    files.start();
    edge.start();
    this.tasks?.start(edge);
    const { retentionMs } = this.#environment;
    if (retentionMs() !== null) {
      startFastRetention({
        clock,
        view: chat,
        clusterClock: { nowMs: () => Math.max(engine.clusterMs(), chat.clusterMs) },
        leads: () => retentionMs() !== null && this.#stopping === null && engine.status().role === 'leader',
        defaultMs: retentionMs(),
        proposeOwn: edge.service.proposeOwn,
      });
    }
    const { httpPort } = nodeConfig(config, this.node);
    const door = new FileRoutes({
      uploads: edge.uploads,
      downloads: new Downloads({ view: chat, store: directory.store, files, clock }),
      sessions: new HttpSessions(chat, edge.service),
      onFault: (error) => this.#onFatal(error),
    });
    clients.listen(httpPort, {
      host: this.host,
      accept: (socket) => edge.openNative(wiring.socket(socket, context)),
      answer: (request) => door.answer(request),
    });
  }

  #createEngine(
    directory: DataDirectory,
    chat: ChatMachine,
    disk: Disk,
    context: NodeContext,
  ): EngineHandle<Result, ChatEvent> {
    const { config, compaction, watch, wiring, peers, random } = this.#environment;
    const { incarnation } = directory.identity;
    this.#transport = new SimulatedTransport(peers, this.host, { node: this.node, incarnation });
    const markIndex = (): number => directory.store.mark?.index ?? 0;
    this.#handle = createEngine<Result, ChatEvent>({
      ...directory,
      node: this.node,
      cluster: { name: config.cluster, nodes: config.nodes },
      machine: watch.machine(this.node, wiring.machine(chat, context), markIndex),
      transport: withVersions(watch.transport(wiring.transport(this.#transport, context)), formats),
      clock: context.clock,
      random,
      logger: this.#logger(),
      disk,
      diskSpace: DISK_SPACE,
      timings: config.timings,
      compaction,
      defer: (action) => this.#defer(action),
      onFatal: (error) => this.#onFatal(error),
      onRemoved: (error) => this.#onFatal(error),
      mayVote: (node) => (this.#files === null ? true : this.#files.hasEverything(node)),
      hasReaders: (node) =>
        node === this.node
          ? this.#edge?.delivery.hub.subscribers !== 0
          : (this.#edge?.delivery.presence.mayBeOn(node) ?? true),
    });
    return this.#handle;
  }

  #defer(action: () => void, delayMs = 0): void {
    this.host.world.after(delayMs, 'timer', this.host, action);
  }

  /** Like `main` on SIGTERM: hands over leadership, disconnects clients, closes files. A second call waits for the first. */
  stop(): Promise<void> {
    this.#stopping ??= this.#stop();
    return this.#stopping;
  }

  async #stop(): Promise<void> {
    const [handle, edge] = [this.#handle, this.#edge];
    if (handle === null || edge === null) return;
    const { engine } = handle;
    if (engine.status().role === 'leader') await engine.handOver();
    if (edge.shouldDrain) await edge.drain();
    await this.#waitFor(edge.leave());
    if (this.tasks !== null) await this.#waitFor(this.tasks.stop());
    await this.#waitFor(edge.flush());
    edge.stop();
    this.#files?.stop();
    await engine.stop();
    await this.#store?.close();
    this.end(true);
  }

  async #waitFor(work: Promise<void>): Promise<void> {
    await new Promise<void>((resolve) => {
      const timer = this.host.clock.after(limits.operationMs, resolve);
      void work.then(() => {
        timer.cancel();
        resolve();
      });
    });
  }

  /** Ends the process. `heard`: the machine keeps running and closes its connections. */
  end(heard: boolean): void {
    this.host.kill();
    this.#transport?.end(heard);
    const { httpPort } = nodeConfig(this.#environment.config, this.node);
    this.#environment.clients.endProcess(httpPort, this.host, heard);
  }

  /** Detects elections from the engine's log, the earliest sign of them. */
  #logger(): Logger {
    const { watch } = this.#environment;
    return {
      ...silentLogger,
      info: (fields, text) => {
        if (text === 'role' && fields.role === 'leader' && typeof fields.term === 'number')
          watch.onLeader(this.node, fields.term);
      },
    };
  }
}

/** Keeps passwords in plain text, because hashing is slow and not under test. */
class InstantHasher implements Hasher {
  readonly load = 0;

  async hash(password: string): Promise<string> {
    return `plain ${password}`;
  }

  async verify(hash: string | null, password: string): Promise<boolean> {
    return hash === `plain ${password}`;
  }

  async stop(): Promise<void> {
    await Promise.resolve();
  }
}
