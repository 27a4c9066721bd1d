/** Converts messages, accounts and events of the state to the protocol's entries. */

import type { StateChange } from '../../chat/vocabulary/change-types.ts';
import type { GroupEvent } from '../../chat/vocabulary/group-types.ts';
import type { AccountId, ListedAccount, Message, MessageBody } from '../../chat/vocabulary/types.ts';
import type { ChatView } from '../../chat/vocabulary/view.ts';
import type { MessageState } from '../../delivery/ports.ts';
import { nameOf } from '../../delivery/present-form.ts';
import { fileSentence } from '../../protocol/file-text.ts';
import type { ChangeNotice, GroupNotice } from '../../protocol/native.ts';
import type { MessageEntry, PersonEntry } from '../../protocol/requests.ts';

/** `state`: edits, reactions and deletion, which only the native protocol shows. */
export function entryOf(message: Message, from: string, to: string, state: MessageState = {}): MessageEntry {
  const { conversation, sequence, index, number, replyTo, body, sentMs } = message;
  const answered = replyTo === null ? {} : { replyTo };
  const content = contentOf(body, index);
  return { conversation, sequence, index, from, to, number, ...answered, ...content, sentMs, ...state };
}

function contentOf(
  body: MessageBody,
  index: number,
): Pick<MessageEntry, 'text' | 'file' | 'via' | 'manner' | 'buttons'> {
  switch (body.kind) {
    case 'text':
      if (body.manner !== undefined) return { text: body.text, manner: body.manner };
      if (body.via === undefined) return { text: body.text };
      return {
        text: body.text,
        via: body.via,
        ...(body.buttons && {
          buttons: body.buttons.map(({ action: _action, value: _value, ...shown }) => shown),
        }),
      };
    case 'file':
      return { text: fileSentence(body.file), file: { id: index, ...body.file } };
  }
}

export function noticeOf(event: GroupEvent): GroupNotice {
  const about = { conversation: event.group, group: event.name };
  switch (event.kind) {
    case 'group-created':
      return { ...about, kind: 'created' };
    case 'group-deleted':
      return { ...about, kind: 'deleted' };
    case 'group-renamed':
      return { ...about, kind: 'renamed', oldName: event.oldName };
    case 'owner-changed':
      return { ...about, kind: 'owner', user: event.ownerName };
    case 'member-joined':
      return { ...about, kind: 'joined', user: event.accountName };
    case 'member-entered':
      return { ...about, kind: 'entered', user: event.accountName };
    case 'member-exited':
      return { ...about, kind: 'exited', user: event.accountName };
    case 'member-left':
      return { ...about, kind: event.reason === 'removed' ? 'removed' : 'left', user: event.accountName };
  }
}

type PeopleView = Pick<ChatView, 'accountById' | 'profiles'>;

export function personOf(view: PeopleView, id: AccountId): PersonEntry {
  return listedPersonOf(view, view.accountById(id) ?? { id, name: nameOf(view, id), displayName: null });
}

export function listedPersonOf(view: PeopleView, { id, name, displayName }: ListedAccount): PersonEntry {
  const { statusText, statusEmoji, quietUntilMs, picture } = view.profiles.of(id);
  return {
    name,
    ...(displayName === null ? {} : { displayName }),
    ...(statusText === '' ? {} : { statusText }),
    ...(statusEmoji === '' ? {} : { statusEmoji }),
    ...(quietUntilMs === 0 ? {} : { quietUntilMs }),
    ...(picture === 0 ? {} : { picture }),
  };
}

export function changeNoticeOf(view: PeopleView, change: StateChange): ChangeNotice {
  if (change.what === 'person') {
    return change.freedName === undefined
      ? { what: 'person', person: personOf(view, change.account) }
      : { what: 'deleted-account', user: change.freedName };
  }
  if ('by' in change) return { ...change, by: nameOf(view, change.by) };
  const { account: _account, ...own } = change;
  return own;
}
