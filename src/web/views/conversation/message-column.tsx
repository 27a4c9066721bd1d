/** Messages with their composer: of a conversation, or of one of its threads. */

import type { ComponentChildren, JSX } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import { addressOrId, type Conversation } from '../../model/conversations.ts';
import { isComposing } from '../../model/keys.ts';
import type { ThreadRoot } from '../../model/threads.ts';
import type { Row } from '../../model/timeline.ts';
import { buildRows } from '../../model/timeline.ts';
import { useAttachment } from '../composer/attachments.tsx';
import { Composer } from '../composer/composer.tsx';
import { openConversation, useSelect, useViewContext } from '../context.ts';
import { Feed } from '../messages/feed.tsx';
import { useAttention } from './use-attention.ts';

interface Props {
  /** For a thread: with the messages of the thread. */
  readonly conversation: Conversation;
  readonly thread: ThreadRoot;
  /** The header. */
  readonly children: ComponentChildren;
}

export function MessageColumn({ conversation, thread, children }: Props): JSX.Element {
  const context = useViewContext();
  const { app, texts } = context;
  const { id } = conversation;
  const address = addressOrId(conversation);
  const me = useSelect((state) => state.me);
  const isConnected = useSelect((state) => state.node !== null);
  const isLoading = useSelect((state) =>
    thread === null ? state.loading.older || state.loading.newer : state.thread?.state === 'loading',
  );
  const target = useSelect(({ scrollTarget }) =>
    scrollTarget?.conversation === id && scrollTarget.thread === thread ? scrollTarget.sequence : null,
  );
  // Only the list says where the unread messages begin.
  const isListLoaded = useSelect((state) => state.isListLoaded);
  const reopenings = useSelect((state) => state.reopenings);
  const pins = useSelect((state) => state.details.pins);
  const [newestRequests, setNewestRequests] = useState(0);
  const [isDropping, setDropping] = useState(false);
  const rows = useRows(conversation, me, thread);
  const reportEnd = useAttention(id, thread);
  const attachment = useAttachment(conversation, thread);
  const showNewest = (): void => setNewestRequests((count) => count + 1);
  const handleDrag = (event: DragEvent, isOver: boolean): void => {
    if (event.dataTransfer?.types.includes('Files') !== true) return;
    event.preventDefault();
    setDropping(isOver);
  };
  const handleKey = (event: KeyboardEvent): void => {
    if (event.key !== 'Escape' || event.defaultPrevented || isComposing(event)) return;
    if (thread === null) showNewest();
    else openConversation(app, address);
  };
  return (
    <section
      class={`column ${thread === null ? 'channel' : 'thread'}`}
      aria-label={thread === null ? texts.chat.conversation : texts.threads.one}
      onKeyDown={handleKey}
      onDragOver={(event) => handleDrag(event, true)}
      onDragLeave={(event) => handleDrag(event, false)}
      onDrop={(event) => {
        handleDrag(event, false);
        const files = [...(event.dataTransfer?.files ?? [])];
        if (files.length > 0) attachment.add(files, event.dataTransfer);
      }}
    >
      {children}
      <Feed
        key={`${address} ${isListLoaded} ${reopenings}`}
        context={context}
        conversation={conversation}
        thread={thread}
        rows={rows}
        pins={pins}
        me={me}
        isConnected={isConnected}
        isLoading={isLoading}
        target={target}
        newestRequests={newestRequests}
        onAtEnd={reportEnd}
      />
      <Composer conversation={conversation} thread={thread} attachment={attachment} onSent={showNewest} />
      <TypingLine conversation={thread === null ? id : ''} />
      {isDropping && <div class="drop-hint">{texts.chat.drop}</div>}
    </section>
  );
}

function useRows(conversation: Conversation, me: string, thread: ThreadRoot): readonly Row[] {
  const { formats } = useViewContext();
  const outbox = useSelect((state) => state.outbox);
  const { id, window, marker, name, lastSequence } = conversation;
  const change = useSelect((state) => (thread === null ? (state.ownership.changes[id] ?? null) : null));
  return useMemo(
    () => buildRows(conversation, outbox, me, (atMs) => formats.dayNumber(atMs), change, thread),
    [window, marker, name, lastSequence, outbox, me, formats, change, thread],
  );
}

function TypingLine({ conversation }: { readonly conversation: string }): JSX.Element {
  const { texts, nameOf } = useViewContext();
  const names = useSelect((state) => state.typing.get(conversation));
  return <p class="typing">{names !== undefined && texts.chat.typing(names.map(nameOf))}</p>;
}
