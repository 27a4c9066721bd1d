import { unreachable } from '../../src/base/assert.ts';

/**
 * Everything that clients saw, in the order in which one observer saw it. The checkers use the position in this list as their only clock:
 * an acknowledgement before an invocation was received before that request began. `atMs` is for messages and outages.
 */
export type HistoryEvent = Invoke | Acknowledge | Unknown | Rejected | Read | Begin | Complete | Expired;

/** A client begins a send. (client, n) identifies it; a retry with the same n is not a new invocation. */
export interface Invoke {
  readonly kind: 'invoke';
  readonly client: string;
  readonly n: number;
  readonly to: string;
  readonly text: string;
  readonly atMs: number;
}

export interface Acknowledge {
  readonly kind: 'ack';
  readonly client: string;
  readonly n: number;
  readonly conversation: string;
  readonly sequence: number;
  readonly atMs: number;
}

/** The client gave up without an outcome. An acknowledgement may still follow. */
export interface Unknown {
  readonly kind: 'unknown';
  readonly client: string;
  readonly n: number;
  readonly atMs: number;
}

export interface Rejected {
  readonly kind: 'rejected';
  readonly client: string;
  readonly n: number;
  readonly code: string;
  readonly atMs: number;
}

/** A reader's handler received a message. */
export interface Read {
  readonly kind: 'read';
  readonly reader: string;
  readonly conversation: string;
  readonly sequence: number;
  readonly payload: string;
  /** Log index of the message, which orders messages of different conversations. */
  readonly index: number;
  readonly atMs: number;
}

/** A read on request begins. It must return everything that was acknowledged before this event. */
export interface Begin {
  readonly kind: 'begin';
  readonly reader: string;
  readonly conversation: string;
  readonly atMs: number;
}

/** The reader has the whole conversation: a read on request since its `begin`, a subscriber up to now. */
export interface Complete {
  readonly kind: 'complete';
  readonly reader: string;
  readonly conversation: string;
  readonly atMs: number;
}

/** Retention has removed the messages below a sequence. From now on, readers may miss them. */
export interface Expired {
  readonly kind: 'expired';
  readonly conversation: string;
  readonly below: number;
  readonly atMs: number;
}

export type ViolationKind =
  /** Acknowledged, but missing. */
  | 'lost'
  /** One message at two sequences, or delivered twice to one handler. */
  | 'duplicated'
  /** Out of order for a reader, or against real time. */
  | 'reordered'
  /** Two readers disagree, or two requests got the same sequence. */
  | 'diverged'
  /** Read, but never sent. */
  | 'phantom'
  /** Rejected, but visible. */
  | 'rejected-applied'
  /** Rejected or given up without a reason. */
  | 'refused'
  /** A session that ended too early. */
  | 'session-lost'
  /** A read that misses what was acknowledged before it began, although others have it. */
  | 'stale'
  /** No order of the operations explains the answers, or the search for one was abandoned. */
  | 'not-linearizable'
  | 'undecided'
  /** Consensus: two leaders in a term, a decreasing term, a changed vote, or logs or states that differ. */
  | 'two-leaders'
  | 'term-fell'
  | 'vote-changed'
  | 'log-differs'
  | 'committed-changed'
  | 'unsafe-commit'
  | 'two-changes'
  | 'not-durable'
  | 'state-differs'
  /** Entry times that decrease or run ahead. */
  | 'time-wrong'
  /** A barrier that does not cover everything committed. */
  | 'barrier-behind'
  /** An election without a reason. */
  | 'needless-election'
  /** The cluster does not recover after the faults. */
  | 'not-live'
  /** A chat page shows something else than the cluster has. */
  | 'wrong-page'
  /** A search or an index differs from the messages. */
  | 'wrong-search'
  /** A webhook or a subscriber did not get what the messages imply. */
  | 'wrong-delivery'
  /** A node stopped because of an internal contradiction, or refused an undamaged disk. */
  | 'contradiction';

export interface Violation {
  readonly kind: ViolationKind;
  readonly text: string;
}

export type History = readonly HistoryEvent[];

/** Keys of a request and of a message. Their parts never contain a newline. */
export const requestKey = (client: string, n: number): string => `${client}\n${n}`;
export const messageKey = (conversation: string, sequence: number): string => `${conversation}\n${sequence}`;

/** A send with its latest outcome. */
export interface Send {
  readonly client: string;
  readonly n: number;
  readonly to: string;
  readonly text: string;
  outcome: 'open' | 'acknowledged' | 'unknown' | 'rejected';
}

export function sendsOf(history: History): ReadonlyMap<string, Send> {
  const sends = new Map<string, Send>();
  for (const event of history) {
    switch (event.kind) {
      case 'invoke': {
        const { client, n, to, text } = event;
        const key = requestKey(client, n);
        if (!sends.has(key)) sends.set(key, { client, n, to, text, outcome: 'open' });
        break;
      }
      case 'ack':
        settle(sends, event, 'acknowledged');
        break;
      case 'unknown':
        settle(sends, event, 'unknown');
        break;
      case 'rejected':
        settle(sends, event, 'rejected');
        break;
      case 'read':
      case 'begin':
      case 'complete':
      case 'expired':
        break;
      default:
        unreachable(event);
    }
  }
  return sends;
}

function settle(
  sends: ReadonlyMap<string, Send>,
  event: { readonly client: string; readonly n: number },
  outcome: Send['outcome'],
): void {
  const send = sends.get(requestKey(event.client, event.n));
  // An acknowledgement is final: the unknown outcome of an earlier attempt does not change it.
  if (send !== undefined && send.outcome !== 'acknowledged') send.outcome = outcome;
}
