/** A message outside of its conversation. A click opens it there. */

import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { AmendedEntry, MessageEntry } from '../../../protocol/requests.ts';
import { applyAmendments } from '../../model/amendments.ts';
import { addressOfMessage, newConversation } from '../../model/conversations.ts';
import { excerptOf } from '../../model/excerpt.ts';
import { plainText } from '../../model/markdown.ts';
import { routeToMessage } from '../../model/route.ts';
import { navigate, useApp, useClose, useSelect, useViewContext } from '../context.ts';
import { authorOf, titleOf } from '../labels.ts';
import { AuthorAvatar, MessageBody, ThreadSummary } from './message-parts.tsx';
import { Hits } from './message-text.tsx';

/** Of a longer text, a search shows only the part around the first hit. */
const excerptChars = 400;

interface Props {
  readonly message: MessageEntry;
  /** For a result of a search, which also names its conversation. */
  readonly query?: string;
}

export function MessageCard({ message: loaded, query }: Props): JSX.Element {
  const message = useAmended(loaded);
  const context = useViewContext();
  const { app, texts, formats, todayMs } = context;
  const me = useSelect((state) => state.me);
  const conversation = useSelect((state) => state.conversations.get(message.conversation));
  const close = useClose();
  const { sentMs, text } = message;
  const title = titleOf(conversation ?? newConversation(addressOfMessage(message, me)), context);
  return (
    <div class="message card">
      <AuthorAvatar message={message} />
      <div class="body">
        <button
          type="button"
          class="plain byline card-link"
          onClick={() => close() && navigate(app, routeToMessage(message))}
        >
          <bdi class="author">{authorOf(message, context)}</bdi>
          {query !== undefined && (
            <bdi class="tag">{message.thread === undefined ? title : texts.threads.inside(title)}</bdi>
          )}
          <time>
            {formats.day(sentMs, todayMs)}, {formats.time(sentMs)}
          </time>
        </button>
        {query !== undefined && text.length > excerptChars ? (
          <p dir="auto">
            <Hits parts={excerptOf(plainText(text), query, excerptChars)} />
          </p>
        ) : (
          <MessageBody message={message} me={me} query={query ?? ''} />
        )}
        <ThreadSummary message={message} />
      </div>
    </div>
  );
}

/** The message after edits and deletions that arrive while it is shown. */
function useAmended(loaded: MessageEntry): MessageEntry {
  const { client } = useApp();
  const { conversation, sequence } = loaded;
  const [latest, setLatest] = useState<AmendedEntry | null>(null);
  useEffect(
    () =>
      client.onEvent((event) => {
        if (event.ev !== 'amended' || 'reactions' in event) return;
        if (event.conversation === conversation && event.sequence === sequence) setLatest(event);
      }),
    [client, conversation, sequence],
  );
  return applyAmendments([loaded], latest === null ? [] : [latest])[0] ?? loaded;
}
