/** Reactions to a message. A click adds or removes the user's own. */

import type { JSX } from 'preact';
import { deletedAccountName, type MessageEntry } from '../../../protocol/requests.ts';
import { hasReacted } from '../../model/amendments.ts';
import { displayNameOf } from '../../model/directory.ts';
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
  const { app, texts, people } = context;
  const { reactions = [] } = message;
  if (reactions.length === 0) return null;
  return (
    <div class="reactions">
      {reactions.map((entry) => {
        const { reaction, users } = entry;
        const isMine = hasReacted(entry, me);
        const names = users.map((user) =>
          user === deletedAccountName ? texts.list.deletedAccount : displayNameOf(people, user),
        );
        const label = texts.message.reacted(reaction, names.join(', '));
        // Not while rendering: each reaction would cause a request from every page that shows it.
        const lookUp = (): void => {
          for (const user of users) app.lookUp(user);
        };
        return (
          <button
            type="button"
            class="reaction"
            key={reaction}
            aria-pressed={isMine}
            title={label}
            onPointerEnter={lookUp}
            onFocus={lookUp}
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
