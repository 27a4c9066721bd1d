import type { AccountId, NamedAccount } from '../../chat/vocabulary/types.ts';
import { packTexts } from '../../protocol/irc/message.ts';

interface Part {
  readonly accounts: Set<AccountId>;
  /** By form and size of a line. */
  readonly texts: Map<string, readonly string[]>;
}

interface People {
  /** Undefined while this node knows only of the account's presence. */
  find(account: AccountId): NamedAccount | undefined;
  mask(account: NamedAccount): string;
}

export const partAccounts = 256;
/** The maximum size of a line is rounded down to a multiple of this, so that clients with different nicks share their texts. */
const sizeStepBytes = 64;

/** The names of everybody who is online, which each login gets. They are kept in parts, so that a change renews only one. */
export class LobbyNames {
  readonly #people: People;
  readonly #parts: Part[] = [];
  readonly #partOf = new Map<AccountId, Part>();

  constructor(people: People) {
    this.#people = people;
  }

  /** Adds the account, or notes that its mask has changed. */
  update(account: AccountId): void {
    const part = this.#partOf.get(account) ?? this.#partWithRoom();
    this.#partOf.set(account, part);
    part.accounts.add(account);
    part.texts.clear();
  }

  remove(account: AccountId): void {
    const part = this.#partOf.get(account);
    this.#partOf.delete(account);
    part?.accounts.delete(account);
    part?.texts.clear();
  }

  /** One text for each line. */
  texts(form: 'nick' | 'mask', maxBytes: number): readonly string[] {
    const bytes = maxBytes - (maxBytes % sizeStepBytes);
    const key = `${form} ${bytes}`;
    return this.#parts.flatMap(({ accounts, texts }) => {
      const known = texts.get(key);
      if (known !== undefined) return known;
      const people = [...accounts].map((id) => this.#people.find(id)).filter((found) => found !== undefined);
      const names = people.map((account) => (form === 'mask' ? this.#people.mask(account) : account.name));
      const packed = packTexts(names, bytes);
      if (people.length === accounts.size) texts.set(key, packed);
      return packed;
    });
  }

  #partWithRoom(): Part {
    const found = this.#parts.find(({ accounts }) => accounts.size < partAccounts);
    if (found !== undefined) return found;
    const part: Part = { accounts: new Set(), texts: new Map() };
    this.#parts.push(part);
    return part;
  }
}
