/** Context and hooks that all views share. */

import { createContext } from 'preact';
import { useContext, useEffect, useLayoutEffect, useReducer, useRef } from 'preact/hooks';
import type { Reply } from '../../protocol/requests.ts';
import type { AppState, Dialog } from '../model/app-state.ts';
import { selectOpen } from '../model/app-state.ts';
import { addressOrId } from '../model/conversations.ts';
import type { Directory } from '../model/directory.ts';
import type { Formats } from '../model/format.ts';
import type { Route } from '../model/route.ts';
import { hashOf, routeIn } from '../model/route.ts';
import type { ThreadRoot } from '../model/threads.ts';
import type { Media } from '../platform/media.ts';
import { hasKeyboard } from '../platform/screen.ts';
import type { App } from '../session/app.ts';
import type { Catalogue } from '../texts/texts.ts';
import { failureText } from '../texts/texts.ts';

export interface ViewContext {
  readonly app: App;
  readonly texts: Catalogue;
  readonly formats: Formats;
  readonly media: Media;
  readonly people: Directory;
  /** The display name of a user, or else the user name. Looks up a person who is missing, and the view renders again. */
  readonly nameOf: (user: string) => string;
  /** A time within the current day. */
  readonly todayMs: number;
}

/** Provided by `Root`. */
export const AppContext = createContext<ViewContext | null>(null);

export function useViewContext(): ViewContext {
  const context = useContext(AppContext);
  if (context === null) throw new Error('no view context: render inside Root');
  return context;
}

export function useApp(): App {
  return useViewContext().app;
}

export function useTexts(): Catalogue {
  return useViewContext().texts;
}

/** The dialog that contains the view. */
export const DialogContext = createContext<Dialog | null>(null);

/**
 * Returns a function that closes the caller's dialog. It returns false if another dialog is open by then, which happens when a response or
 * the browser's close event arrives late; the caller must not navigate in that case.
 */
export function useClose(): () => boolean {
  const app = useApp();
  const own = useContext(DialogContext);
  return () => {
    if (app.store.state.dialog !== own) return false;
    app.store.set({ dialog: null });
    app.store.flush();
    return true;
  };
}

/** Goes there at once, not with the later `hashchange` event, so that the next key press goes to the new composer. */
export function navigate(app: App, route: Route): void {
  const hash = hashOf(route);
  if (location.hash !== hash) history.pushState(null, '', hash);
  void showRoute(app, route);
  app.store.flush();
  // After rendering: a closing dialog moves the focus back to where it was.
  if (route.kind === 'conversation' && hasKeyboard())
    queueMicrotask(() => findComposer(route.thread ?? null)?.focus());
}

/** Afterwards the URL names no single message, so that a reload does not go back to it. */
export async function showRoute(app: App, route: Route): Promise<void> {
  const { hash } = location;
  await app.chat.router.show(route);
  const open = selectOpen(app.store.state);
  if (route.kind !== 'conversation' || open === null || location.hash !== hash) return;
  history.replaceState(null, '', hashOf({ ...route, address: addressOrId(open), sequence: undefined }));
}

export function openConversation(app: App, address: string): void {
  navigate(app, { kind: 'conversation', address });
}

/** A link to a conversation, a message or a group's invitation in this chat. */
export function isOwnLink(url: string): boolean {
  return url.startsWith(`${location.origin}/#`) && routeIn(new URL(url).hash).kind !== 'list';
}

export function composerId(thread: ThreadRoot): string {
  return thread === null ? 'composer' : 'thread-composer';
}

export function findComposer(thread: ThreadRoot): HTMLTextAreaElement | null {
  return document.querySelector(`#${composerId(thread)}`);
}

/** For requests without a form that could show their progress or error. */
export function reportFailure({ app, texts }: ViewContext, request: Promise<Reply>): void {
  void app.awaitChange(request, texts.chat.lateChange).then((reply) => {
    const error = failureText(texts, reply);
    if (error !== null) app.showError(error);
  });
}

/** Makes `online` cover the members of the user's groups, also in a large team. */
export function useGroupPresence(): void {
  const app = useApp();
  useEffect(() => app.chat.presence.followGroups(), [app]);
}

/** Renders again when the selected part of the state changes. */
export function useSelect<T>(select: (state: AppState) => T): T {
  return useSelectFrom(useApp(), select);
}

export function useSelectFrom<T>(app: App, select: (state: AppState) => T): T {
  const [, redraw] = useReducer((count: number) => count + 1, 0);
  const value = select(app.store.state);
  const drawn = useRef({ value, select });
  drawn.current = { value, select };
  useLayoutEffect(() => {
    const look = (): void => {
      if (!Object.is(drawn.current.select(app.store.state), drawn.current.value)) redraw(null);
    };
    look();
    return app.store.subscribe(look);
  }, [app]);
  return value;
}
