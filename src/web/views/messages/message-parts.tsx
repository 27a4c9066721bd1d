/** Parts of a message that conversations, overviews and search results share. */

import type { JSX } from 'preact';
import { useMemo } from 'preact/hooks';
import type { MessageEntry } from '../../../protocol/requests.ts';
import { deletedAccountName } from '../../../protocol/requests.ts';
import { firstLinkIn } from '../../model/markdown.ts';
import { findFollowed } from '../../model/threads.ts';
import { isOwnLink, useApp, useSelect, useTexts, useViewContext } from '../context.ts';
import { Avatar, Faces, Glyph, StatusEmoji } from '../controls/avatar.tsx';
import { EmojiText } from '../controls/emoji-text.tsx';
import { FormMessages } from '../controls/form.tsx';
import { useLoaded } from '../controls/use-loaded.ts';
import { useRequest } from '../controls/use-request.ts';
import { authorOf } from '../labels.ts';
import { FileCard, scrollPauseMs } from './file-card.tsx';
import { openThread } from './message-actions.tsx';
import { MessageText } from './message-text.tsx';

interface Props {
  readonly message: MessageEntry;
}

export function AuthorAvatar({ message: { from, via } }: Props): JSX.Element {
  return via === undefined ? <Avatar name={from} /> : <Glyph icon="code" />;
}

export function Author({ message: { from, via } }: Props): JSX.Element {
  const { app, texts, nameOf } = useViewContext();
  if (via !== undefined)
    return (
      <>
        <bdi class="author">{via}</bdi>
        <span class="tag">{texts.message.webhookOf(nameOf(from))}</span>
      </>
    );
  if (from === deletedAccountName) return <span class="author">{nameOf(from)}</span>;
  return (
    <>
      <button
        type="button"
        class="plain author"
        title={`@${from}`}
        onClick={() => app.showDialog({ kind: 'person', name: from })}
      >
        <bdi>{nameOf(from)}</bdi>
      </button>
      <StatusEmoji name={from} />
    </>
  );
}

export function MessageBody({
  message,
  me,
  query = '',
}: Props & { readonly me: string; readonly query?: string }): JSX.Element {
  const context = useViewContext();
  const { deleted, file, manner } = message;
  if (deleted === true) return <p class="text deleted">{context.texts.message.deleted}</p>;
  if (file !== undefined) return <FileCard message={message} file={file} />;
  const text = <MessageText text={message.text} me={me} query={query} />;
  if (manner === undefined) return text;
  return (
    <div class={`manner-${manner}`}>
      {manner === 'action' && <bdi>* {authorOf(message, context)} </bdi>}
      {text}
    </div>
  );
}

/** A node fetches the page: the reader's browser never contacts it. */
export function LinkPreview({ text }: { readonly text: string }): JSX.Element | null {
  const { media } = useViewContext();
  const url = useMemo(() => firstLinkIn(text), [text]);
  const preview = useLoaded(url === null || isOwnLink(url) ? null : media.preview(url), scrollPauseMs);
  if (url === null || preview === null || preview.title === '') return null;
  return (
    <a class="link-preview" href={url} target="_blank" rel="noopener noreferrer nofollow">
      <span dir="auto">
        <span class="hint">{new URL(url).host}</span>
        <strong>{preview.title}</strong>
        <span>{preview.description}</span>
      </span>
      {preview.image !== null && <img src={preview.image} alt="" />}
    </a>
  );
}

export function BotButtons({ message: { conversation, sequence, buttons = [] } }: Props): JSX.Element {
  const app = useApp();
  const { isBusy, error, run } = useRequest();
  return (
    <div class="bot-buttons" aria-busy={isBusy}>
      {buttons.map(({ id, label, style }) => (
        <button
          type="button"
          key={id}
          class={style}
          onClick={() =>
            void run(() => app.client.request({ op: 'press-button', conversation, sequence, button: id }))
          }
        >
          <EmojiText text={label} />
        </button>
      ))}
      <FormMessages error={error} />
    </div>
  );
}

export function ThreadSummary({ message }: Props): JSX.Element | null {
  const { app, texts, formats, todayMs } = useViewContext();
  const { conversation, sequence, replies } = message;
  const unread = useSelect(
    ({ followedThreads }) => findFollowed(followedThreads, conversation, sequence)?.unread ?? 0,
  );
  if (replies === undefined) return null;
  return (
    <button type="button" class="thread-summary" onClick={() => openThread(app, message)}>
      <Faces names={replies.users} />
      <strong>{texts.threads.replies(replies.count)}</strong>
      {unread > 0 && <span class="badge">{texts.threads.unread(unread)}</span>}
      <span class="hint">{texts.threads.last(formats.brief(replies.lastMs, todayMs))}</span>
    </button>
  );
}

export function LoadFailure({ onRetry }: { readonly onRetry: () => void }): JSX.Element {
  const texts = useTexts();
  return (
    <p class="trouble load-failure" role="alert">
      {texts.chat.notLoaded}
      <button type="button" onClick={onRetry}>
        {texts.chat.retry}
      </button>
    </p>
  );
}
