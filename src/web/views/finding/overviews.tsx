/** Two pages across conversations: everything that is unread, and the threads that the user follows. Reading here marks nothing by itself. */

import type { ComponentChildren, JSX } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Outcome } from '../../../client/types.ts';
import type { MessageEntry } from '../../../protocol/requests.ts';
import { listUnread } from '../../model/attention.ts';
import type { Conversation } from '../../model/conversations.ts';
import { addressOrId, firstUnreadOf, unreadCount } from '../../model/conversations.ts';
import { isCharacter, shortcutKey } from '../../model/keys.ts';
import type { Overview, Route } from '../../model/route.ts';
import { hashOf } from '../../model/route.ts';
import type { FollowedThread } from '../../model/threads.ts';
import { hasKeyboard } from '../../platform/screen.ts';
import type { ViewContext } from '../context.ts';
import { navigate, reportFailure, useApp, useSelect, useTexts, useViewContext } from '../context.ts';
import { ConversationIcon, Glyph } from '../controls/avatar.tsx';
import type { IconName } from '../controls/icons.tsx';
import { moveFocus } from '../controls/menu.tsx';
import { useConnectionKey } from '../controls/use-loaded.ts';
import { BackLink } from '../conversation/chat-header.tsx';
import { bareTitleOf, titleOf } from '../labels.ts';
import { MessageCard } from '../messages/message-card.tsx';
import { LoadFailure } from '../messages/message-parts.tsx';

/** More appear as these are marked read. */
const maxUnreadShown = 20;
const messagesPerDigest = 30;

export function UnreadPage(): JSX.Element {
  const context = useViewContext();
  const { app, texts } = context;
  const conversations = listUnread(useSelect((state) => state.conversations));
  const threads = useSelect((state) => state.followedThreads).filter(({ unread }) => unread > 0);
  // New messages must not move what the user is reading.
  const order = useRef(new Set<string>()).current;
  const byId = new Map(conversations.map((each) => [each.id, each]));
  for (const id of byId.keys()) order.add(id);
  const shown = [...order].flatMap((id) => byId.get(id) ?? []);
  const markAll = (): void => {
    app.chat.organizer.markRead(conversations);
    for (const thread of threads) markThreadRead(context, thread);
  };
  const digests = [
    ...shown.slice(0, maxUnreadShown).map((each) => <ConversationDigest key={each.id} conversation={each} />),
    ...threads.slice(0, maxUnreadShown).map(threadDigest),
  ];
  return (
    <OverviewFrame kind="unread" icon="inbox" digests={digests}>
      {digests.length > 0 && (
        <button type="button" class="head-button" onClick={markAll}>
          {texts.unread.markAll}
        </button>
      )}
    </OverviewFrame>
  );
}

export function ThreadsPage(): JSX.Element {
  const texts = useTexts();
  const threads = useSelect((state) => state.followedThreads);
  const [unreadShown, setUnreadShown] = useState(maxUnreadShown);
  // Each unread thread loads and renders its replies.
  const firstHidden = threads.filter(({ unread }) => unread > 0)[unreadShown];
  const shown = firstHidden === undefined ? threads : threads.slice(0, threads.indexOf(firstHidden));
  const more = firstHidden !== undefined && (
    <button type="button" onClick={() => setUnreadShown(unreadShown + maxUnreadShown)}>
      {texts.search.more}
    </button>
  );
  return <OverviewFrame kind="threads" icon="thread" digests={shown.map(threadDigest)} footer={more} />;
}

interface FrameProps {
  readonly kind: Overview;
  readonly icon: IconName;
  readonly digests: readonly JSX.Element[];
  readonly footer?: ComponentChildren;
  /** Buttons of the header. */
  readonly children?: ComponentChildren;
}

function OverviewFrame({ kind, icon, digests, footer, children }: FrameProps): JSX.Element {
  const texts = useTexts();
  const list = useRef<HTMLDivElement>(null);
  const isEmpty = digests.length === 0;
  const isLoaded = useSelect((state) => state.isListLoaded && state.areThreadsLoaded);
  useLayoutEffect(() => {
    if (hasKeyboard()) list.current?.querySelector<HTMLElement>('.digest')?.focus();
  }, [isEmpty]);
  return (
    <main
      class="pane column"
      onKeyDown={(event) => moveFocus(event, '.digest', { ArrowUp: -1, k: -1, ArrowDown: 1, j: 1 })}
    >
      <header class="pane-head">
        <BackLink />
        <Glyph icon={icon} />
        <div class="pane-title">
          <h2>{texts[kind].title}</h2>
          {!isEmpty && <span class="hint for-keyboard">{texts.unread.keys}</span>}
        </div>
        {children}
      </header>
      <div class={isEmpty ? 'empty' : 'digests'} ref={list}>
        {isEmpty ? (
          <>
            <Glyph icon={kind === 'unread' && isLoaded ? 'check' : icon} />
            <p role="status">{isLoaded ? texts[kind].empty : texts.chat.loading}</p>
          </>
        ) : (
          digests
        )}
        {footer}
      </div>
    </main>
  );
}

interface DigestProps {
  readonly conversation: Conversation;
  readonly root?: MessageEntry;
  readonly unread: number;
  /** Answers the first unread messages. Asked again when their number changes. */
  readonly load: () => Promise<Outcome<'history' | 'thread'>>;
  readonly onRead: () => void;
}

function Digest({ conversation, root, unread, load, onRead }: DigestProps): JSX.Element {
  const context = useViewContext();
  const { app, texts } = context;
  const section = useRef<HTMLElement>(null);
  const [messages, setMessages] = useState<readonly MessageEntry[] | 'failed' | null>(null);
  const reload = async (): Promise<void> => {
    const outcome = await load();
    setMessages(
      outcome.kind === 'receipt'
        ? outcome.value.messages.filter(({ thread }) => thread === root?.sequence)
        : 'failed',
    );
  };
  useEffect(() => {
    if (unread > 0) void reload();
  }, [unread]);
  const connection = useConnectionKey();
  useEffect(() => {
    if (messages === 'failed') void reload();
  }, [connection]);
  const route: Route = { kind: 'conversation', address: addressOrId(conversation), thread: root?.sequence };
  const title =
    root === undefined
      ? bareTitleOf(conversation, context)
      : texts.threads.inside(titleOf(conversation, context));
  const markRead = (): void => {
    const next = section.current?.nextElementSibling ?? section.current?.previousElementSibling;
    if (next instanceof HTMLElement) next.focus();
    onRead();
  };
  const handleKey = (event: KeyboardEvent): void => {
    if (event.key === 'Enter' && event.target === section.current) navigate(app, route);
    else if (shortcutKey(event) === 'e' && isCharacter(event) && unread > 0) markRead();
    else return;
    event.preventDefault();
  };
  return (
    <article class="digest" ref={section} tabIndex={-1} aria-label={title} onKeyDown={handleKey}>
      <header>
        {root === undefined ? <ConversationIcon conversation={conversation} /> : <Glyph icon="thread" />}
        <h3 class="line-text">
          <a href={hashOf(route)}>{title}</a>
        </h3>
        {unread > 0 && (
          <button type="button" class="head-button" onClick={markRead}>
            {texts.unread.markRead}
          </button>
        )}
      </header>
      {root !== undefined && <MessageCard message={root} />}
      {messages === 'failed' ? (
        <LoadFailure onRetry={() => void reload()} />
      ) : (
        messages !== null && (
          <div class={root === undefined ? undefined : 'digest-replies'}>
            {messages.map((message) => (
              <MessageCard key={message.sequence} message={message} />
            ))}
            {unread > messages.length && (
              <a class="digest-more" href={hashOf(route)}>
                {texts.unread.more(unread - messages.length)}
              </a>
            )}
          </div>
        )
      )}
    </article>
  );
}

function ConversationDigest({ conversation }: { readonly conversation: Conversation }): JSX.Element {
  const app = useApp();
  const load = () =>
    app.client.history(addressOrId(conversation), {
      after: (firstUnreadOf(conversation) ?? 1) - 1,
      limit: messagesPerDigest,
    });
  return (
    <Digest
      conversation={conversation}
      unread={unreadCount(conversation)}
      load={load}
      onRead={() => app.chat.organizer.markRead([conversation])}
    />
  );
}

function threadDigest(thread: FollowedThread): JSX.Element {
  return <ThreadDigest key={`${thread.root.conversation} ${thread.root.sequence}`} thread={thread} />;
}

function ThreadDigest({ thread }: { readonly thread: FollowedThread }): JSX.Element | null {
  const context = useViewContext();
  const { root, read, unread } = thread;
  const conversation = useSelect((state) => state.conversations.get(root.conversation));
  if (conversation === undefined) return null;
  const load = () =>
    context.app.client.ask({
      op: 'thread',
      conversation: conversation.id,
      sequence: root.sequence,
      after: Math.max(read, root.sequence),
      limit: messagesPerDigest,
    });
  return (
    <Digest
      conversation={conversation}
      root={root}
      unread={unread}
      load={load}
      onRead={() => markThreadRead(context, thread)}
    />
  );
}

function markThreadRead(context: ViewContext, { root }: FollowedThread): void {
  reportFailure(context, context.app.chat.threads.mark(root, { read: root.replies?.last ?? root.sequence }));
}
