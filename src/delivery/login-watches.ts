import type { TokenId } from '../chat/vocabulary/token-types.ts';
import type { AccountId, ChatEvent, SessionId } from '../chat/vocabulary/types.ts';
import { type Lists, register } from './listener-lists.ts';
import type { DeliveryView } from './ports.ts';

interface CredentialWatch {
  readonly credential: number | undefined;
  readonly ended: () => void;
}

/** Tells connections that their session, token or password is no longer valid. Each `watch` returns its cancellation. */
export class LoginWatches {
  readonly #view: DeliveryView;
  readonly #bySession: Lists<SessionId, () => void> = new Map();
  readonly #byToken: Lists<TokenId, () => void> = new Map();
  readonly #byCredential: Lists<AccountId, CredentialWatch> = new Map();

  constructor(view: DeliveryView) {
    this.#view = view;
  }

  watchSession(session: SessionId, ended: () => void): () => void {
    return register(this.#bySession, session, ended);
  }

  /** For connections that use an access token without a session. */
  watchToken(token: TokenId, ended: () => void): () => void {
    return register(this.#byToken, token, ended);
  }

  /** For connections with neither: calls `ended` when the account's password changes. */
  watchCredential(account: AccountId, ended: () => void): () => void {
    const credential = this.#view.accountById(account)?.credential;
    return register(this.#byCredential, account, { credential, ended });
  }

  /** False if the event is of another kind. */
  handle(event: ChatEvent): boolean {
    if (event.kind === 'session-ended') this.#endSession(event.session);
    else if (event.kind === 'token-ended') this.#endToken(event.token);
    else if (event.kind === 'credential-changed') this.#endOlder(event.account);
    else return false;
    return true;
  }

  /** Events were skipped: compares all watches with the state. */
  reset(): void {
    for (const session of this.#bySession.keys())
      if (this.#view.session(session) === undefined) this.#endSession(session);
    for (const token of this.#byToken.keys())
      if (this.#view.token(token) === undefined) this.#endToken(token);
    for (const account of this.#byCredential.keys()) this.#endOlder(account);
  }

  #endSession(session: SessionId): void {
    for (const ended of this.#bySession.get(session) ?? []) ended();
  }

  #endToken(token: TokenId): void {
    for (const ended of this.#byToken.get(token) ?? []) ended();
  }

  /** Compares with the current credential: later entries may have been applied since the event. */
  #endOlder(account: AccountId): void {
    const current = this.#view.accountById(account)?.credential;
    for (const { credential, ended } of this.#byCredential.get(account) ?? []) {
      if (credential !== current) ended();
    }
  }
}
