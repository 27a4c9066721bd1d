/** The line above a conversation: what it is about, who is in it, what is pinned. */

import type { ComponentChildren, JSX } from 'preact';
import type { Dialog } from '../../model/app-state.ts';
import { countUnread } from '../../model/attention.ts';
import type { Conversation } from '../../model/conversations.ts';
import { isStored } from '../../model/conversations.ts';
import { personOf } from '../../model/directory.ts';
import { useSelect, useTexts, useViewContext } from '../context.ts';
import { ConversationIcon, Faces } from '../controls/avatar.tsx';
import { EmojiText } from '../controls/emoji-text.tsx';
import { Icon, IconButton } from '../controls/icons.tsx';
import { bareTitleOf, statusOf } from '../labels.ts';

export function ChatHeader({ conversation }: { readonly conversation: Conversation }): JSX.Element {
  const context = useViewContext();
  const { app, texts, people } = context;
  const { id, name, kind } = conversation;
  const online = useSelect((state) => state.online);
  const topic = useSelect((state) => state.groups.get(id)?.topic);
  const { members, memberCount, pins } = useSelect((state) => state.details);
  const isLargeTeam = useSelect((state) => state.isLargeTeam);
  const absence = isLargeTeam ? '' : texts.list.offline;
  const presence = online.has(name) ? texts.list.online : absence;
  const subtitle = {
    group: topic ?? '',
    lobby: texts.list.everyone,
    direct: statusOf(personOf(people, name)) || presence,
  }[kind];
  const show = (dialog: Dialog) => () => app.showDialog(dialog);
  return (
    <header class="pane-head">
      <BackLink />
      <ConversationIcon conversation={conversation} />
      <div class="pane-title">
        <h2>
          <bdi>{bareTitleOf(conversation, context)}</bdi>
        </h2>
        <span class="hint" dir="auto" title={subtitle}>
          <EmojiText text={subtitle} />
        </span>
      </div>
      {pins.length > 0 && (
        <HeadButton label={texts.chat.pins} count={pins.length} onClick={show({ kind: 'pins' })}>
          <Icon name="pin" />
        </HeadButton>
      )}
      {kind === 'group' && (
        <HeadButton
          label={texts.chat.details}
          count={memberCount}
          onClick={show({ kind: 'group', tab: 'members' })}
        >
          <Faces names={members.map((member) => member.name)} />
        </HeadButton>
      )}
      {kind === 'lobby' && !isLargeTeam && (
        <HeadButton label={texts.chat.here} count={online.size} onClick={show({ kind: 'new-conversation' })}>
          <Faces names={[...online]} />
        </HeadButton>
      )}
      {isStored(conversation) && (
        <IconButton
          icon="more"
          label={texts.organize.title}
          onClick={show({ kind: 'conversation-menu', conversation: id })}
        />
      )}
    </header>
  );
}

interface ButtonProps {
  readonly label: string;
  readonly count: number;
  readonly onClick: () => void;
  readonly children: ComponentChildren;
}

function HeadButton({ label, count, onClick, children }: ButtonProps): JSX.Element {
  return (
    <button type="button" class="head-button" title={label} onClick={onClick}>
      {children}
      <span class="sr-only">{label}: </span>
      {count > 0 && count}
    </button>
  );
}

/** Shown where the list is not beside the conversation. */
export function BackLink(): JSX.Element {
  const texts = useTexts();
  const hasUnread = useSelect((state) => countUnread(state) > 0);
  return (
    <a class={`icon-button back${hasUnread ? ' has-unread' : ''}`} href="#/" title={texts.chat.back}>
      <span class="sr-only">{texts.chat.back}</span>
      <Icon name="back" />
    </a>
  );
}
