import type { Random } from '../base/prng.ts';

/** All in milliseconds. On a fast network, a node whose machine vanishes is replaced 350 ms after the first unanswered request. */
export const timings = {
  /** Until a plain connection is open. */
  dialMs: 400,
  /** Until a TLS connection is open: the handshake is slow on a busy machine. TCP alone must still succeed within `dialMs`. */
  secureDialMs: 2_400,
  /** In a browser, which reports TCP, TLS and the upgrade only together. */
  browserDialMs: 1_200,
  /** Until hello is answered; the node may have to find the leader first. */
  helloMs: 1_000,
  /** The timeouts above grow up to these. A longer `reach` would delay the return after an outage, by the pauses between TCP's attempts. */
  maxHandshakeMs: { reach: 2_400, open: 10_000, hello: 10_000 },
  /** Replaces the maximum of `open` for a blocked address, since the next attempt through the proxy waits for it. */
  blockedDialMs: 2_400,
  /** See `NetworkDelay`. */
  delay: { maxMs: 8_000, halfLifeMs: 60_000, localMs: 10 },
  /** Multiples of the expected delay. */
  delayFactor: { pong: 2, reach: 2, open: 4, hello: 3 },
  /** Silence before a ping, with and without an unanswered request. */
  busySilenceMs: 150,
  idleSilenceMs: 3_000,
  /** Until the pong. */
  busyPongMs: 200,
  idlePongMs: 1_000,
  /** How long a silent connection is kept while another one is sought: a node that is only slow needs no repetition. */
  silentMs: 5_000,
  /** Interval of checks while requests are unanswered. */
  busyCheckMs: 50,
  /** Minimum pause between passes of retries, per unanswered request; at most `busyCheckMs` in total. */
  retryPausePerRequestMs: 1 / 32,
  /** A check that runs later than this was held up in this process, so silence proves nothing. */
  lateMs: 50,
  /** How long a node may know no leader before the client tries another one, with and without an unanswered request. */
  leaderlessMs: 500,
  idleLeaderlessMs: 1_000,
  /** Until the pong of a node that another one's report makes suspect. */
  suspectPongMs: 100,
  /** How long a former leader may take to answer what it got before its successor's election. */
  formerLeaderMs: 100,
  /** Between two switches to another node for want of a leader: doubles, minus up to half at random. */
  rotateMs: { first: 500, max: 4_000 },
  /**
   * Spreads the clients that move to a new leader, after it has answered what waited for the election. `inCrowd` replaces `min`, and outlasts
   * the delays of a failover.
   */
  moveMs: { min: 80, inCrowd: 500, spread: 60 },
  moveRetryMs: 1_000,
  /** How long the previous connection may still deliver receipts after a move. */
  drainMs: 50,
  standbyMs: { min: 50, spread: 50 },
  standbyRetryMs: 1_000,
  /** Delay of a pong, beyond the round trip, from which a connection is congested. */
  congestedMs: 25,
  /** After a subscription to presence has timed out. */
  watchRetryMs: 1_000,
  /** A connection that ends sooner counts as a failed attempt. */
  shortConnectionMs: 1_000,
  /** How long to avoid a node that is shutting down or full. */
  avoidMs: 1_000,
  /**
   * For each connection of a crowded node. Timeouts are longer by `slack`, since clients that give up a busy node add handshakes to its
   * work. Standby connections open, and postponed work is tried again, after `pause` and within `spread`. After the loss of the node, idle
   * clients come back within `return` or `proxyReturn`, and subscribe to presence again after one to two times `watch`.
   */
  perConnectionMs: { slack: 1, pause: 1.5, spread: 10, return: 0.25, proxyReturn: 2, watch: 1 },
  /** Share of `slack` for a client that waits for an answer. */
  busySlackShare: 0.1,
  /** Multiple of `slack` for `silentMs`, which counts from the ping: above 1, since an idle client waits that long for the pong. */
  silentSlackFactor: 2,
  /** Multiple of `slack` for what may wait behind the whole crowd: a welcome, and the opening of a second connection. */
  queueSlackFactor: 4,
} as const;

/** Work is postponed for congestion at most this often, since a node may stay overloaded. */
export const maxPostponements = 8;

/**
 * A crowd that arrives at once holds up the election and the heartbeats of the remaining nodes. Behind a proxy there are no
 * standby connections, and handshakes that queue until they time out would be repeated.
 */
export function returnDelayMs(crowd: number, failures: number, isProxied: boolean, random: Random): number {
  const { return: directMs, proxyReturn: proxiedMs } = timings.perConnectionMs;
  const eachMs = isProxied ? Math.min(failures, 2) * proxiedMs : Math.min(failures, 8) * directMs;
  return crowd * eachMs * (0.1 + 0.9 * random.fraction());
}

/** While a crowd returns, presence events would add load and only report that everybody leaves and comes back. */
export function watchDelayMs(crowd: number, random: Random): number {
  return crowd === 0 ? 0 : crowd * timings.perConnectionMs.watch * (1 + random.fraction());
}
