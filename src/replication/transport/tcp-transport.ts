/**
 * Links with the other nodes over TCP. A link has two connections (lanes), and each stream has its own. Of two nodes, the one with the lower
 * number dials; the other one dials, too, after a delay, because the first may not know its address. Connections without a proof of the
 * cluster key are closed before their data is parsed.
 */
import { randomBytes } from 'node:crypto';
import type { CodedError } from '../../base/errors.ts';
import type { Logger } from '../../base/logger.ts';
import type { Random } from '../../base/prng.ts';
import type { PeerMaterial } from '../../tls/material.ts';
import type { MaterialSource } from '../../tls/transport-security.ts';
import { formats, rangeOf, type VersionRange } from '../formats/versions.ts';
import type { Endpoint, Lane, PeerAddress, PeerIdentity, PeerTransport } from '../ports/peer-transport.ts';
import type { FrameFault } from './framing.ts';
import type { ConnectionLane, Hello } from './handshake.ts';
import { KeyMismatch } from './key-mismatch.ts';
import { LinkTable } from './link-table.ts';
import { loopbackAlarms, PeerAddresses } from './peer-addresses.ts';
import { type PeerSocket, PeerSockets } from './peer-sockets.ts';
import { describeRefusal, Refusals } from './refusals.ts';
import {
  acceptorHandshake,
  dialerHandshake,
  HandshakeError,
  type HandshakeOptions,
  type Refusal,
  type SecureConnection,
} from './secure-connection.ts';
import { StreamChannel, type StreamHandler, serveStreams } from './stream-frames.ts';
import { StreamPool } from './stream-pool.ts';
import { SupportedVersions } from './supported-versions.ts';
import { Timers } from './timers.ts';

const redialFirstMs = 20;
const redialLastMs = 500;
/** How dialing ends when the peer is away, which is no refusal by this node. */
const unanswered: ReadonlySet<Refusal> = new Set(['closed', 'handshake-timeout', 'unknown-host']);
/** Delay after the loss of a link: the peer may have been the leader, and the election goes first. */
const lostLinkDelayMs = 50;
/** Delay before the node with the higher number dials. */
const higherDialDelayMs = 300;
const dialMs = 2_000;
const defaultPingMs = 1_000;
/** How long a refused connection may take to close. */
const lingerMs = 100;
/** Maximum number of connections that are not authenticated yet. */
const maxUnauthenticated = 64;

export interface TransportOptions {
  readonly cluster: string;
  readonly node: number;
  readonly incarnation: number;
  /** Address to listen on. */
  readonly host: string;
  readonly port: number;
  /** Other machines must be able to reach this node. */
  readonly servesOtherMachines?: boolean;
  /** The initial peers; see `setPeers`. */
  readonly peers: readonly PeerAddress[];
  readonly key: Uint8Array;
  /** Null for plain TCP in the loopback demonstration. */
  readonly tls: MaterialSource<PeerMaterial> | null;
  /** Supported versions of frames. Default: those of this program. */
  readonly versions?: VersionRange;
  /** For tests. The same on all nodes. */
  readonly pingMs?: number;
  readonly random: Random;
  readonly logger: Logger;
  /** This node's cluster key is wrong: a majority of the nodes has another one. */
  readonly onWrongKey: (error: CodedError) => void;
}

export interface TransportCounters {
  readonly refused: Readonly<Record<string, number>>;
  readonly faults: Readonly<Record<FrameFault, number>>;
}

export function createTcpTransport(options: TransportOptions): TcpTransport {
  return new TcpTransport(options);
}

export class TcpTransport implements PeerTransport {
  readonly #options: TransportOptions;
  readonly #sockets: PeerSockets;
  readonly #links: LinkTable;
  readonly #peers = new PeerAddresses();
  /** Nodes that are dialed now or after a delay. */
  readonly #dialing = new Set<number>();
  #started = false;
  readonly #timers = new Timers();
  readonly #streams = new StreamPool(this.#timers.later);
  readonly #keys: KeyMismatch;
  readonly #versions: SupportedVersions;
  readonly #refusals: Refusals;
  #unauthenticated = 0;
  #addressAlarms: readonly string[] = [];
  #stopped = false;
  #onFrame: (from: PeerIdentity, lane: Lane, frame: Uint8Array) => void = () => undefined;
  #onLink: (peer: PeerIdentity, up: boolean) => void = () => undefined;
  #onStream: StreamHandler | null = null;

  constructor(options: TransportOptions) {
    this.#options = options;
    this.#refusals = new Refusals(options.logger);
    this.#keys = new KeyMismatch(options.onWrongKey);
    this.#versions = new SupportedVersions(options.versions ?? rangeOf(formats));
    this.#links = new LinkTable({
      node: options.node,
      nowMs: () => performance.now(),
      identityOf: (hello) => this.#versions.identityOf(hello),
      onFrame: (from, lane, frame) => this.#onFrame(from, lane, frame),
      onUp: (peer) => this.#linkUp(peer),
      onSilent: ({ node }) => this.#linkSilent(node),
      onDown: (peer) => this.#linkDown(peer),
    });
    this.setPeers(options.peers);
    const { cluster, host, port, tls } = options;
    this.#sockets = new PeerSockets({
      cluster,
      host,
      port,
      tls,
      onConnection: (connection) => void this.#accept(connection),
      onRefusal: (refusal) => this.#handleFailure(new HandshakeError(refusal, null), true),
    });
  }

  get counters(): TransportCounters {
    return { refused: this.#refusals.counts, faults: this.#links.faults };
  }

  onFrame(listener: (from: PeerIdentity, lane: Lane, frame: Uint8Array) => void): void {
    this.#onFrame = listener;
  }

  onLink(listener: (peer: PeerIdentity, up: boolean) => void): void {
    this.#onLink = listener;
  }

  onStream(handler: StreamHandler): void {
    this.#onStream = handler;
  }

  setPeers(peers: readonly PeerAddress[]): void {
    this.#peers.set(peers.filter(({ id }) => id !== this.#options.node));
    if (this.#started) for (const id of this.#peers.ids()) this.#keepDialing(id, 0);
  }

  setOldestVersion(version: number): void {
    this.#versions.raiseOldest(version);
    this.#links.closeOlderThan(version);
  }

  alarms(): readonly string[] {
    return [...this.#addressAlarms, ...this.#versions.alarms()];
  }

  /** Rejects with PORT_IN_USE. */
  async start(): Promise<void> {
    const { node, host, servesOtherMachines = false, logger } = this.#options;
    const address = await this.#sockets.listen((error) =>
      this.#refusals.log(performance.now(), 'listener', error.message),
    );
    this.#started = true;
    this.#addressAlarms = servesOtherMachines ? loopbackAlarms(node, host, address) : [];
    for (const alarm of this.#addressAlarms) logger.warn({}, alarm);
    for (const id of this.#peers.ids()) this.#keepDialing(id, 0);
    this.#keepPinging();
  }

  async stop(): Promise<void> {
    this.#stopped = true;
    this.#timers.cancelAll();
    this.#links.closeAll();
    const closed = this.#sockets.close();
    this.#timers.later(200, () => this.#sockets.destroyAll());
    await closed;
  }

  send(node: number, lane: Lane, frame: Uint8Array): boolean {
    return this.#links.send(node, lane, frame);
  }

  async openStream(node: number, request: Uint8Array): Promise<AsyncIterable<Uint8Array>> {
    const channel =
      this.#streams.take(node) ??
      new StreamChannel(await this.#dial(node, 'stream', newLinkId()), this.#timers.later);
    return channel.request(request, () => {
      if (this.#links.has(node)) this.#streams.release(node, channel);
      else channel.close();
    });
  }

  // ---- accepting

  async #accept({ socket, certified }: PeerSocket): Promise<void> {
    if (this.#stopped || this.#unauthenticated >= maxUnauthenticated) {
      this.#refusals.count('too-many');
      socket.destroy();
      return;
    }
    this.#unauthenticated += 1;
    try {
      const connection = await acceptorHandshake(socket, this.#handshake(null, certified));
      this.#admit(connection);
    } catch (error) {
      this.#handleFailure(error, true);
    } finally {
      this.#unauthenticated -= 1;
    }
  }

  #admit(connection: SecureConnection): void {
    const { peer } = connection;
    if (this.#stopped || peer.lane === 'probe') {
      connection.end();
      connection.open(
        () => undefined,
        () => undefined,
      );
      return;
    }
    if (peer.lane === 'stream') {
      const from = this.#versions.identityOf(peer);
      serveStreams(connection, from, this.#onStream, this.#timers.later).catch((error: unknown) => {
        this.#refusals.log(performance.now(), 'stream', error instanceof Error ? error.message : 'failed');
      });
    } else if (this.#mayLink(peer)) this.#links.join(peer, peer.lane, 'in', connection);
    else {
      this.#refusals.count('no-place');
      connection.end();
      this.#timers.later(lingerMs, () => connection.destroy());
    }
  }

  #mayLink({ node, incarnation }: Hello): boolean {
    const links = this.#links;
    return links.has(node) ? links.mayReplace(node, incarnation) : this.#peers.accepts(node, links.nodes());
  }

  #linkUp(peer: PeerIdentity): void {
    this.#keys.confirm();
    for (const { host } of this.#peers.endpointsOf(peer.node)) this.#sockets.prefetch(host);
    this.#versions.setCompatible(peer.node);
    this.#onLink(peer, true);
  }

  #keepPinging(): void {
    const { pingMs = defaultPingMs } = this.#options;
    if (this.#stopped) return;
    this.#timers.later(pingMs, () => this.#keepPinging());
    this.#links.tick();
  }

  #linkSilent(node: number): void {
    this.#refusals.log(performance.now(), `silent-${node}`, `node ${node} is silent; dialing it again`);
    this.#keepDialing(node, 0);
  }

  #linkDown(peer: PeerIdentity): void {
    this.#onLink(peer, false);
    this.#streams.close(peer.node);
    this.#timers.later(lostLinkDelayMs, () => this.#keepDialing(peer.node, 0));
  }

  // ---- dialing

  /** Dials until there is a working link from either side. */
  #keepDialing(node: number, failures: number): void {
    const isWanted = this.#peers.has(node) && !this.#links.isWorking(node);
    if (this.#stopped || !isWanted || this.#dialing.has(node)) return;
    const maxDelayMs = Math.min(redialLastMs, redialFirstMs * 2 ** failures);
    const delayMs = failures === 0 ? 0 : maxDelayMs * (0.5 + this.#options.random.fraction() / 2);
    const waitsForPeer = failures === 0 && this.#options.node > node;
    this.#dialing.add(node);
    this.#timers.later(waitsForPeer ? higherDialDelayMs : delayMs, () => {
      void this.#tryLink(node).then(() => {
        this.#dialing.delete(node);
        this.#keepDialing(node, Math.min(failures + 1, 10));
      });
    });
  }

  async #tryLink(node: number): Promise<void> {
    if (this.#links.isWorking(node)) return;
    const id = newLinkId();
    const lanes: SecureConnection[] = [];
    try {
      for (const lane of ['control', 'bulk'] as const) {
        // The silent link has recovered, or the peer has dialed a new one.
        if (this.#links.isWorking(node)) throw new HandshakeError('closed', node);
        const connection = await this.#dial(node, lane, id);
        lanes.push(connection);
        this.#links.join({ ...connection.peer, link: id }, lane, 'out', connection);
      }
      if (lanes.some((lane) => lane.closed)) throw new HandshakeError('closed', node);
    } catch (error) {
      for (const lane of lanes) lane.destroy();
      this.#links.abandonDialed(node);
      this.#handleFailure(error, false);
    }
  }

  /** Tries all addresses of the node. Rejects with the error of the most likely one. */
  async #dial(node: number, lane: ConnectionLane, link: string): Promise<SecureConnection> {
    let failure: unknown = new HandshakeError('unknown-node', node);
    for (const [at, endpoint] of this.#peers.endpointsOf(node).entries()) {
      if (this.#stopped) break;
      try {
        const connection = await this.#dialAt(endpoint, { node, lane, link });
        this.#peers.confirm(node, endpoint);
        return connection;
      } catch (error) {
        if (at === 0) failure = error;
      }
    }
    throw failure;
  }

  async #dialAt(
    endpoint: Endpoint,
    dialed: { readonly node: number; readonly lane: ConnectionLane; readonly link: string },
  ): Promise<SecureConnection> {
    const { socket, certified } = await this.#sockets.dial(dialed.node, endpoint, (giveUp) =>
      this.#timers.later(dialMs, giveUp),
    );
    return dialerHandshake(socket, this.#handshake(dialed, certified));
  }

  #handshake(
    dialed: { readonly node: number; readonly lane: ConnectionLane; readonly link: string } | null,
    certified: number | null,
  ): HandshakeOptions {
    const { cluster, node, incarnation, key } = this.#options;
    return {
      key,
      certified,
      later: this.#timers.later,
      hello: (theirs) => ({
        conclave: this.#versions.range.newest,
        oldest: this.#versions.range.oldest,
        cluster,
        node,
        incarnation,
        to: dialed?.node ?? theirs?.node ?? 0,
        lane: dialed?.lane ?? theirs?.lane ?? 'probe',
        link: dialed?.link ?? theirs?.link ?? newLinkId(),
        nonce: randomBytes(16).toString('hex'),
        pings: true,
      }),
      accepts: (theirs) =>
        theirs.to === node && theirs.node !== node && (dialed === null || theirs.node === dialed.node),
    };
  }

  /** Logs and counts a failed handshake. `accepted`: the peer dialed this node. */
  #handleFailure(error: unknown, accepted: boolean): void {
    if (!(error instanceof HandshakeError)) {
      this.#refusals.log(performance.now(), 'socket', error instanceof Error ? error.message : 'failed');
      return;
    }
    if (accepted || !unanswered.has(error.refusal)) this.#refusals.count(error.refusal);
    if (error.refusal === 'closed' && !accepted) return;
    if (error.refusal !== 'closed')
      this.#refusals.log(performance.now(), error.refusal, describeRefusal(error));
    if (error.node === null) return;
    // The claimed node number is unproven, so it only counts for known nodes without a link.
    const isAwaited = this.#peers.has(error.node) && !this.#links.has(error.node);
    if (error.refusal === 'other-version' && isAwaited)
      this.#versions.setIncompatible(error.node, error.detail);
    if (error.refusal !== 'wrong-key') return;
    if (accepted) this.#probe(error.node);
    else this.#keys.report(error.node, this.#peers.size);
  }

  #probe(node: number): void {
    if (!this.#peers.has(node) || !this.#keys.shouldProbe(node, performance.now())) return;
    this.#dial(node, 'probe', newLinkId()).then(
      (connection) => connection.destroy(),
      (error: unknown) => this.#handleFailure(error, false),
    );
  }
}

function newLinkId(): string {
  return randomBytes(8).toString('hex');
}
