import type { Clock } from '../../src/base/clock.ts';
import {
  formats,
  rangeOf,
  spokenVersion,
  type VersionRange,
} from '../../src/replication/formats/versions.ts';
import type {
  Lane,
  PeerAddress,
  PeerIdentity,
  PeerTransport,
} from '../../src/replication/ports/peer-transport.ts';

const LATENCY_MS = 1;

type FrameListener = (from: PeerIdentity, lane: Lane, frame: Uint8Array) => void;
type LinkListener = (peer: PeerIdentity, up: boolean) => void;
type StreamHandler = (from: PeerIdentity, request: Uint8Array) => AsyncIterable<Uint8Array>;

/** All links in memory, with the guarantees of the transport port: frames of a lane arrive in order, or are lost with their link. */
export class MemoryNetwork {
  readonly clock: Clock;
  readonly transports = new Map<number, MemoryTransport>();
  /** Directed pairs ("a>b") whose frames are dropped silently. */
  readonly #silenced = new Set<string>();
  readonly #cut = new Set<string>();
  readonly #disconnected = new Set<string>();
  /** One way, for frames and for the end of a link. */
  latencyMs: (from: number, to: number) => number = () => LATENCY_MS;
  /** Of the bulk lane, for each direction of a link. */
  bytesPerMs = Number.POSITIVE_INFINITY;
  readonly #busyUntilMs = new Map<string, number>();
  /** Prevents snapshot transfers. */
  blocksStreams = false;
  /** Awaited before each chunk of a snapshot. */
  beforeChunk: () => Promise<void> = async () => undefined;
  /** Called for every frame; false drops it. */
  filter: (from: number, to: number, lane: Lane, frame: Uint8Array) => boolean = () => true;

  constructor(clock: Clock) {
    this.clock = clock;
  }

  /** Queues a frame behind the earlier ones, and returns the time until it arrives. */
  transmit(from: number, to: number, lane: Lane, bytes: number): number {
    const latencyMs = this.latencyMs(from, to);
    if (lane === 'control') return latencyMs;
    const nowMs = this.clock.monotonicMs();
    const sentMs = Math.max(nowMs, this.#busyUntilMs.get(`${from}>${to}`) ?? 0) + bytes / this.bytesPerMs;
    this.#busyUntilMs.set(`${from}>${to}`, sentMs);
    return sentMs - nowMs + latencyMs;
  }

  /** Closes links; both sides notice. */
  cut(a: number, b: number): void {
    this.#cut.add(pair(a, b));
    this.#unlink(a, b);
  }

  /** Closes the link and prevents new ones until `join`. Streams continue. */
  disconnect(a: number, b: number): void {
    this.#disconnected.add(pair(a, b));
    this.#unlink(a, b);
  }

  #unlink(a: number, b: number): void {
    this.transports.get(a)?.unlink(b);
    this.transports.get(b)?.unlink(a);
  }

  reconnect(a: number, b: number): void {
    this.#cut.delete(pair(a, b));
    this.#disconnected.delete(pair(a, b));
    this.#silenced.delete(`${a}>${b}`);
    this.#silenced.delete(`${b}>${a}`);
    this.link(a, b);
  }

  /** Drops everything in one direction without notice. */
  silence(from: number, to: number): void {
    this.#silenced.add(`${from}>${to}`);
  }

  isolate(node: number, how: 'cut' | 'silent'): void {
    for (const other of this.transports.keys()) {
      if (other === node) continue;
      if (how === 'cut') this.cut(node, other);
      else {
        this.silence(node, other);
        this.silence(other, node);
      }
    }
  }

  heal(node: number): void {
    for (const other of this.transports.keys()) if (other !== node) this.reconnect(node, other);
  }

  passes(from: number, to: number): boolean {
    return !this.#silenced.has(`${from}>${to}`) && !this.#cut.has(pair(from, to));
  }

  link(a: number, b: number): void {
    const [one, two] = [this.transports.get(a), this.transports.get(b)];
    if (one === undefined || two === undefined || !one.running || !two.running) return;
    if (this.#cut.has(pair(a, b)) || this.#disconnected.has(pair(a, b)) || one.linked(b)) return;
    if (!one.canReach(two) && !two.canReach(one)) return;
    if (spokenVersion(one.versions, two.versions) === null) return;
    one.relink(two.as(one.versions));
    two.relink(one.as(two.versions));
  }
}

function pair(a: number, b: number): string {
  return a < b ? `${a}-${b}` : `${b}-${a}`;
}

export class MemoryTransport implements PeerTransport {
  readonly identity: PeerIdentity;
  readonly #network: MemoryNetwork;
  /** Number of the current link by node; frames of older links are dropped. */
  readonly #links = new Map<number, number>();
  #linkCount = 0;
  running = false;
  #onFrame: FrameListener = () => undefined;
  #onLink: LinkListener = () => undefined;
  #onStream: StreamHandler | null = null;
  readonly #identities = new Map<number, PeerIdentity>();
  #peers: readonly PeerAddress[] = [];
  readonly #port: number;

  versions: VersionRange;

  /** `port`: where other nodes expect it. */
  constructor(
    network: MemoryNetwork,
    identity: PeerIdentity,
    versions = rangeOf(formats),
    port = 7_100 + identity.node,
  ) {
    this.#network = network;
    this.identity = identity;
    this.versions = versions;
    this.#port = port;
  }

  /** Identity presented to a peer with these versions. */
  as(theirs: VersionRange): PeerIdentity {
    const spoken = spokenVersion(this.versions, theirs) ?? 0;
    return { ...this.identity, versions: { spoken, newest: this.versions.newest } };
  }

  setOldestVersion(version: number): void {
    const { oldest, newest } = this.versions;
    this.versions = { oldest: Math.min(Math.max(oldest, version), newest), newest };
    for (const [node, { versions }] of this.#identities) {
      if (versions === undefined || versions.newest >= version) continue;
      this.unlink(node);
      this.#network.transports.get(node)?.unlink(this.identity.node);
    }
  }

  onFrame(listener: FrameListener): void {
    this.#onFrame = listener;
  }

  onLink(listener: LinkListener): void {
    this.#onLink = listener;
  }

  onStream(handler: StreamHandler): void {
    this.#onStream = handler;
  }

  setPeers(peers: readonly PeerAddress[]): void {
    this.#peers = peers;
    if (!this.running) return;
    // Asynchronous, as with a real connection.
    this.#network.clock.after(LATENCY_MS, () => {
      for (const { id } of this.#peers) this.#network.link(this.identity.node, id);
    });
  }

  /** Whether one of the addresses for that node is correct. */
  canReach(other: MemoryTransport): boolean {
    const peer = this.#peers.find(({ id }) => id === other.identity.node);
    if (peer === undefined) return false;
    return [peer, ...(peer.others ?? [])].some(({ peerPort }) => peerPort === other.#port);
  }

  async start(): Promise<void> {
    this.#network.transports.set(this.identity.node, this);
    this.running = true;
    for (const other of this.#network.transports.keys()) {
      if (other !== this.identity.node) this.#network.link(this.identity.node, other);
    }
  }

  async stop(): Promise<void> {
    this.kill();
  }

  /** Like a killed process: its connections close shortly afterwards. */
  kill(): void {
    if (!this.running) return;
    this.running = false;
    for (const other of [...this.#links.keys()]) {
      this.#links.delete(other);
      const transport = this.#network.transports.get(other);
      const life = transport?.linkNumber(this.identity.node);
      this.#network.clock.after(this.#network.latencyMs(this.identity.node, other), () => {
        if (transport?.linkNumber(this.identity.node) === life) transport?.unlink(this.identity.node);
      });
    }
  }

  linked(node: number): boolean {
    return this.#links.has(node);
  }

  linkNumber(node: number): number | undefined {
    return this.#links.get(node);
  }

  relink(peer: PeerIdentity): void {
    this.unlink(peer.node);
    this.#links.set(peer.node, ++this.#linkCount);
    this.#identities.set(peer.node, peer);
    this.#onLink(peer, true);
  }

  unlink(node: number): void {
    const peer = this.#identities.get(node);
    if (!this.#links.delete(node) || peer === undefined || !this.running) return;
    this.#onLink(peer, false);
  }

  send(node: number, lane: Lane, frame: Uint8Array): boolean {
    const life = this.#links.get(node);
    if (life === undefined || !this.running) return false;
    const to = this.#network.transports.get(node);
    const copy = frame.slice();
    if (!this.#network.filter(this.identity.node, node, lane, copy)) return true;
    this.#network.clock.after(this.#network.transmit(this.identity.node, node, lane, copy.length), () => {
      if (this.#links.get(node) !== life || to === undefined || !to.running) return;
      if (this.#network.passes(this.identity.node, node)) to.receive(this.identity, lane, copy);
    });
    return true;
  }

  receive(from: PeerIdentity, lane: Lane, frame: Uint8Array): void {
    this.#onFrame(from, lane, frame);
  }

  async openStream(node: number, request: Uint8Array): Promise<AsyncIterable<Uint8Array>> {
    const to = this.#network.transports.get(node);
    if (to === undefined || !to.running || !this.linked(node)) throw new Error('no link');
    if (!this.canReach(to)) throw new Error('its address is unknown');
    if (this.#network.blocksStreams) throw new Error('no copies today');
    const source = to.serve(this.as(to.versions), request);
    const isUp = (): boolean => this.running && to.running && this.#network.passes(node, this.identity.node);
    const { beforeChunk } = this.#network;
    return (async function* () {
      for await (const chunk of source) {
        await beforeChunk();
        if (!isUp()) throw new Error('the stream broke');
        yield chunk;
      }
    })();
  }

  serve(from: PeerIdentity, request: Uint8Array): AsyncIterable<Uint8Array> {
    if (this.#onStream === null) throw new Error('the node serves no streams');
    return this.#onStream(from, request);
  }
}
