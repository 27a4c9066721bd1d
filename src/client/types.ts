/** Types of the client's interface. */

import type { Clock } from '../base/clock.ts';
import type { Random } from '../base/prng.ts';
import type { NativeEvent } from '../protocol/native.ts';
import type { ClientRequest } from '../protocol/operations.ts';
import type { Reply, Success } from '../protocol/requests.ts';
import type { Dialer, FilePorts, Secrets } from './ports.ts';
import type { Seed } from './server-pool.ts';
import type { StatusListener } from './status.ts';

/** Identifies a session. Store it to resume the session after a restart. */
export interface Session {
  /** 32 hex digits. */
  readonly id: string;
  /** 64 hex digits. Never log it. */
  readonly secret: string;
}

export interface ClientOptions {
  readonly nodes: readonly Seed[];
  readonly clock: Clock;
  readonly random: Random;
  readonly dialer: Dialer;
  readonly secrets: Secrets;
  /** Required for file transfers. */
  readonly files?: FilePorts;
  /** An earlier session to resume, with its `cursor` as `after`. If the cluster no longer knows it, a new one starts: see `Client.session`. */
  readonly session?: Session;
  readonly after?: number | undefined;
  /** An access token (docs/bots.md), used instead of a login by every session of this client. */
  readonly token?: string;
  /** A change without an answer ends as unknown, or with the last rejection, after this time. Default: it is repeated forever. */
  readonly giveUpMs?: number;
  /** A read without an answer is rejected as `UNAVAILABLE` after this time. Default: `limits.operationMs`, and longer on a slow network. */
  readonly readGiveUpMs?: number;
  /** Sends a change only when the earlier ones are answered. Otherwise a change that has to be repeated can take effect after later ones. */
  readonly keepsOrder?: boolean;
  readonly onStatus?: StatusListener;
  /** Program and version: `client` of the hello (docs/protocol.md). */
  readonly name?: string;
}

/** Receipt, rejection or unknown. Requests never throw. */
export type Outcome<Op extends Success['op'] = Success['op']> =
  | { readonly kind: 'receipt'; readonly value: Extract<Success, { readonly op: Op }> }
  | Exclude<Reply, { readonly kind: 'receipt' }>;

/**
 * Lets a program repeat a change after its own restart: store the session, the request and its number.
 */
export interface RequestTrace {
  /** The number that the change received before the restart, in the same session. Repeat such changes before any other request. */
  readonly number?: number;
  /** Called once per session with the number of the change, before it is first sent. */
  readonly numbered?: (number: number) => void;
}

/** Requests whose success has the same `op`. */
type NamedRequest = Extract<ClientRequest, { readonly op: Success['op'] }>;
export type RequestOf<Op extends NamedRequest['op']> = Extract<NamedRequest, { readonly op: Op }>;

export type RegistrationExtras = Omit<RequestOf<'register'>, 'op' | 'user' | 'password'>;
export type ProfileChange = Omit<RequestOf<'set-profile'>, 'op'>;

export interface HistoryOptions {
  /** Number of messages, the newest ones. Default 100, at most 10,000. */
  readonly limit?: number;
  /** Only messages before this sequence. */
  readonly before?: number;
  /** The first messages after this sequence, instead of the newest. */
  readonly after?: number;
  /** The first messages sent at this time or later, in milliseconds since 1970-01-01 UTC. */
  readonly since?: number;
}

export type FindOptions = Omit<RequestOf<'find'>, 'op' | 'text'>;
export interface AmendmentsOptions {
  /** Default 100, at most 10,000. */
  readonly limit?: number;
  /** Only amendments after this revision. */
  readonly after?: number;
}

/** `receipt` has no effect: the event `delivered` reports every direct message. */
export type SendOptions = Pick<RequestOf<'send'>, 'replyTo' | 'thread' | 'manner' | 'receipt'>;

/**
 * Events besides messages. `amended` is delivered once, in order with the messages, also after a disconnection; the others only while
 * connected.
 */
export type ClientEvent = Extract<
  NativeEvent,
  {
    readonly ev:
      | 'group'
      | 'changed'
      | 'delivered'
      | 'read'
      | 'amended'
      | 'presence'
      | 'typing'
      | 'missed'
      | 'skipped';
  }
>;
export type EventListener = (event: ClientEvent) => void;
