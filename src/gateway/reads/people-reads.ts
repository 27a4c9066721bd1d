/** What accounts show to each other. Call these after a read barrier; they throw `CodedError` UNKNOWN_USER or TOO_LONG. */
import { CodedError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { wordsOf } from '../../base/name-match.ts';
import { pictureStream } from '../../chat/accounts/profiles.ts';
import { isGlob, matchesGlob } from '../../chat/names/glob.ts';
import { foldName } from '../../chat/names/names.ts';
import { pictureType } from '../../chat/names/profile-fields.ts';
import type { Account, ListedAccount, NamedAccount } from '../../chat/vocabulary/types.ts';
import type { ChatView } from '../../chat/vocabulary/view.ts';
import type { ListRequest } from '../../protocol/request-kinds.ts';
import type { StateStore } from '../../store/state-store.ts';
import type { PresenceView } from './conversation-reads.ts';
import { listedPersonOf } from './entries.ts';
import type { NameList } from './name-lists.ts';

type PeopleRequest = Extract<ListRequest, { op: 'people' }>;

/** `pattern`: the beginning of a name, or a whole one with `*` and `?`. Ignores case. */
export function listUsers(
  view: Pick<ChatView, 'accountNames'>,
  presence: Pick<PresenceView, 'isOnline'>,
  { op, pattern = '' }: { readonly op: 'users' | 'search'; readonly pattern?: string },
): NameList<NamedAccount> {
  if (pattern.length > limits.searchPatternChars) throw new CodedError('TOO_LONG');
  const folded = foldName(pattern);
  const [prefix = ''] = folded.split(/[*?]/);
  return {
    items: view.accountNames(),
    prefix,
    ...(isGlob(folded) ? { matches: ({ name }) => matchesGlob(foldName(name), folded) } : {}),
    answer: (accounts) => ({
      op,
      users: accounts.map(({ id, name }) => ({ name, online: presence.isOnline(id) })),
    }),
  };
}

export class PeopleReads {
  readonly #view: ChatView;
  /** Saves folding all names for each typed letter. An account with a new display name is another object. */
  readonly #words = new WeakMap<ListedAccount, string>();

  constructor(view: ChatView) {
    this.#view = view;
  }

  list(request: PeopleRequest): NameList<ListedAccount> {
    const { match = '' } = request;
    if (match.length > limits.searchPatternChars) throw new CodedError('TOO_LONG');
    const wanted = wordsOf(match);
    return {
      items: this.#select(request),
      ...(match === '' ? {} : { matches: (account) => this.#wordsOf(account).includes(wanted) }),
      answer: (accounts) => ({
        op: 'people',
        people: accounts.map((account) => listedPersonOf(this.#view, account)),
      }),
    };
  }

  #select({ user, users, maxAccounts = Number.POSITIVE_INFINITY }: PeopleRequest): readonly ListedAccount[] {
    const view = this.#view;
    if (view.accountNames().length > maxAccounts) return [];
    if (user !== undefined) return [accountNamed(view, user)];
    if (users === undefined) return view.accountNames();
    const names = users.trim().split(/\s+/, limits.peoplePerLookup + 1);
    if (names.length > limits.peoplePerLookup)
      throw new CodedError('TOO_LONG', `users has more than ${limits.peoplePerLookup} names`);
    const folded = new Set(names.map(foldName));
    return [...folded].sort().flatMap((name) => view.accountByName(name) ?? []);
  }

  #wordsOf(account: ListedAccount): string {
    let words = this.#words.get(account);
    if (words === undefined) {
      words = wordsOf(`${account.name} ${account.displayName ?? ''}`);
      this.#words.set(account, words);
    }
    return words;
  }
}

/** Both are empty if the user has no picture. */
export async function readPicture(
  view: ChatView,
  store: Pick<StateStore, 'readStream'>,
  user: string,
): Promise<{ readonly type: string; readonly picture: string }> {
  const version = view.profiles.of(accountNamed(view, user).id).picture;
  const [found] = await store.readStream(pictureStream(version), { from: 1, to: 1, limit: 1 });
  const picture = new TextDecoder().decode(found?.record);
  return { type: pictureType(picture) ?? '', picture };
}

function accountNamed(view: ChatView, name: string): Account {
  const account = view.accountByName(name);
  if (account === undefined) throw new CodedError('UNKNOWN_USER');
  return account;
}
