/** Reactions to a message. A click adds or removes the user's own. */

import type { JSX } from 'preact';
import type { MessageEntry } from '../../../protocol/requests.ts';
import { hasReacted } from '../../model/amendments.ts';
import { useViewContext } from '../context.ts';
import { EmojiText } from '../controls/emoji-text.tsx';
import { toggleReaction } from './message-actions.tsx';

export function Reactions({
  message,
  me,
}: {
  readonly message: MessageEntry;
  readonly me: string;
}): JSX.Element | null {
  const context = useViewContext();
  const { texts, nameOf } = context;
  const { reactions = [] } = message;
  if (reactions.length === 0) return null;
  return (
    <div class="reactions">
      {reactions.map((entry) => {
        const { reaction, users } = entry;
        const isMine = hasReacted(entry, me);
        const label = texts.message.reacted(reaction, users.map(nameOf).join(', '));
        return (
          <button
            type="button"
            class="reaction"
            key={reaction}
            aria-pressed={isMine}
            title={label}
            onClick={() => toggleReaction(context, message, reaction)}
          >
            <span aria-hidden="true">
              <span class="emoji">
                <EmojiText text={reaction} />
              </span>{' '}
              {users.length}
            </span>
            <span class="sr-only">{label}</span>
          </button>
        );
      })}
    </div>
  );
}
