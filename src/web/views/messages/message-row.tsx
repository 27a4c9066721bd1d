/** Rows for messages, and for unconfirmed ones in the outbox. */

import type { JSX } from 'preact';
import type { MessageEntry } from '../../../protocol/requests.ts';
import { isWrittenBy } from '../../model/conversations.ts';
import type { MessageStatus } from '../../model/message-status.ts';
import { mentionsUser } from '../../model/message-text.ts';
import type { OutboxEntry } from '../../model/outbox.ts';
import type { ThreadRoot } from '../../model/threads.ts';
import { quotedBy } from '../../model/timeline.ts';
import { errorText } from '../../texts/texts.ts';
import type { ViewContext } from '../context.ts';
import { Avatar } from '../controls/avatar.tsx';
import { Icon, IconButton } from '../controls/icons.tsx';
import { PureComponent } from '../controls/pure-component.ts';
import { authorOf, shownText } from '../labels.ts';
import { FileLine } from './file-card.tsx';
import { MessageToolbar } from './message-actions.tsx';
import {
  Author,
  AuthorAvatar,
  BotButtons,
  LinkPreview,
  MessageBody,
  ThreadSummary,
} from './message-parts.tsx';
import { MessageStatusIcon } from './message-status-icon.tsx';
import { MessageLine, MessageText } from './message-text.tsx';
import { Reactions } from './reactions.tsx';

export interface MessageRowProps {
  readonly context: ViewContext;
  readonly rowKey: string;
  readonly message: MessageEntry;
  readonly isContinued: boolean;
  readonly me: string;
  readonly thread: ThreadRoot;
  readonly isPinned: boolean;
  /** Null for messages of other users. */
  readonly status: MessageStatus | null;
  /** The message that this one replies to, if loaded. */
  readonly quoted: MessageEntry | null;
  /** The pointer or the focus is on the message. */
  readonly isActive: boolean;
  readonly isHighlighted: boolean;
  /** It is out of view, and only there to keep playing. */
  readonly isAway: boolean;
  readonly onJump: (sequence: number) => void;
}

export class MessageRow extends PureComponent<MessageRowProps> {
  override render(): JSX.Element {
    const { context, rowKey, message, isContinued, me, isHighlighted, isPinned, thread } = this.props;
    const { formats, texts } = context;
    const { sequence, sentMs, text } = message;
    const isMention = !isWrittenBy(message, me) && mentionsUser(text, me);
    const classes = [
      'message',
      isContinued && 'is-continued',
      isHighlighted && 'is-highlighted',
      isMention && 'is-mention',
      this.props.isAway && 'is-away',
    ];
    return (
      <article
        class={classes.filter(Boolean).join(' ')}
        data-key={rowKey}
        data-sequence={sequence}
        tabIndex={-1}
        aria-posinset={sequence}
        aria-setsize={-1}
        aria-label={`${authorOf(message, context)}, ${formats.time(sentMs)}: ${shownText(message, texts)}`}
      >
        {isContinued ? (
          <time class="side-time" aria-hidden="true">
            {this.props.isActive && formats.shortTime(sentMs)}
          </time>
        ) : (
          <AuthorAvatar message={message} />
        )}
        <div class="body">
          {!isContinued && (
            <div class="byline">
              <Author message={message} />
              <time title={formats.dateTime(sentMs)}>{formats.time(sentMs)}</time>
            </div>
          )}
          {isPinned && (
            <p class="pinned">
              <Icon name="pin" />
              {texts.message.pinned}
            </p>
          )}
          {this.#quote()}
          <div class={message.editedMs === undefined ? undefined : 'is-edited'}>
            <MessageBody message={message} me={me} />
            {message.editedMs !== undefined && (
              <span class="edited" title={formats.dateTime(message.editedMs)}>
                {texts.message.edited}
              </span>
            )}
          </div>
          {message.via === undefined && text.includes('http') && <LinkPreview text={text} />}
          {message.buttons !== undefined && <BotButtons message={message} />}
          {message.reactions !== undefined && <Reactions message={message} me={me} />}
          {thread === null && message.replies !== undefined && <ThreadSummary message={message} />}
        </div>
        {this.props.status !== null && <MessageStatusIcon status={this.props.status} />}
        {this.props.isActive && <MessageToolbar message={message} thread={thread} />}
      </article>
    );
  }

  #quote(): JSX.Element | null {
    const { message, quoted, context, onJump } = this.props;
    const replyTo = quotedBy(message);
    if (replyTo === null) return null;
    const { texts } = context;
    return (
      <button type="button" class="quote" onClick={() => onJump(replyTo)}>
        <span class="sr-only">{texts.message.inReply} </span>
        {quoted === null ? (
          <span>{texts.message.earlier}</span>
        ) : (
          <>
            <bdi class="author">{authorOf(quoted, context)}</bdi> <MessageLine message={quoted} />
          </>
        )}
      </button>
    );
  }
}

export interface OutboxRowProps {
  readonly context: ViewContext;
  readonly rowKey: string;
  readonly entry: OutboxEntry;
  readonly isContinued: boolean;
  readonly me: string;
  readonly status: MessageStatus;
}

export class OutboxRow extends PureComponent<OutboxRowProps> {
  override render(): JSX.Element {
    const { context, rowKey, entry, isContinued, me, status } = this.props;
    const { formats, nameOf } = context;
    const { body, madeMs } = entry;
    return (
      <article
        class={`message is-unconfirmed${isContinued ? ' is-continued' : ''}`}
        data-key={rowKey}
        data-outbox={entry.key}
        tabIndex={-1}
        aria-setsize={-1}
        aria-label={`${nameOf(me)}, ${formats.time(madeMs)}: ${body.kind === 'text' ? body.text : body.name}`}
      >
        {isContinued ? <span /> : <Avatar name={me} />}
        <div class="body">
          {!isContinued && (
            <div class="byline">
              <bdi class="author">{nameOf(me)}</bdi>
              <time>{formats.time(madeMs)}</time>
            </div>
          )}

          {body.kind === 'text' ? <MessageText text={body.text} me={me} /> : this.#upload()}

          {this.#errorActions()}
        </div>
        <MessageStatusIcon status={status} />
      </article>
    );
  }

  #upload(): JSX.Element | null {
    const { entry, context } = this.props;
    const { texts, formats } = context;
    const { body } = entry;
    if (body.kind !== 'file') return null;
    return (
      <div class="file">
        <FileLine name={body.name} size={`${formats.bytes(body.done)} / ${formats.bytes(body.bytes)}`}>
          {body.done < body.bytes && (
            <IconButton
              icon="close"
              label={texts.file.cancel(body.name)}
              onClick={() => context.app.chat.sender.discard(entry.key)}
            />
          )}
        </FileLine>
        <progress
          max={Math.max(1, body.bytes)}
          value={body.done}
          aria-label={texts.file.progress(body.name)}
        />
      </div>
    );
  }

  #errorActions(): JSX.Element | null {
    const { entry, context } = this.props;
    const { app, texts } = context;
    const { state, key } = entry;
    if (state.kind !== 'refused' && state.kind !== 'unknown') return null;
    const why = state.kind === 'unknown' ? texts.status.unknown : errorText(texts, state.code, state.text);
    const isUnreadable = state.kind === 'refused' && state.code === 'UNKNOWN_FILE';
    return (
      <div class="trouble">
        <span>{isUnreadable ? texts.file.unreadable : why}</span>
        <button type="button" onClick={() => app.chat.sender.resend(key)}>
          {texts.status.again}
        </button>
        <button type="button" onClick={() => app.chat.sender.discard(key)}>
          {texts.status.discard}
        </button>
      </div>
    );
  }
}
