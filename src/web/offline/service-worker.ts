/** Serves the pages from cached copies while their node is down, and shows pushed messages. Stores no user data. */

import { type PageClients, showConversation } from './notification-click.ts';
import { copyFor, PageCopies } from './page-copies.ts';
import type { PushPayload } from './push-notice.ts';
import { noticeOfPush } from './push-notice.ts';

/** Service worker types: TypeScript's `webworker` library conflicts with `dom`. */
interface LifetimeEvent extends Event {
  waitUntil(done: Promise<unknown>): void;
}
interface RequestEvent extends LifetimeEvent {
  readonly request: Request;
  respondWith(answer: Promise<Response>): void;
}
interface NotificationEvent extends LifetimeEvent {
  readonly notification: Notification;
}
interface PushEvent extends LifetimeEvent {
  readonly data: { json(): PushPayload } | null;
}
interface WorkerScope {
  readonly registration: ServiceWorkerRegistration;
  readonly clients: PageClients;
  readonly location: Location;
  addEventListener(type: 'install' | 'message', listener: (event: LifetimeEvent) => void): void;
  addEventListener(type: 'fetch', listener: (event: RequestEvent) => void): void;
  addEventListener(type: 'notificationclick', listener: (event: NotificationEvent) => void): void;
  addEventListener(type: 'push', listener: (event: PushEvent) => void): void;
  skipWaiting(): Promise<void>;
}

const scope = self as unknown as WorkerScope;
const copies = new PageCopies({
  open: () => caches.open('conclave-pages'),
  fetch: (request, init) => fetch(request, init),
  pause: (ms) => new Promise((resolve) => setTimeout(resolve, ms)),
});

scope.addEventListener('install', (event) => {
  // Pages work with any version of the worker, so activate a new one at once.
  event.waitUntil(Promise.all([copies.refresh(), scope.skipWaiting()]));
});

scope.addEventListener('message', (event) => event.waitUntil(copies.refresh()));

scope.addEventListener('fetch', (event) => {
  const path = copyFor(event.request, scope.location.origin);
  if (path === null) return;
  const answer = copies.answer(path, event.request);
  event.respondWith(answer);
  event.waitUntil(answer.then(() => copies.settled()));
});

// Browsers end a subscription whose messages show nothing.
scope.addEventListener('push', (event) => {
  if (event.data !== null) event.waitUntil(showPushed(event.data.json()));
});

scope.addEventListener('notificationclick', (event) => {
  event.notification.close();
  event.waitUntil(showConversation(scope.clients, String(event.notification.data)));
});

async function showPushed(payload: PushPayload): Promise<void> {
  const { title, text, tag, hash } = noticeOfPush(payload, navigator.language);
  // An open page may have announced the message already.
  const shown = (await scope.registration.getNotifications({ tag })).find(({ data }) => data === hash);
  const options = { body: shown?.body ?? text, tag, renotify: shown === undefined, data: hash };
  await scope.registration.showNotification(shown?.title ?? title, options);
}
