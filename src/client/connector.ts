/**
 * Manages the connections: the *active* one carries requests; a *candidate* is being opened and takes over when it is welcomed;
 * the *standby* is open but has not sent hello, so that a failover needs no handshake.
 *
 * A failure moves the client to another node at once. A preference (another leader, a node that shuts down or knows no leader) keeps the
 * old connection until the new one is ready. Either way, unanswered requests are sent again under their numbers.
 *
 * Has no timer: `work` does what is due and returns when to call it again.
 */

import type { Clock } from '../base/clock.ts';
import type { Random } from '../base/prng.ts';
import type { Part } from '../protocol/compact-frames.ts';
import type { NativeEvent, NativeFrame, Welcome } from '../protocol/native.ts';
import { Candidate } from './candidate.ts';
import type { ConnectorHost } from './connector-host.ts';
import { DrainingLink } from './draining-link.ts';
import { LeaderMove } from './leader-move.ts';
import { Link, type LinkPorts } from './link.ts';
import { checkLiveness, nextCheckMs } from './liveness.ts';
import { Rotation } from './rotation.ts';
import { backOffMs, type Server, type ServerPool } from './server-pool.ts';
import { Standby } from './standby.ts';
import { timings } from './timings.ts';

export interface ConnectorOptions extends LinkPorts {
  readonly pool: ServerPool;
  readonly random: Random;
}

type Closing = Extract<NativeEvent, { readonly ev: 'closing' }>;

export class Connector {
  readonly #pool: ServerPool;
  readonly #linkPorts: LinkPorts;
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #host: ConnectorHost;
  readonly #rotation: Rotation;
  readonly #standby: Standby;
  readonly #candidate: Candidate;
  readonly #leaderMove: LeaderMove;
  readonly #draining = new DrainingLink();
  #active: Link | null = null;
  #shortConnections = 0;
  /** The next connection does not follow a failure. */
  #isPlanned = true;
  /** Delivery must restart from the cursor: accept the next welcome whatever it says. */
  #isRefreshing = false;
  /** The active connection is silent: another one is sought, and whichever answers first is used. */
  #isProbing = false;
  #reportedUnreachable = false;
  #closed = false;

  constructor(options: ConnectorOptions, host: ConnectorHost) {
    this.#pool = options.pool;
    this.#linkPorts = options;
    this.#clock = options.clock;
    this.#random = options.random;
    this.#host = host;
    this.#rotation = new Rotation(options.random);
    this.#leaderMove = new LeaderMove({ ...options, host });
    const dial = (server: Server, timeouts = 0): Link => this.#dial(server, timeouts);
    const standby = new Standby({ ...options, dial, wake: (atMs) => host.wake(atMs) });
    this.#standby = standby;
    const inUse = (): Server | null => this.#active?.server ?? null;
    this.#candidate = new Candidate({ ...options, standby, host, dial, inUse });
  }

  get active(): Pick<Link, 'node' | 'server' | 'isCongested' | 'awaitsPong' | 'unsubscribe'> | null {
    return this.#active;
  }

  get crowd(): number {
    return this.#candidate.crowd;
  }

  get isReady(): boolean {
    return this.#active !== null;
  }

  start(): void {
    this.#candidate.connect();
  }

  /** `now`: without waiting for the end of the turn. */
  send(parts: readonly Part[], when: 'now' | 'end-of-turn'): void {
    this.#active?.send(parts);
    if (when === 'now') this.#active?.flush();
  }

  /** The session changed: presents the new one to the same node. */
  reconnect(): void {
    const server = this.#active?.server;
    this.#candidate.take()?.close();
    this.#active?.close();
    this.#draining.close();
    this.#active = null;
    this.#isProbing = false;
    this.#isPlanned = true;
    if (server === undefined) this.#candidate.connect();
    else this.#candidate.dial(server);
  }

  /** Restarts delivery from the cursor on a new connection, and keeps the old one until then. */
  restartDelivery(): void {
    this.#isRefreshing = true;
    if (this.#active !== null && this.#candidate.link === null) this.#candidate.dial(this.#active.server);
  }

  /** The node cannot serve a request: another one may. */
  tryAnotherNode(): void {
    const now = this.#clock.monotonicMs();
    if (this.#active !== null) this.#rotate(this.#active, now);
  }

  close(): void {
    this.#closed = true;
    this.#active?.close();
    this.#candidate.close();
    this.#standby.close();
    this.#draining.close();
    this.#active = null;
  }

  /** `isLate`: this process was held up, so silence proves nothing. Returns when to call again, or null. */
  work(isLate: boolean): number | null {
    if (this.#closed) return null;
    const now = this.#clock.monotonicMs();
    this.#checkCandidate(now);
    this.#candidate.hurryForMessage();
    this.#draining.work(now);
    if (this.#active !== null) this.#checkAlive(this.#active, now, isLate);
    if (this.#active !== null) this.#checkServing(this.#active, now);
    if ((this.#candidate.connectAtMs ?? Number.POSITIVE_INFINITY) <= now) {
      // Clear it even while a candidate is tried, whose failure connects again: a deadline that stays due would cause a busy loop.
      this.#candidate.cancelPlan();
      if (this.#needsConnection()) this.#candidate.connect();
    }
    if (this.#leaderMove.isDue(now)) this.#moveToLeader(now);
    else if (this.#leaderMove.isOutdated(this.#active)) this.#planLeaderMove(now);
    this.#standby.work(this.#active, this.#candidate.link !== null);
    return this.#nextDue();
  }

  #nextDue(): number | null {
    const due = [
      this.#candidate.connectAtMs,
      this.#leaderMove.dueMs,
      this.#standby.dueMs(),
      this.#draining.dueMs,
      this.#candidate.giveUpMs(this.#isProbing),
    ];
    if (this.#active !== null)
      due.push(nextCheckMs(this.#active, this.#host.waitingSinceMs(), this.#isProbing));
    if (this.#active !== null && this.#candidate.link === null)
      due.push(this.#rotation.dueMs(this.#active, this.#host));
    const times = due.filter((time) => time !== null);
    return times.length === 0 ? null : Math.min(...times);
  }

  // ——— opening connections

  #needsConnection(): boolean {
    return this.#active === null || this.#active.isClosing || this.#isProbing || this.#isRefreshing;
  }

  #dial(server: Server, timeouts: number): Link {
    return new Link(server, this.#linkPorts, timeouts, {
      opened: (link) => {
        if (link === this.#candidate.link) this.#candidate.sendHello(link);
        else this.#pool.connected(link.server);
      },
      received: (link, frame) => this.#received(link, frame),
      lost: (link, reason) => this.#lost(link, reason),
    });
  }

  #checkCandidate(now: number): void {
    const candidate = this.#candidate.link;
    if (candidate === null || now < (this.#candidate.giveUpMs(this.#isProbing) ?? 0)) return;
    candidate.close();
    this.#lost(candidate, 'no answer');
  }

  #welcomed(link: Link, welcome: Welcome): void {
    if (link !== this.#candidate.link) return;
    if (welcome.user !== null || !link.isBehind(this.#host.loginCount())) {
      this.#activate(link, welcome);
      return;
    }
    // This node does not know yet of a login that was answered on the other connection.
    link.close();
    this.#candidate.dial(link.server);
  }

  #activate(link: Link, welcome: Welcome): void {
    const now = this.#clock.monotonicMs();
    const old = this.#active;
    // Keep the old connection if the new node knows no leader. Through the same proxy, that counts as a failed attempt.
    const keepsOld = !this.#needsConnection() && welcome.leader === null;
    this.#pool.identify(link.server, welcome.node);
    if (keepsOld && link.server === old?.server) this.#pool.failed(link.server, now);
    else this.#pool.connected(link.server);
    this.#pool.learn(welcome.nodes);
    this.#candidate.welcomed();
    link.welcomed(welcome);
    if (keepsOld) {
      link.close();
      return;
    }
    this.#isRefreshing = false;
    this.#pool.setLeader(welcome.leader);
    this.#active = link;
    this.#reportedUnreachable = false;
    if (old !== null) this.#replaceActive(old, now);
    const planned = this.#isPlanned;
    this.#isPlanned = false;
    this.#host.status({ kind: 'connected', node: welcome.node, leader: welcome.leader, planned });
    this.#host.welcomed(welcome);
    this.#setCrowd(link, 0);
  }

  #replaceActive(old: Link, now: number): void {
    if (this.#host.hasRequests() && !this.#isProbing) this.#draining.keep(old, now);
    else old.close();
    this.#isPlanned = !this.#isProbing;
    this.#host.disconnected();
    if (!this.#isProbing) return;
    this.#isProbing = false;
    // Without an election, the network may have been slow: a large frame would take as long on every connection.
    if (old.leader === this.#active?.leader) old.recordSilence(now);
    if (old.server !== this.#active?.server) this.#pool.failed(old.server, now);
    this.#host.status(old.downStatus('no answer', now));
  }

  // ——— events from nodes

  #received(link: Link, frame: NativeFrame): void {
    if (this.#isProbing && link === this.#active) this.#recovered();
    if (!('ev' in frame)) this.#forward(link, frame);
    else if (frame.ev === 'welcome') this.#welcomed(link, frame);
    else if (frame.ev === 'closing') this.#closing(link, frame);
    else if (frame.ev === 'silent' || (frame.ev === 'leader' && link.welcome === null)) {
      this.#active?.checkReport(frame);
      this.#host.wake(this.#clock.monotonicMs());
    } else if (frame.ev === 'leader') this.#leaderChanged(link, frame.leader);
    else if (frame.ev === 'nodes') this.#pool.learn(frame.nodes);
    else if (frame.ev === 'load') this.#setCrowd(link, frame.connections);
    else if (frame.ev !== 'pong') this.#forward(link, frame);
  }

  #forward(link: Link, frame: NativeFrame): void {
    if (link === this.#active || this.#draining.accepts(link, frame)) this.#host.received(frame);
  }

  #setCrowd(link: Link, connections: number): void {
    if (link !== this.#active) return;
    this.#candidate.crowd = connections;
    link.crowd = connections;
    this.#standby.setCrowd(connections);
    this.#planLeaderMove(this.#clock.monotonicMs());
  }

  #leaderChanged(link: Link, leader: number | null): void {
    const wasRotating = this.#rotation.hasBegun(link);
    link.setLeader(leader);
    if (link !== this.#active) return;
    this.#pool.setLeader(leader);
    if (wasRotating && leader !== null) {
      // This node serves again, so an idle client need not leave it. The attempt has used up the standby connection.
      if (!this.#host.hasRequests() && !this.#needsConnection()) this.#candidate.take()?.close();
      if (!link.isClosing) this.#pool.connected(link.server);
      this.#standby.plan();
    }
    if (leader !== null) this.#rotation.leaderElected();
    else this.#host.wake(this.#clock.monotonicMs() + timings.leaderlessMs);
    this.#host.status(leader === null ? { kind: 'electing' } : { kind: 'leader', leader });
    this.#planLeaderMove(this.#clock.monotonicMs());
  }

  #closing(link: Link, { code, text }: Closing): void {
    const now = this.#clock.monotonicMs();
    switch (code) {
      case 'GOING_AWAY':
      case 'TOO_MANY_CONNECTIONS':
      case 'BUSY':
        link.closingCode = code;
        this.#pool.avoid(link.server, now, timings.avoidMs);
        if (link === this.#active) this.#candidate.connectAfter(this.#host.hasRequests() ? 0 : 1);
        return;
      case 'SLOW_READER':
      case 'IDLE':
        link.closingCode = code;
        return;
      case 'SESSION_ENDED':
        link.closingCode = code;
        if (link === this.#active) this.#host.sessionEnded();
        return;
      default:
        link.close();
        this.#lost(link, `${code}: ${text}`);
    }
  }

  #lost(link: Link, reason: string): void {
    if (this.#closed) return;
    const now = this.#clock.monotonicMs();
    if (this.#standby.isLink(link)) {
      this.#standby.lost(link);
    } else if (link === this.#candidate.link) {
      this.#candidate.failed(now);
      this.#pool.failed(link.server, now);
      if (this.#needsConnection()) this.#candidate.connectAfter(link.server.failures);
      this.#reportUnreachable(reason);
    } else if (link === this.#active) {
      this.#activeLost(link, reason, now);
    }
  }

  #activeLost(link: Link, reason: string, now: number): void {
    this.#active = null;
    this.#isProbing = false;
    this.#leaderMove.cancel();
    this.#standby.cancel();
    this.#isPlanned = link.isClosing;
    if (!link.isClosing) this.#pool.failed(link.server, now);
    this.#shortConnections =
      now - link.welcomedMs < timings.shortConnectionMs ? this.#shortConnections + 1 : 0;
    this.#host.disconnected();
    if (!link.isClosing) this.#host.status(link.downStatus(reason, now));
    if (this.#shortConnections > 1)
      this.#candidate.plan(now + backOffMs(this.#shortConnections, this.#random));
    else this.#candidate.connectAfter(this.#host.hasRequests() ? 0 : 1);
  }

  #reportUnreachable(reason: string): void {
    if (this.#reportedUnreachable || !this.#needsConnection()) return;
    if (!this.#pool.servers.every((server) => server.failures > 0)) return;
    this.#reportedUnreachable = true;
    this.#host.status({ kind: 'unreachable', reason });
  }

  // ——— choosing a better connection

  #checkAlive(active: Link, now: number, isLate: boolean): void {
    switch (checkLiveness(active, this.#host.waitingSinceMs(), this.#isProbing, isLate, now)) {
      case 'alive':
        return;
      case 'ping':
        active.ping();
        return;
      case 'probe':
        this.#isProbing = true;
        active.silentSinceMs = Math.max(active.receivedMs, this.#host.waitingSinceMs() ?? 0);
        this.#candidate.connect();
        return;
      case 'dead':
        active.recordSilence(now);
        active.close();
        this.#lost(active, 'no answer');
    }
  }

  #recovered(): void {
    this.#isProbing = false;
    if (this.#needsConnection()) return;
    this.#candidate.cancelPlan();
    const unused = this.#candidate.take();
    if (unused !== null) this.#standby.keep(unused);
    this.#standby.plan();
  }

  #checkServing(active: Link, now: number): void {
    const due = this.#rotation.dueMs(active, this.#host);
    if (due !== null && now >= due) this.#rotate(active, now);
  }

  #rotate(active: Link, now: number): void {
    if (this.#candidate.link !== null || !this.#rotation.begin(now)) return;
    const choice = this.#pool.choose(now, [active.server]);
    if (choice === undefined || (choice.server === active.server && !choice.server.isProxy)) return;
    if (this.#standby.server !== null) this.#candidate.connect();
    else if (choice.delayMs === 0) this.#candidate.dial(choice.server);
  }

  /** Does not return at once to a leader that could not serve. */
  #planLeaderMove(now: number): void {
    this.#leaderMove.plan(this.#active, Math.max(now, this.#rotation.notBeforeMs));
  }

  #moveToLeader(now: number): void {
    const server = this.#leaderMove.begin(this.#active, now);
    if (server === null || this.#candidate.link !== null) return;
    if (this.#standby.server === server) this.#candidate.connect();
    else this.#candidate.dial(server);
  }
}
