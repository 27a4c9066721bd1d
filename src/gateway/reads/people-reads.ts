/** What accounts show to each other. Call these after a read barrier; they throw `CodedError` UNKNOWN_USER. */
import { CodedError } from '../../base/errors.ts';
import { pictureStream } from '../../chat/accounts/profiles.ts';
import { pictureType } from '../../chat/names/profile-fields.ts';
import type { Account } from '../../chat/vocabulary/types.ts';
import type { ChatView } from '../../chat/vocabulary/view.ts';
import type { ReadRequest } from '../../protocol/operations.ts';
import type { PersonEntry } from '../../protocol/requests.ts';
import type { StateStore } from '../../store/state-store.ts';
import { pageOf } from './conversation-reads.ts';
import { personOf } from './entries.ts';

export function readPeople(
  view: ChatView,
  request: Extract<ReadRequest, { op: 'people' }>,
): readonly PersonEntry[] {
  const accounts = request.user === undefined ? view.accountNames() : [accountNamed(view, request.user)];
  return pageOf(accounts, ({ name }) => name, request).map(({ id }) => personOf(view, id));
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
