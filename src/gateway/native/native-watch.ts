/**
 * Sends presence and typing events to a connection that asked for them. One that lags misses changes, and gets the complete presence
 * afterwards.
 */
import type { AccountId } from '../../chat/vocabulary/types.ts';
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
  #account: AccountId = 0;
  #end: (() => void) | null = null;
  #missed = false;
  #scope: PresenceScope = 'everybody';

  constructor(writer: EventWriter, watchers: Watchers) {
    this.#writer = writer;
    this.#watchers = watchers;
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
    if (account === null) return;
    this.#account = account;
    const limited = direct ? 'direct' : 'contacts';
    this.#scope = contacts ? limited : 'everybody';
    this.#end = this.#watchers.watch(this);
  }

  presence(notice: PresenceNotice, forms: Partial<Record<string, string>>): void {
    if (this.#writer.lags) {
      this.#missed = true;
    } else if (this.#missed && !notice.complete) {
      this.#missed = false;
      this.#watchers.sendAll(this);
    } else {
      const { users, complete } = notice;
      forms.native ??= encode({ ev: 'presence', users, ...(complete ? { complete } : {}) });
      this.#writer.write(forms.native);
    }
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
