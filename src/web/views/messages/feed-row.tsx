/** Renders one row of the message list. */

import type { JSX } from 'preact';
import type { MessageEntry } from '../../../protocol/requests.ts';
import type { Conversation } from '../../model/conversations.ts';
import { isWrittenBy } from '../../model/conversations.ts';
import { statusOfEntry, statusOfMessage } from '../../model/message-status.ts';
import { findMessage } from '../../model/message-window.ts';
import type { ThreadRoot } from '../../model/threads.ts';
import type { Row } from '../../model/timeline.ts';
import type { ViewContext } from '../context.ts';
import { ownerText } from '../labels.ts';
import { MessageRow, OutboxRow } from './message-row.tsx';
import { Welcome } from './welcome.tsx';

/** Properties that all rows share. */
export interface FeedContext {
  readonly context: ViewContext;
  readonly conversation: Conversation;
  readonly me: string;
  readonly thread: ThreadRoot;
  readonly pins: readonly MessageEntry[];
  readonly isConnected: boolean;
}

interface Props {
  readonly row: Row;
  readonly feed: FeedContext;
  /** No other message of the same user follows. */
  readonly endsRun: boolean;
  readonly isActive: boolean;
  readonly isHighlighted: boolean;
  readonly isAway: boolean;
  readonly onJump: (sequence: number) => void;
}

export function FeedRow({ row, feed, endsRun, ...shown }: Props): JSX.Element {
  const { context, conversation, me, thread, pins, isConnected } = feed;
  const { texts, formats } = context;
  const { key } = row;
  switch (row.kind) {
    case 'start':
      return <Welcome conversation={conversation} />;
    case 'replies':
      return (
        <div class="row-day" data-key={key}>
          <span>{texts.threads.replies(row.count)}</span>
        </div>
      );
    case 'day':
      return (
        <div class="row-day" data-key={key}>
          <span>{formats.day(row.atMs, context.todayMs)}</span>
        </div>
      );
    case 'unread':
      return (
        <div class="row-unread" data-key={key}>
          <span>{texts.chat.newMessages}</span>
        </div>
      );
    case 'owner':
      return (
        <div class="row-note" data-key={key}>
          {ownerText(row.change, me, context)}
        </div>
      );
    case 'message': {
      const { message, isContinued } = row;
      return (
        <MessageRow
          {...shown}
          rowKey={key}
          context={context}
          message={message}
          isContinued={isContinued}
          me={me}
          thread={thread}
          isPinned={pins.some(({ sequence }) => sequence === message.sequence)}
          status={
            isWrittenBy(message, me) && endsRun ? statusOfMessage(conversation, message.sequence) : null
          }
          quoted={message.replyTo === undefined ? null : findMessage(conversation.window, message.replyTo)}
        />
      );
    }
    case 'open':
      return (
        <OutboxRow
          rowKey={key}
          context={context}
          entry={row.entry}
          isContinued={row.isContinued}
          me={me}
          status={statusOfEntry(row.entry.state, isConnected)}
        />
      );
  }
}
