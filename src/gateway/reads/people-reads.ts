/** What accounts show to each other. Call these after a read barrier; they throw `CodedError` UNKNOWN_USER or TOO_LONG. */
import { CodedError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { pictureStream } from '../../chat/accounts/profiles.ts';
import { isGlob, matchesGlob } from '../../chat/names/glob.ts';
import { foldName } from '../../chat/names/names.ts';
import { pictureType } from '../../chat/names/profile-fields.ts';
import type { Account, AccountId, NamedAccount } from '../../chat/vocabulary/types.ts';
import type { ChatView } from '../../chat/vocabulary/view.ts';
import type { StateStore } from '../../store/state-store.ts';
import type { PresenceView } from './conversation-reads.ts';
import { personOf } from './entries.ts';
import type { NameList } from './name-lists.ts';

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

export function listPeople(view: ChatView, user: string | undefined): NameList<NamedAccount> {
  const inPassing = { accountById: (id: AccountId) => view.peekAccount(id), profiles: view.profiles };
  return {
    items: user === undefined ? view.accountNames() : [accountNamed(view, user)],
    answer: (accounts) => ({ op: 'people', people: accounts.map(({ id }) => personOf(inPassing, id)) }),
  };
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
