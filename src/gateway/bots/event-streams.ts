/** Opens the event streams of this node, limits their number, and closes them when it stops or has no majority. */
import { CodedError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { OutageDetector } from '../connections/outage-detector.ts';
import { ConcurrencyLimit } from '../http/concurrency-limit.ts';
import type { Caller } from '../http/http-session.ts';
import { EventStream, type EventStreamPorts } from './event-stream.ts';
import type { EventWire } from './event-wire.ts';

export interface EventStreamsOptions extends EventStreamPorts {
  /** A cursor above it is invalid. */
  readonly appliedIndex: () => number;
}

/** An admitted stream. `release` must be called when its connection is gone, whether it was opened or not; it is idempotent. */
export interface Admission {
  readonly caller: Pick<Caller, 'identity' | 'session'>;
  readonly after: number;
  readonly watches: boolean;
  readonly release: () => void;
}

export class EventStreams {
  readonly #options: EventStreamsOptions;
  readonly #concurrency = new ConcurrencyLimit(limits.eventStreams, limits.eventStreamsPerAccount);
  readonly #open = new Set<EventStream>();
  readonly #outage: OutageDetector;

  constructor(options: EventStreamsOptions) {
    this.#options = options;
    this.#outage = new OutageDetector(options.clock);
    // The other nodes may go on, and the heartbeats would hide that from the readers.
    this.#outage.changes.add((isDown) => {
      if (isDown) for (const stream of this.#open) stream.close('UNAVAILABLE');
    });
  }

  setLeader(leader: number | null): void {
    this.#outage.observe(leader);
  }

  /** To be called after a read barrier. Without a cursor the stream begins now. Throws `CodedError`. */
  admit(caller: Admission['caller'], cursor: string | undefined, watches: boolean): Admission {
    const { delivery, appliedIndex } = this.#options;
    const after = cursor === undefined ? delivery.hub.index : Number(cursor);
    const isCursor =
      /^\d{1,16}$/.test(cursor ?? '0') && after <= Math.max(appliedIndex(), delivery.hub.index);
    if (!isCursor) throw new CodedError('BAD_REQUEST', 'This is no cursor of this cluster.');
    const release = this.#concurrency.acquire(caller.identity.account);
    if (release === null) throw new CodedError('TOO_MANY_CONNECTIONS');
    return { caller, after, watches, release };
  }

  open(wire: EventWire, { caller, release, ...begin }: Admission): void {
    const { session, identity } = caller;
    const { account, token } = identity;
    const stream = new EventStream(wire, this.#options, {
      account,
      session,
      token: token?.id ?? null,
      ...begin,
    });
    this.#open.add(stream);
    wire.onClose(() => {
      this.#open.delete(stream);
      release();
    });
    // The session may have ended between authentication and subscription.
    if (!this.#isCurrent(caller)) stream.close('SESSION_ENDED');
  }

  #isCurrent({ session, identity: { token } }: Admission['caller']): boolean {
    const { view } = this.#options.delivery;
    if (session !== null) return view.session(session) !== undefined;
    return token === undefined || view.token(token.id) !== undefined;
  }

  stop(): void {
    this.#outage.stop();
    for (const stream of this.#open) stream.close('GOING_AWAY');
  }
}
