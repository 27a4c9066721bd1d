/** Loads the last messages of the conversations in the list. */

import type { MessageEntry } from '../../protocol/requests.ts';
import { type AppState, changeConversation } from '../model/app-state.ts';
import { applyPreview, type Conversation, firstUnreadOf, sortConversations } from '../model/conversations.ts';
import { newestWindow } from '../model/message-window.ts';
import type { Store } from './store.ts';

/** Conversations whose last message is loaded for the list. */
const maxPreviews = 40;
/** Unread messages to load of each. Only the page counts messages that the user marked as unread, so it loads more of those. */
const maxPreviewMessages = { unread: 10, marked: 50 };

/** `loadNewest` resolves with null if it fails. */
export async function loadPreviews(
  store: Store<AppState>,
  loadNewest: (conversation: Conversation, limit: number) => Promise<readonly MessageEntry[] | null>,
): Promise<void> {
  const lacksPreview = ({ id, window, firstSequence, lastSequence }: Conversation): boolean =>
    window.messages.length === 0
      ? lastSequence >= firstSequence
      : window.hasNewer && id !== store.state.openId;
  const load = async (conversation: Conversation): Promise<void> => {
    const { id, lastSequence, preferences } = conversation;
    const unread = lastSequence + 1 - (firstUnreadOf(conversation) ?? lastSequence);
    const most = maxPreviewMessages[preferences.unreadFrom > 0 ? 'marked' : 'unread'];
    const limit = Math.min(most, Math.max(1, unread));
    const messages = await loadNewest(conversation, limit);
    if (messages === null) return;
    store.update((state) =>
      changeConversation(state, id, (known) =>
        lacksPreview(known) ? applyPreview(known, newestWindow(messages, limit)) : known,
      ),
    );
  };
  await Promise.all(
    sortConversations(store.state.conversations).slice(0, maxPreviews).filter(lacksPreview).map(load),
  );
}
