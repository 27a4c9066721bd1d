/** The list of conversations, and buttons for search, overviews, account and settings. */

import type { JSX } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import type { Dialog } from '../../model/app-state.ts';
import {
  countUnread,
  countUnreadReplies,
  isQuiet,
  notifyLevelOf,
  shownUnread,
} from '../../model/attention.ts';
import type { Conversation } from '../../model/conversations.ts';
import { addressOrId, isStored } from '../../model/conversations.ts';
import { personOf } from '../../model/directory.ts';
import type { Overview } from '../../model/route.ts';
import { addressFor, hashOf } from '../../model/route.ts';
import type { Section } from '../../model/sections.ts';
import { listSections, peoplePerStep, shownRows } from '../../model/sections.ts';
import { NotificationOffer } from '../account/notification-settings.tsx';
import { useSelect, useTexts, useViewContext } from '../context.ts';
import { Avatar, ConversationIcon, Glyph, StatusEmoji } from '../controls/avatar.tsx';
import type { IconName } from '../controls/icons.tsx';
import { Emblem, Icon, IconButton } from '../controls/icons.tsx';
import { PureComponent } from '../controls/pure-component.ts';
import { authorOf, bareTitleOf } from '../labels.ts';
import { FailedMessagesButton } from '../messages/failed-messages.tsx';
import { MessageLine } from '../messages/message-text.tsx';

export function Sidebar(): JSX.Element {
  const { app, texts } = useViewContext();
  const conversations = useSelect((state) => state.conversations);
  const openId = useSelect((state) => state.openId);
  const unreadReplies = useSelect(countUnreadReplies);
  const unread = useSelect(countUnread);
  const sections = useMemo(() => listSections(conversations, openId), [conversations, openId]);
  return (
    <nav class="sidebar" aria-label={texts.list.title}>
      <header class="sidebar-head">
        <Emblem />
        <span aria-hidden="true">Conclave</span>
        <IconButton
          icon="search"
          label={texts.list.search}
          onClick={() => app.showDialog({ kind: 'search' })}
        />
      </header>
      <button type="button" class="jump-button" onClick={() => app.showDialog({ kind: 'jump' })}>
        <span>{texts.list.jump}</span>
        <kbd>{texts.list.jumpKeys}</kbd>
      </button>
      <div class="conversations">
        <OverviewLink kind="unread" icon="inbox" count={unread} />
        <OverviewLink kind="threads" icon="thread" count={unreadReplies} />
        {sections.map((section) => (
          <ListSection key={section.key} section={section} openId={openId} />
        ))}
      </div>
      <FailedMessagesButton />
      <NotificationOffer />
      <SidebarFooter />
    </nav>
  );
}

function OverviewLink({
  kind,
  icon,
  count,
}: {
  readonly kind: Overview;
  readonly icon: IconName;
  readonly count: number;
}): JSX.Element {
  const texts = useTexts();
  const isOpen = useSelect((state) => state.overview === kind);
  return (
    <a
      class={`conversation${count > 0 ? ' is-unread' : ''}`}
      href={hashOf({ kind })}
      aria-current={isOpen ? 'page' : undefined}
    >
      <Glyph icon={icon} />
      <span class="line-text">{texts[kind].title}</span>
      <UnreadBadge count={count} isUrgent={kind === 'threads'} />
    </a>
  );
}

function ListSection({
  section,
  openId,
}: {
  readonly section: Section;
  readonly openId: string | null;
}): JSX.Element {
  const { app, texts } = useViewContext();
  const { key, kind, name, conversations } = section;
  const [latest, setLatest] = useState(peoplePerStep);
  const collapsed = useSelect((state) => state.settings.collapsed);
  const isCollapsed = collapsed.includes(key);
  const rows = shownRows(section, { openId, isCollapsed, latest });
  const title = kind === 'custom' ? name : texts.list[kind];
  const toggle = (): void =>
    app.settings.choose({
      collapsed: isCollapsed ? collapsed.filter((other) => other !== key) : [...collapsed, key],
    });
  const show = (dialog: Dialog) => () => app.showDialog(dialog);
  const action = (icon: IconName, label: string, run: () => void) =>
    !isCollapsed && (
      <button type="button" class="conversation list-action" onClick={run}>
        <Glyph icon={icon} />
        {label}
      </button>
    );
  return (
    <div>
      <div class="section-head">
        <h2>
          <button type="button" class="plain" aria-expanded={!isCollapsed} onClick={toggle}>
            <bdi>{title}</bdi>
            <Icon name="next" />
          </button>
        </h2>
        {kind === 'groups' && (
          <IconButton icon="plus" label={texts.list.newGroup} onClick={show({ kind: 'new-group' })} />
        )}
        {kind === 'people' && (
          <IconButton
            icon="plus"
            label={texts.list.newConversation}
            onClick={show({ kind: 'new-conversation' })}
          />
        )}
      </div>
      <ul aria-label={title}>
        {rows.map((each) => (
          <ConversationItem key={each.id} conversation={each} isOpen={each.id === openId} />
        ))}
      </ul>
      {rows.length < conversations.length &&
        action('more', texts.list.older, () => setLatest(latest + peoplePerStep))}
      {kind === 'groups' && action('search', texts.list.browse, show({ kind: 'jump', text: '#' }))}
      {kind === 'people' && action('invite', texts.invite.title, show({ kind: 'invite' }))}
    </div>
  );
}

interface ItemProps {
  readonly conversation: Conversation;
  readonly isOpen: boolean;
}

/** A message renders only the item of its own conversation. */
class ConversationItem extends PureComponent<ItemProps> {
  override render(): JSX.Element {
    return (
      <li>
        <ConversationLink {...this.props} />
      </li>
    );
  }
}

function ConversationLink({ conversation, isOpen }: ItemProps): JSX.Element {
  const context = useViewContext();
  const { app, texts } = context;
  const { id, name, kind, isMentioned, window } = conversation;
  const isOnline = useSelect((state) => state.online.has(name));
  const unread = shownUnread(conversation);
  const last = window.hasNewer ? undefined : window.messages.findLast(({ thread }) => thread === undefined);
  const showMenu = (event: MouseEvent): void => {
    if (!isStored(conversation)) return;
    event.preventDefault();
    app.showDialog({ kind: 'conversation-menu', conversation: id });
  };
  const mark = (icon: IconName, label: string) => (
    <span class="list-mark" role="img" aria-label={label} title={label}>
      <Icon name={icon} />
    </span>
  );
  return (
    <a
      class={`conversation${unread > 0 ? ' is-unread' : ''}`}
      href={addressFor(addressOrId(conversation))}
      aria-current={isOpen ? 'page' : undefined}
      onContextMenu={showMenu}
    >
      <ConversationIcon conversation={conversation} />
      <span class="line-text">
        <bdi>{bareTitleOf(conversation, context)}</bdi> <StatusEmoji name={name} />
        {isOnline && <span class="sr-only">, {texts.list.online}</span>}
        {last !== undefined && (
          <span class="preview">
            {(kind !== 'direct' || last.from !== name) && `${authorOf(last, context)}: `}
            <MessageLine message={last} />
          </span>
        )}
      </span>
      {!isOpen && app.settings.draft(name) !== '' && mark('edit', texts.list.draft)}
      {notifyLevelOf(conversation) === 'none' && mark('muted', texts.list.muted)}
      {isMentioned && mark('at', texts.list.mentioned)}
      <UnreadBadge count={unread} isUrgent={isMentioned || notifyLevelOf(conversation) === 'all'} />
    </a>
  );
}

export function UnreadBadge({
  count,
  isUrgent = true,
}: {
  readonly count: number;
  readonly isUrgent?: boolean;
}): JSX.Element | null {
  const texts = useTexts();
  if (count === 0) return null;
  return (
    <span class={isUrgent ? 'badge' : 'badge is-calm'}>
      <span aria-hidden="true">{count > 999 ? '999+' : count}</span>
      <span class="sr-only">, {texts.list.unread(count)}</span>
    </span>
  );
}

function SidebarFooter(): JSX.Element {
  const { app, texts, nameOf, people } = useViewContext();
  const me = useSelect((state) => state.me);
  const node = useSelect((state) => state.node);
  const leader = useSelect((state) => state.leader);
  const connected = useSelect(() => isQuiet(personOf(people, me), Date.now()))
    ? texts.people.quiet
    : texts.connection.connected;
  return (
    <footer class="sidebar-foot">
      <button type="button" class="me" onClick={() => app.showDialog({ kind: 'own-menu' })}>
        <Avatar name={me} showsPresence={node !== null} />
        <span class="line-text">
          <strong>{nameOf(me)}</strong> <StatusEmoji name={me} />
          <span class="link-state" title={node === null ? undefined : texts.connection.details(node, leader)}>
            {node === null ? texts.connection.none : connected}
          </span>
          <span class="sr-only">, {texts.list.account}</span>
        </span>
      </button>
      <IconButton
        icon="gear"
        label={texts.settings.title}
        onClick={() => app.showDialog({ kind: 'settings' })}
      />
    </footer>
  );
}
