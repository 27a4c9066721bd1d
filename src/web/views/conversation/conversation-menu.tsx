/** The user's preferences for a conversation, and its pinned messages. */

import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { foldText } from '../../../base/name-match.ts';
import type { MessageEntry } from '../../../protocol/requests.ts';
import { notifyLevelOf } from '../../model/attention.ts';
import type { Preferences } from '../../model/conversations.ts';
import { isPersonal, unreadCount } from '../../model/conversations.ts';
import { isHidden, sectionNames } from '../../model/sections.ts';
import { reportFailure, useClose, useSelect, useViewContext } from '../context.ts';
import { DialogFrame } from '../controls/dialog-frame.tsx';
import { IconButton } from '../controls/icons.tsx';
import { Menu, MenuItem } from '../controls/menu.tsx';
import type { PickerOption } from '../controls/picker.tsx';
import { Picker } from '../controls/picker.tsx';
import { MessageCard } from '../messages/message-card.tsx';

const levels = [
  ['all', 'bell'],
  ['default', 'thread'],
  ['mentions', 'at'],
  ['none', 'muted'],
] as const;

export function ConversationMenu({ id }: { readonly id: string }): JSX.Element | null {
  const context = useViewContext();
  const { app, texts } = context;
  const words = texts.organize;
  const conversation = useSelect((state) => state.conversations.get(id));
  if (conversation === undefined) return null;
  const { favourite } = conversation.preferences;
  const choose = (change: Partial<Preferences>) => (): void =>
    reportFailure(context, app.chat.organizer.choose(id, change));
  const hide = (): void => {
    app.chat.organizer.markRead([conversation]);
    choose({ hiddenAt: conversation.lastSequence + 1 })();
    if (app.store.state.openId === id) location.hash = '#/';
  };
  return (
    <Menu title={words.title}>
      <MenuItem
        icon="star"
        label={favourite ? words.removeFavourite : words.addFavourite}
        onChoose={choose({ favourite: !favourite })}
      />
      <MenuItem
        icon="folder"
        label={words.move}
        onChoose={() => app.showDialog({ kind: 'section', conversation: id })}
      />
      {isHidden(conversation) ? (
        <MenuItem icon="list" label={words.show} onChoose={choose({ hiddenAt: 0 })} />
      ) : (
        <MenuItem icon="hidden" label={words.hide} onChoose={hide} />
      )}
      {unreadCount(conversation) > 0 && (
        <MenuItem
          icon="check"
          label={texts.unread.markRead}
          onChoose={() => app.chat.organizer.markRead([conversation])}
        />
      )}
      <hr />
      <p class="hint">{texts.settings.notifications}</p>
      {levels
        .filter(([notify]) => notify !== 'default' || !isPersonal(conversation))
        .map(([notify, icon]) => (
          <MenuItem
            key={notify}
            icon={icon}
            label={words.levels[notify]}
            isChosen={notifyLevelOf(conversation) === notify}
            onChoose={choose({ notify })}
          />
        ))}
    </Menu>
  );
}

export function SectionDialog({ id }: { readonly id: string }): JSX.Element {
  const context = useViewContext();
  const words = context.texts.organize;
  const close = useClose();
  const conversations = useSelect((state) => state.conversations);
  const [text, setText] = useState('');
  const typed = text.trim();
  const option = (section: string, content: string): PickerOption => ({
    key: section,
    content,
    choose: () =>
      close() && reportFailure(context, context.app.chat.organizer.choose(id, { section, favourite: false })),
  });
  const names = sectionNames(conversations).filter((name) => foldText(name).includes(foldText(typed)));
  const options = names.map((name) => option(name, name));
  if (!names.includes(typed))
    options.push(option(typed, typed === '' ? words.noSection : words.newSection(typed)));
  return (
    <DialogFrame title={words.move}>
      <Picker label={words.section} text={text} options={options} onInput={setText} />
    </DialogFrame>
  );
}

export function PinsDialog(): JSX.Element {
  const context = useViewContext();
  const { app, texts } = context;
  const pins = useSelect((state) => state.details.pins);
  const unpin = ({ conversation, sequence }: MessageEntry): void =>
    reportFailure(context, app.client.request({ op: 'pin', conversation, sequence, remove: true }));
  return (
    <DialogFrame title={texts.chat.pins} size="large">
      <ul class="results">
        {pins.map((message) => (
          <li key={message.sequence}>
            <MessageCard message={message} />
            <IconButton icon="close" label={texts.message.unpin} onClick={() => unpin(message)} />
          </li>
        ))}
      </ul>
    </DialogFrame>
  );
}
