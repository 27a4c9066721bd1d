/** The main part of the page: the open conversation with its thread, or an overview. */

import type { JSX } from 'preact';
import { useEffect, useMemo, useRef } from 'preact/hooks';
import { selectOpen } from '../../model/app-state.ts';
import { addressOrId, type Conversation } from '../../model/conversations.ts';
import { emptyWindow } from '../../model/message-window.ts';
import { hashOf, routeIn } from '../../model/route.ts';
import type { OpenThread } from '../../model/threads.ts';
import { findFollowed } from '../../model/threads.ts';
import { errorText } from '../../texts/texts.ts';
import { openConversation, reportFailure, useApp, useSelect, useTexts, useViewContext } from '../context.ts';
import { IconButton } from '../controls/icons.tsx';
import { ThreadsPage, UnreadPage } from '../finding/overviews.tsx';
import { titleOf } from '../labels.ts';
import { LoadFailure } from '../messages/message-parts.tsx';
import { BackLink, ChatHeader } from './chat-header.tsx';
import { MessageColumn } from './message-column.tsx';

export function ChatPane(): JSX.Element {
  const texts = useTexts();
  const conversation = useSelect(selectOpen);
  const overview = useSelect((state) => state.overview);
  const isUnknownGroup = useSelect((state) => state.isUnknownGroup);
  if (overview !== null) return overview === 'unread' ? <UnreadPage /> : <ThreadsPage />;
  if (conversation !== null) return <OpenChat conversation={conversation} />;
  return (
    <main class="pane empty">
      {isUnknownGroup ? <p role="alert">{errorText(texts, 'UNKNOWN_GROUP')}</p> : <p>{texts.chat.none}</p>}
      {isUnknownGroup && <BackLink />}
    </main>
  );
}

function OpenChat({ conversation }: { readonly conversation: Conversation }): JSX.Element {
  const app = useApp();
  const thread = useSelect((state) => (state.thread?.conversation === conversation.id ? state.thread : null));
  const hasLoadFailed = useSelect((state) => state.hasLoadFailed);
  useCurrentUrl(conversation.id, addressOrId(conversation));
  return (
    <main class={`pane${thread === null ? '' : ' has-thread'}`}>
      <MessageColumn conversation={conversation} thread={null}>
        <ChatHeader conversation={conversation} />
        {hasLoadFailed && <LoadFailure onRetry={() => app.chat.reader.messages.retry()} />}
      </MessageColumn>
      {thread !== null && <ThreadColumn key={thread.root} conversation={conversation} thread={thread} />}
    </main>
  );
}

function ThreadColumn({
  conversation,
  thread,
}: {
  readonly conversation: Conversation;
  readonly thread: OpenThread;
}): JSX.Element {
  const context = useViewContext();
  const { app, texts } = context;
  const { root, marker, state } = thread;
  const hasExpired = root < conversation.firstSequence;
  const { messages } = hasExpired ? emptyWindow : thread;
  const isFollowed = useSelect(
    ({ followedThreads }) => findFollowed(followedThreads, conversation.id, root) !== null,
  );
  const window = useMemo(() => ({ messages, hasOlder: false, hasNewer: false }), [messages]);
  const toggleFollowing = (): void =>
    reportFailure(
      context,
      app.chat.threads.mark({ conversation: conversation.id, sequence: root }, { follow: !isFollowed }),
    );
  // What the others have read of the conversation says nothing about its threads.
  const others = conversation.others === null ? null : { ...conversation.others, read: 0 };
  return (
    <MessageColumn conversation={{ ...conversation, window, marker, others }} thread={root}>
      <header class="pane-head">
        <div class="pane-title">
          <h2>{texts.threads.one}</h2>
          <bdi class="hint">{titleOf(conversation, context)}</bdi>
        </div>
        {messages.length > 1 && (
          <button type="button" class="head-button" onClick={toggleFollowing}>
            {isFollowed ? texts.threads.unfollow : texts.threads.follow}
          </button>
        )}
        <IconButton
          icon="close"
          label={texts.threads.close}
          onClick={() => openConversation(app, addressOrId(conversation))}
        />
      </header>
      {hasExpired && <p class="hint load-failure">{texts.threads.expired}</p>}
      {state === 'failed' && !hasExpired && (
        <LoadFailure onRetry={() => void app.chat.threads.open(conversation, root)} />
      )}
    </MessageColumn>
  );
}

/** Updates the URL when the open group is renamed, or the other person's account is deleted. */
function useCurrentUrl(id: string, address: string): void {
  const known = useRef({ id, address });
  useEffect(() => {
    const isRenamed = known.current.id === id && known.current.address !== address;
    known.current = { id, address };
    const route = routeIn(location.hash);
    if (isRenamed && route.kind === 'conversation')
      history.replaceState(null, '', hashOf({ ...route, address }));
  }, [id, address]);
}
