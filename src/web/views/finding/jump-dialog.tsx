/** Finds and opens conversations, people and groups. Starts with what the page knows, then adds results from the cluster. */

import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { isGroupAddress } from '../../../base/addresses.ts';
import type { Conversation } from '../../model/conversations.ts';
import { addressOrId, newConversation } from '../../model/conversations.ts';
import type { JumpTarget } from '../../model/jump-targets.ts';
import { findTargets } from '../../model/jump-targets.ts';
import { openConversation, useClose, useSelect, useViewContext } from '../context.ts';
import { ConversationIcon, Glyph } from '../controls/avatar.tsx';
import { DialogFrame } from '../controls/dialog-frame.tsx';
import type { PickerOption } from '../controls/picker.tsx';
import { Picker } from '../controls/picker.tsx';
import { bareTitleOf } from '../labels.ts';
import { PersonLine } from '../people/people-picker.tsx';
import { usePeopleSearch } from '../people/use-people-search.ts';
import { UnreadBadge } from './sidebar.tsx';

export function JumpDialog({ text: first }: { readonly text: string }): JSX.Element {
  const context = useViewContext();
  const { app, texts, people } = context;
  const close = useClose();
  const [typed, setTyped] = useState(first);
  const text = typed.trim();
  const conversations = useSelect((state) => state.conversations);
  const groups = useSelect((state) => state.groups);
  const me = useSelect((state) => state.me);
  useEffect(() => void app.chat.groups.listAll(), []);
  const emptyText = usePeopleSearch(text);
  const byAddress = new Map([...conversations.values()].map((each) => [addressOrId(each), each]));
  const conversationAt = (address: string): Conversation =>
    byAddress.get(address) ?? newConversation(address);
  const toOption = (target: JumpTarget): PickerOption => {
    switch (target.kind) {
      case 'open':
        return {
          key: target.address,
          content: (
            <>
              {isGroupAddress(target.address) ? (
                <>
                  <ConversationIcon conversation={conversationAt(target.address)} />
                  <bdi class="line-text">{target.title}</bdi>
                </>
              ) : (
                <PersonLine name={conversationAt(target.address).name} />
              )}
              <UnreadBadge count={target.unread} />
            </>
          ),
          choose: () => close() && openConversation(app, target.address),
        };
      case 'join':
        return {
          key: `join ${target.name}`,
          content: (
            <>
              <Glyph icon={target.closed ? 'lock' : 'hash'} />
              <span class="line-text">
                {target.name} <bdi class="hint">{target.topic}</bdi>
              </span>
              <span class="tag">{target.closed ? texts.jump.closed : texts.jump.join}</span>
            </>
          ),
          choose: () => app.showDialog({ kind: 'join-group', group: target.name, closed: target.closed }),
        };
      case 'create':
        return {
          key: 'create group',
          content: (
            <>
              <Glyph icon="plus" />
              {texts.jump.create(target.name)}
            </>
          ),
          choose: () => app.showDialog({ kind: 'new-group', group: target.name }),
        };
    }
  };
  const targets = findTargets({
    text,
    me,
    conversations,
    people,
    groups: [...groups.values()],
    titleOf: (address) => bareTitleOf(conversationAt(address), context),
  });
  return (
    <DialogFrame title={texts.jump.title}>
      <Picker
        label={texts.jump.hint}
        text={typed}
        options={targets.map(toOption)}
        emptyText={emptyText}
        autofocus={first === ''}
        onInput={setTyped}
      />
    </DialogFrame>
  );
}
