/**
 * The native protocol (docs/protocol.md): JSON in WebSocket text frames at `/ws`. One frame holds one object or an array of
 * objects, so that whatever is ready leaves in one frame. At most 64 KiB a frame.
 */

import type { ErrorCode } from '../base/errors.ts';
import type { GroupField, OwnChange } from '../chat/vocabulary/change-types.ts';
import type { ChangeRequest, ReadRequest } from './operations.ts';
import type { AmendedEntry, MessageEntry, PersonEntry, Success, UserEntry } from './requests.ts';

export const nativeVersion = 1;
/** Suffix of `Hello.client` that allows the event `skipped`. It is not a key, because earlier nodes refuse unknown keys. */
export const skipOption = ' +skip';

/** First frame of a connection. The client made session and secret itself (32 and 64 hex digits of a CSPRNG). */
export interface Hello {
  readonly op: 'hello';
  readonly v: number;
  readonly session: string;
  readonly secret: string;
  /** Log index of the last event seen: delivery goes on after it. Without it: after the account's delivered cursors. */
  readonly after?: number;
  /** Program and version, optionally followed by `skipOption`. */
  readonly client?: string;
}

/** A change. `n` is 1 for the first request of a session; `low` the lowest number still waited for. */
export type NumberedRequest = Exclude<ChangeRequest, { readonly op: 'announce-group' }> & {
  readonly n: number;
  readonly low: number;
};

/** A read. `q` only correlates the reply on this connection. */
export type QueryRequest = ReadRequest & { readonly q: number };

/** Every event up to this log index has reached the person (or program): moves the delivered cursors. */
export interface Acknowledge {
  readonly op: 'ack';
  readonly index: number;
}

/** This user has read the conversation up to that sequence. */
export interface MarkRead {
  readonly op: 'read';
  readonly conversation: string;
  readonly sequence: number;
}

export interface Ping {
  readonly op: 'ping';
}

/** Ends messages, amendments and `caught-up` on this connection. */
interface Unsubscribe {
  readonly op: 'unsubscribe';
}

export type NativeRequest =
  Hello | NumberedRequest | QueryRequest | Acknowledge | MarkRead | Ping | Unsubscribe;

export interface NodeAddress {
  readonly id: number;
  readonly host: string;
  readonly chatPort: number;
  readonly httpPort: number;
}

/** Answer to `hello`. `user` is set when the session exists and is logged in: it was resumed. */
export interface Welcome {
  readonly ev: 'welcome';
  readonly v: number;
  readonly node: number;
  readonly leader: number | null;
  readonly nodes: readonly NodeAddress[];
  readonly user: string | null;
  /** Highest request number that the session has used; 0 for a new one. */
  readonly highest: number;
  /** The node reads compact frames, and after the first one also sends them. */
  readonly compact?: true;
  /** The node knows that request. */
  readonly unsubscribe?: true;
}

type Outcome =
  | {
      readonly ok: true;
      readonly value: Success;
      /** Label of a read that asked for a stale answer. */
      readonly stale?: true;
    }
  | { readonly ok: false; readonly code: ErrorCode; readonly text: string; readonly retryAfterMs?: number }
  /** Unknown outcome: send the same number again. */
  | { readonly unknown: true; readonly text: string };

/** Which request an answer is for: a numbered change, or a query. */
export type Correlation = { readonly n: number } | { readonly q: number };

export type NativeReply = Correlation &
  Outcome & {
    /** The list of the value goes on in the next reply with this `q`: long lists are parted to fit frames. */
    readonly more?: true;
  };

/** What happened to a group, for those of its members who are online: told once, not kept. */
export type GroupNotice = { readonly conversation: string; readonly group: string } & (
  | { readonly kind: 'created' | 'deleted' }
  /** `entered`, `exited`: a member's presence in the group, where a dialect has one; membership stays. */
  | { readonly kind: 'joined' | 'left' | 'removed' | 'entered' | 'exited'; readonly user: string }
  | { readonly kind: 'renamed'; readonly oldName: string }
  | { readonly kind: 'owner'; readonly user: string }
);

/** A change beside messages and membership, for those who are online: told once, not kept. */
export type ChangeNotice =
  | { readonly what: 'person'; readonly person: PersonEntry }
  /** By now, a new account may have the name. */
  | { readonly what: 'deleted-account'; readonly user: string }
  | ({ readonly conversation: string; readonly by: string } & (
      | { readonly what: 'group'; readonly group: string; readonly field: GroupField }
      | { readonly what: 'pin'; readonly sequence: number; readonly pinned: boolean }
    ))
  | OwnChange;

export interface Pong {
  readonly ev: 'pong';
  /** The node is crowded and has little CPU time to spare. */
  readonly busy?: true;
}

export type NativeEvent =
  /** To every live session of everyone in the conversation, the sender's own included. */
  | ({ readonly ev: 'message' } & MessageEntry)
  /** The same for what has become of a message. Not told behind a login, whose history is of that moment. */
  | ({ readonly ev: 'amended' } & AmendedEntry)
  /** All events up to `index` that concern this user have been sent: a moving floor for the client's cursor. */
  | { readonly ev: 'caught-up'; readonly index: number }
  | { readonly ev: 'leader'; readonly leader: number | null }
  /** Only before hello, on request: this node has not heard that one for seconds. */
  | { readonly ev: 'silent'; readonly node: number }
  /** About how many connections a crowded node has; 0 when it is not crowded any more. */
  | { readonly ev: 'load'; readonly connections: number }
  /** The members of the cluster, or where they are, have changed: all of them. */
  | { readonly ev: 'nodes'; readonly nodes: readonly NodeAddress[] }
  /** The other side of a direct conversation has got, or read, its messages up to `sequence`. */
  | {
      readonly ev: 'delivered' | 'read';
      readonly conversation: string;
      readonly sequence: number;
      readonly by: string;
    }
  | ({ readonly ev: 'group' } & GroupNotice)
  | ({ readonly ev: 'changed' } & ChangeNotice)
  /** To who watches. `complete`: all who are online, or the first part of them. */
  | { readonly ev: 'presence'; readonly users: readonly UserEntry[]; readonly complete?: boolean }
  /** To who watches; good for five seconds. */
  | { readonly ev: 'typing'; readonly conversation: string; readonly user: string }
  /** Events that are sent only once may have been skipped. */
  | { readonly ev: 'missed' }
  /** Of what the client has missed in this conversation, it gets only the newest message. */
  | { readonly ev: 'skipped'; readonly conversation: string }
  | Pong
  /** The node closes this connection next. */
  | {
      readonly ev: 'closing';
      readonly code: ErrorCode | 'GOING_AWAY' | 'SESSION_ENDED';
      readonly text: string;
    };

export type NativeFrame = Welcome | NativeReply | NativeEvent;
