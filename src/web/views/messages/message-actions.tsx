/** What the user can do with a message: by its toolbar, its menu or a key. */

import type { JSX } from 'preact';
import type { MessageEntry } from '../../../protocol/requests.ts';
import { hasReacted, mayDelete, mayEdit } from '../../model/amendments.ts';
import { selectCanModerate } from '../../model/app-state.ts';
import { addressOrId } from '../../model/conversations.ts';
import { hashOf, routeToMessage } from '../../model/route.ts';
import type { ThreadRoot } from '../../model/threads.ts';
import { copyText } from '../../platform/copy-text.ts';
import type { App } from '../../session/app.ts';
import type { ViewContext } from '../context.ts';
import { navigate, reportFailure, useSelect, useViewContext } from '../context.ts';
import type { IconName } from '../controls/icons.tsx';
import { IconButton } from '../controls/icons.tsx';
import { Menu, MenuItem } from '../controls/menu.tsx';

interface MessageAction {
  readonly icon: IconName;
  readonly label: string;
  /** On the focused message. */
  readonly key?: string;
  /** Also has a button in the toolbar. */
  readonly isFrequent?: boolean;
  readonly isOffered?: boolean;
  readonly run: () => void;
}

interface Props {
  readonly message: MessageEntry;
  /** Where the message is shown. */
  readonly thread: ThreadRoot;
}

const quickReactions = 3;

export function actionsOn(context: ViewContext, { message, thread }: Props): readonly MessageAction[] {
  if (message.deleted === true) return [];
  const { app, texts } = context;
  const words = texts.message;
  const { state } = app.store;
  const { conversation, sequence } = message;
  const place = { conversation, sequence };
  const isPinned = state.details.pins.some((pin) => pin.sequence === sequence);
  const isInChannel = thread === null;
  const copy = async (text: string): Promise<void> => {
    if (await copyText(text)) app.store.set({ announced: words.copied });
    else app.showError(words.notCopied);
  };
  const actions: readonly MessageAction[] = [
    {
      icon: 'smile',
      label: words.react,
      key: '+',
      isFrequent: true,
      run: () => app.showDialog({ kind: 'reaction', message }),
    },
    {
      icon: 'thread',
      label: texts.threads.reply,
      key: 'T',
      isFrequent: true,
      isOffered: isInChannel,
      run: () => openThread(app, message),
    },
    {
      icon: 'reply',
      label: words.reply,
      key: 'R',
      isFrequent: true,
      isOffered: isInChannel,
      run: () => app.setComposerMode({ kind: 'reply', sequence, thread }),
    },
    {
      icon: 'edit',
      label: words.edit,
      key: 'E',
      isOffered: mayEdit(message, state.me),
      run: () => app.setComposerMode({ kind: 'edit', sequence, thread }),
    },
    {
      icon: 'pin',
      label: isPinned ? words.unpin : words.pin,
      key: 'P',
      run: () => reportFailure(context, app.client.request({ op: 'pin', ...place, remove: isPinned })),
    },
    {
      icon: 'inbox',
      label: words.markUnread,
      key: 'U',
      isOffered: isInChannel,
      run: () => reportFailure(context, app.chat.organizer.markUnread(place)),
    },
    { icon: 'copy', label: words.copy, run: () => void copy(message.text) },
    {
      icon: 'link',
      label: words.copyLink,
      run: () => void copy(`${location.origin}/${hashOf(routeToMessage(message))}`),
    },
    {
      icon: 'trash',
      label: words.remove,
      key: 'Delete',
      isOffered: mayDelete(message, state.me, selectCanModerate(state)),
      run: () => app.showDialog({ kind: 'delete-message', ...place }),
    },
  ];
  return actions.filter(({ isOffered = true }) => isOffered);
}

export function openThread(app: App, root: MessageEntry): void {
  const known = app.store.state.conversations.get(root.conversation);
  const address = known === undefined ? root.conversation : addressOrId(known);
  navigate(app, { kind: 'conversation', address, thread: root.sequence });
}

export function toggleReaction(
  context: ViewContext,
  { conversation, sequence, reactions = [] }: MessageEntry,
  reaction: string,
): void {
  const { client, store } = context.app;
  const remove = reactions.some((entry) => entry.reaction === reaction && hasReacted(entry, store.state.me));
  reportFailure(context, client.react(conversation, sequence, reaction, { remove }));
}

export function MessageToolbar(props: Props): JSX.Element | null {
  const context = useViewContext();
  const { app, texts } = context;
  const recent = useSelect((state) => state.settings.recentEmoji);
  const actions = actionsOn(context, props).filter(({ isFrequent }) => isFrequent);
  if (actions.length === 0) return null;
  return (
    <div class="actions" role="toolbar" aria-label={texts.message.actions}>
      {recent.slice(0, quickReactions).map((emoji) => (
        <button
          type="button"
          key={emoji}
          class="icon-button emoji"
          onClick={() => toggleReaction(context, props.message, emoji)}
        >
          {emoji}
        </button>
      ))}
      {actions.map(({ icon, label, run }) => (
        <IconButton key={icon} icon={icon} label={label} onClick={run} />
      ))}
      <IconButton
        icon="more"
        label={texts.message.more}
        onClick={() => app.showDialog({ kind: 'message-menu', ...props })}
      />
    </div>
  );
}

export function MessageMenu(props: Props): JSX.Element {
  const context = useViewContext();
  return (
    <Menu title={context.texts.message.actions}>
      {actionsOn(context, props).map(({ icon, label, key, run }) => (
        <MenuItem
          key={icon}
          icon={icon}
          label={label}
          shortcut={key === 'Delete' ? context.texts.message.deleteKey : key}
          onChoose={run}
        />
      ))}
    </Menu>
  );
}
