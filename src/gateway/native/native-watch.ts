/**
 * Sends presence and typing events to a connection that asked for them. One that lags misses changes, and gets the complete presence
 * afterwards.
 */
import type { Clock, Timer } from '../../base/clock.ts';
import type { AccountId } from '../../chat/vocabulary/types.ts';
import { missedCheckMs } from '../../delivery/outbox.ts';
import type {
  PresenceNotice,
  PresenceScope,
  TypingNotice,
  Watcher,
  Watchers,
} from '../../delivery/watchers.ts';
import type { NativeEvent } from '../../protocol/native.ts';

export interface EventWriter {
  readonly lags: boolean;
  write(event: string): void;
}

export class NativeWatch implements Watcher {
  readonly #writer: EventWriter;
  readonly #watchers: Watchers;
  readonly #clock: Clock;
  #account: AccountId = 0;
  #end: (() => void) | null = null;
  /** Runs while changes were missed. */
  #missedCheck: Timer | null = null;
  #isCatchingUp = false;
  #scope: PresenceScope = 'everybody';

  constructor(
    writer: EventWriter,
    { watchers, clock }: { readonly watchers: Watchers; readonly clock: Clock },
  ) {
    this.#writer = writer;
    this.#watchers = watchers;
    this.#clock = clock;
  }

  get account(): AccountId {
    return this.#account;
  }

  get scope(): PresenceScope {
    return this.#scope;
  }

  /** Starts or restarts watching for an account; null stops. */
  set(account: AccountId | null, { contacts = false, direct = false } = {}): void {
    this.#end?.();
    this.#end = null;
    this.#missedCheck?.cancel();
    this.#missedCheck = null;
    if (account === null) return;
    this.#account = account;
    const limited = direct ? 'direct' : 'contacts';
    this.#scope = contacts ? limited : 'everybody';
    this.#end = this.#watchers.watch(this);
  }

  presence(notice: PresenceNotice, forms: Partial<Record<string, string>>): void {
    if (this.#missedCheck !== null) return;
    if (this.#writer.lags && !this.#isCatchingUp) {
      this.#catchUp();
      return;
    }
    const { users, complete } = notice;
    forms.native ??= encode({ ev: 'presence', users, ...(complete ? { complete } : {}) });
    this.#writer.write(forms.native);
  }

  /** The list is then written whole: one that fills the connection by itself would otherwise start again and again. */
  #catchUp(): void {
    if (this.#writer.lags) {
      this.#missedCheck = this.#clock.after(missedCheckMs, () => this.#catchUp());
      return;
    }
    this.#missedCheck = null;
    this.#isCatchingUp = true;
    this.#watchers.sendAll(this);
    this.#isCatchingUp = false;
  }

  typing({ conversation, user }: TypingNotice, forms: Partial<Record<string, string>>): void {
    if (this.#writer.lags) return;
    forms.native ??= encode({ ev: 'typing', conversation, user });
    this.#writer.write(forms.native);
  }
}

function encode(event: NativeEvent): string {
  return JSON.stringify(event);
}
