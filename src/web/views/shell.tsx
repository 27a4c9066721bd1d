/** Layout of the chat: sidebar, conversation, dialogs. Handles the URL and keyboard shortcuts. */

import type { JSX } from 'preact';
import { useEffect, useLayoutEffect } from 'preact/hooks';
import { shownUnread } from '../model/attention.ts';
import { addressOrId, lobbyAddress } from '../model/conversations.ts';
import { isCharacter, shortcutKey } from '../model/keys.ts';
import { addressFor, hashOf, routeIn } from '../model/route.ts';
import { listSections } from '../model/sections.ts';
import { isNarrow } from '../platform/screen.ts';
import type { App } from '../session/app.ts';
import { navigate, openConversation, showRoute, useApp, useSelect, useTexts } from './context.ts';
import { ChatPane } from './conversation/chat-pane.tsx';
import { Dialogs } from './dialogs.tsx';
import { FailoverNotice } from './failover-notice.tsx';
import { Sidebar } from './finding/sidebar.tsx';

const actions = ['keydown', 'click', 'pointerup'] as const;
const textFields = 'input:not([type=checkbox], [type=file]), textarea, select';

export function Shell(): JSX.Element {
  const app = useApp();
  const texts = useTexts();
  const hasOpen = useSelect(
    (state) => state.openId !== null || state.overview !== null || state.isUnknownGroup,
  );
  const announced = useSelect((state) => state.announced);
  const error = useSelect((state) => state.error);
  useRoute(app);
  useShortcuts(app);
  useImmediateRendering(app);
  useStrayFileGuard();
  return (
    <div class={`shell${hasOpen ? ' has-open' : ''}`}>
      <button
        type="button"
        class="skip"
        onClick={() => activeColumn()?.querySelector<HTMLElement>('.feed, .digest')?.focus()}
      >
        {texts.list.skip}
      </button>
      <header class="sr-only">
        <h1>Conclave</h1>
      </header>
      <FailoverNotice />
      <Sidebar />
      <ChatPane />
      <div class="sr-only" aria-live="polite">
        {announced}
      </div>
      <div class="error-line" role="alert">
        {error !== null && <span>{error}</span>}
      </div>
      <Dialogs />
    </div>
  );
}

/** Opens the conversation named in the URL. Without one, a wide page shows the lobby beside the list. */
function useRoute(app: App): void {
  useEffect(() => {
    const follow = (): void => {
      if (routeIn(location.hash).kind === 'list' && !isNarrow())
        history.replaceState(null, '', addressFor(lobbyAddress));
      const route = routeIn(location.hash);
      // Keep the code out of the browser's history.
      if (route.kind === 'join') history.replaceState(null, '', hashOf({ kind: 'list' }));
      void showRoute(app, route);
    };
    follow();
    window.addEventListener('hashchange', follow);
    return () => window.removeEventListener('hashchange', follow);
  }, [app]);
}

/** A layout effect, so that shortcuts work as soon as the page is visible. */
function useShortcuts(app: App): void {
  useLayoutEffect(() => {
    const handleKeyDown = (event: KeyboardEvent): void => {
      if (document.querySelector('dialog[open]') !== null) return;
      const action = shortcutOf(event, app);
      if (action !== null) {
        event.preventDefault();
        action();
      } else if (!event.defaultPrevented && !isWriting(event) && isCharacter(event)) {
        // The browser inserts the character into the focused element afterwards.
        activeColumn()?.querySelector('textarea')?.focus();
      }
    };
    window.addEventListener('keydown', handleKeyDown);
    return () => window.removeEventListener('keydown', handleKeyDown);
  }, [app]);
}

/** Renders after each user action at once, so that the next key press meets the updated page. */
function useImmediateRendering(app: App): void {
  useLayoutEffect(() => {
    const render = (): void => app.store.flush();
    for (const kind of actions) window.addEventListener(kind, render);
    return () => {
      for (const kind of actions) window.removeEventListener(kind, render);
    };
  }, [app]);
}

/** The browser would open a file that is dropped beside a conversation, possibly in place of the chat. */
function useStrayFileGuard(): void {
  useEffect(() => {
    const refuse = (event: DragEvent): void => {
      if (event.defaultPrevented || event.dataTransfer?.types.includes('Files') !== true) return;
      event.preventDefault();
      event.dataTransfer.dropEffect = 'none';
    };
    window.addEventListener('dragover', refuse);
    return () => window.removeEventListener('dragover', refuse);
  }, []);
}

/** The column with the focus, else the thread, else the conversation. */
function activeColumn(): Element | null {
  return (
    document.activeElement?.closest('.column') ??
    document.querySelector('.thread') ??
    document.querySelector('.column')
  );
}

function isWriting({ target }: KeyboardEvent): boolean {
  return target instanceof HTMLElement && target.matches(textFields);
}

function shortcutOf(event: KeyboardEvent, app: App): (() => void) | null {
  const { key, altKey, shiftKey } = event;
  const letter = shortcutKey(event);
  const isCommand = event.ctrlKey || event.metaKey;
  if (isCommand && !shiftKey && letter === 'k') return () => app.showDialog({ kind: 'jump' });
  if (isCommand && shiftKey && letter === 'f') return () => app.showDialog({ kind: 'search' });
  if (isCommand && !shiftKey && letter === 'u')
    return () => activeColumn()?.querySelector<HTMLElement>('[type=file]')?.click();
  // By position, because Option types other characters on a Mac.
  if (altKey && shiftKey && event.code === 'KeyU') return () => navigate(app, { kind: 'unread' });
  if (altKey && shiftKey && event.code === 'KeyH') return () => navigate(app, { kind: 'threads' });
  // Within a text, the keys move the caret.
  const isInText = event.target instanceof HTMLTextAreaElement && event.target.selectionEnd > 0;
  if (isCommand && key === 'ArrowUp' && !isInText)
    return () =>
      [...(activeColumn()?.querySelectorAll<HTMLElement>('.message:not(.is-away)') ?? [])].at(-1)?.focus();
  if (isCommand && key === '/') return () => app.showDialog({ kind: 'help' });
  if (altKey && (key === 'ArrowDown' || key === 'ArrowUp')) {
    return () => openAdjacentConversation(app, key === 'ArrowDown' ? 1 : -1, shiftKey);
  }
  if (key === '?' && !isWriting(event)) return () => app.showDialog({ kind: 'help' });
  return null;
}

/** Opens the next or previous conversation in the list, optionally only unread ones. */
function openAdjacentConversation(app: App, step: number, isUnread: boolean): void {
  const { conversations, openId } = app.store.state;
  const all = listSections(conversations, openId).flatMap((section) => section.conversations);
  const at = all.findIndex(({ id }) => id === openId);
  for (let tried = 1; tried <= all.length; tried++) {
    const start = at < 0 && step < 0 ? all.length : at;
    const next = all[(start + step * tried + all.length * 2) % all.length];
    if (next === undefined || (isUnread && shownUnread(next) === 0)) continue;
    openConversation(app, addressOrId(next));
    return;
  }
}
