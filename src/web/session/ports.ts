/** The browser as the session code needs it. Tests replace it. */

import type { Clock } from '../../base/clock.ts';
import type { ErrorCode } from '../../base/errors.ts';
import type { Random } from '../../base/prng.ts';
import type { Dialer, Digest, FilePorts, Secrets } from '../../client/ports.ts';
import type { ServerAddress } from '../../client/server-pool.ts';
import type { RegistrationExtras, RequestOf, Session } from '../../client/types.ts';
import type { ThreadRoot } from '../model/threads.ts';

/** A string store. Failed writes (full disk, private window) are ignored: no entry is the only copy of anything. */
export interface KeyValueStore {
  get(name: string): string | null;
  set(name: string, value: string | null): void;
  /** Names with this prefix. */
  names(prefix: string): readonly string[];
}

export type LoginResult =
  /** The session belongs to this tab and ends with the browser's login. */
  | { readonly kind: 'logged-in'; readonly user: string; readonly session: Session }
  | { readonly kind: 'refused'; readonly code: ErrorCode; readonly text: string }
  /** Nobody is logged in to this browser. */
  | { readonly kind: 'logged-out' }
  /** The node that served the page does not answer. */
  | { readonly kind: 'unreachable' };

/** A company's account system, such as Keycloak or Google. */
export interface SignInProvider {
  readonly id: string;
  readonly name: string;
}

/**
 * The login of the browser, held in a cookie that scripts cannot read; pages derive sessions from it. Uses only the node that served the
 * page.
 */
export interface BrowserLogin {
  register(user: string, password: string, extras: RegistrationExtras): Promise<LoginResult>;
  logIn(user: string, password: string): Promise<LoginResult>;
  /** Derives a session for the user logged in to this browser. */
  resume(): Promise<LoginResult>;
  /** Logs out all tabs. `logged-out`: nobody was logged in. */
  logOut(): Promise<'ended' | 'logged-out' | 'unreachable'>;
  /** Null after a failure. */
  providers(): Promise<readonly SignInProvider[] | null>;
}

export interface SessionPorts {
  readonly nodes: readonly ServerAddress[];
  readonly clock: Clock;
  readonly random: Random;
  readonly dialer: Dialer;
  readonly secrets: Secrets;
  readonly digest: Digest;
  readonly files?: FilePorts;
  readonly browserLogin: BrowserLogin;
  /** Storage of this tab; survives reloads. */
  readonly tab: KeyValueStore;
  /** Storage of this browser. */
  readonly browser: KeyValueStore;
  /** Claims the session for this tab. False: another tab uses it, because a duplicated tab copies the storage. */
  readonly claim: (session: string) => Promise<boolean>;
  readonly notifications: Notifications;
  readonly push: PushService;
}

/** Desktop notifications. */
export interface Notifications {
  show(notice: Notice, playsSound: boolean): void;
  /** Closes the conversation's notification if it is about this thread. */
  close(conversation: string, thread: ThreadRoot): void;
}

export interface Notice {
  readonly title: string;
  readonly text: string;
  /** A notification replaces an earlier one with the same tag, from any tab or from Web Push. */
  readonly tag: string;
  /** URL fragment that a click opens. */
  readonly hash: string;
}

/** The browser's side of Web Push. */
export interface PushService {
  /** `key`: the cluster's public key. Null: the browser refuses. */
  subscribe(key: string): Promise<Pick<RequestOf<'subscribe-push'>, 'endpoint' | 'p256dh' | 'auth'> | null>;
  /** Returns the endpoint that has ended, if any. */
  unsubscribe(): Promise<string | null>;
}

/** What the user can see. */
export interface Attention {
  readonly isVisible: boolean;
  /** The newest message of the open conversation is visible. */
  readonly isAtEnd: boolean;
}
