/** Delivery to one logged-in connection: its outbox, its presence, and the end of its account or session. */

import type { TokenId } from '../../chat/vocabulary/token-types.ts';
import type { AccountId, SessionId } from '../../chat/vocabulary/types.ts';
import type { ConversationView } from '../../chat/vocabulary/view.ts';
import type { Acknowledger } from '../../delivery/acknowledger.ts';
import type { Start } from '../../delivery/catch-up.ts';
import type { Cursors } from '../../delivery/cursors.ts';
import type { Hub } from '../../delivery/hub.ts';
import type { OutboxPorts } from '../../delivery/outbox.ts';
import { type Hints, Outbox } from '../../delivery/outbox.ts';
import type { Sink } from '../../delivery/ports.ts';
import type { Presence } from '../../delivery/presence.ts';
import type { Watchers } from '../../delivery/watchers.ts';

/** Delivery on this node, shared by all connections. */
export interface Delivery extends OutboxPorts {
  readonly cursors: Cursors;
  readonly acknowledger: Acknowledger;
  readonly presence: Presence;
  readonly watchers: Watchers;
}

export interface SubscriptionOptions {
  readonly account: AccountId;
  readonly session: SessionId | null;
  /** The access token of a connection without a session. */
  readonly token?: TokenId;
  /** Log index of the last event that the reader has; null: start after what was delivered to the account. */
  readonly after: number | null;
  readonly sink: Sink;
  readonly hints?: Hints;
  /** The account, session or token has ended. Called at most once. */
  readonly ended: () => void;
}

export class Subscription {
  readonly account: AccountId;
  readonly outbox: Outbox;
  readonly #ends: readonly (() => void)[];
  #closed = false;

  constructor(delivery: Delivery, options: SubscriptionOptions) {
    const { account, sink, ended: onEnded } = options;
    this.account = account;
    const ended = (): void => {
      if (this.#closed) return;
      this.close();
      onEnded();
    };
    this.outbox = new Outbox(delivery, {
      account,
      sink,
      start: startOf(delivery, options),
      accountDeleted: ended,
      ...(options.hints === undefined ? {} : { hints: options.hints }),
    });
    this.#ends = [delivery.presence.connect(account), watch(delivery.hub, options, ended)];
  }

  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.outbox.close();
    for (const end of this.#ends) end();
  }
}

function watch(hub: Hub, { account, session, token }: SubscriptionOptions, ended: () => void): () => void {
  if (session !== null) return hub.logins.watchSession(session, ended);
  return token === undefined
    ? hub.logins.watchCredential(account, ended)
    : hub.logins.watchToken(token, ended);
}

/** A client that connects without a cursor within this time of its login gets the lobby from its login on, otherwise from now on. */
const loginMs = 10 * 60_000;

function startOf({ cursors, view }: Delivery, { account, after, session }: SubscriptionOptions): Start {
  if (after !== null) return { kind: 'after', index: after };
  // This node may have delivered more than the replicated cursor shows.
  const delivered = (conversation: ConversationView): number =>
    Math.max(conversation.delivered(account), cursors.delivered(account, conversation.id));
  const login = session === null ? undefined : view.session(session);
  const isNew = login !== undefined && view.clusterMs - login.boundMs < loginMs;
  return { kind: 'delivered', delivered, lobbyAfter: isNew ? login.boundIndex : null };
}
