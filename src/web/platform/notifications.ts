/** Desktop notifications. A click opens the conversation. */
import { routeIn } from '../model/route.ts';
import type { ThreadRoot } from '../model/threads.ts';
import type { Notice, Notifications } from '../session/ports.ts';

export const browserNotifications: Notifications = {
  show: (notice, playsSound) => void notify(notice, playsSound),
  close: (conversation, thread) => void dismiss(conversation, thread),
};

async function notify({ title, text, tag, hash }: Notice, playsSound: boolean): Promise<void> {
  if (!isPermitted()) return;
  const { held = [] } = await navigator.locks.query();
  if (held.some(({ name }) => name === watchLock(tag, threadIn(hash)))) return;
  // Browsers let a page play sound only after a click or key press; until then the system's sound serves.
  const chimes = playsSound && navigator.userActivation.hasBeenActive;
  if (chimes)
    void navigator.locks.request('conclave.chime', { ifAvailable: true }, (lock) => lock && playChime());
  const options = {
    body: text.slice(0, 200),
    tag,
    renotify: true,
    data: hash,
    silent: chimes || !playsSound,
  };
  await show(title, options);
}

/** Closes the notification of a conversation or thread, and suppresses new ones in all tabs until the returned function is called. */
export function watch(conversation: string, thread: ThreadRoot): () => void {
  let end = (): void => undefined;
  if (!isPermitted()) return end;
  const ended = new Promise<void>((resolve) => {
    end = resolve;
  });
  void navigator.locks.request(watchLock(conversation, thread), { mode: 'shared' }, () => ended);
  void dismiss(conversation, thread);
  return end;
}

function isPermitted(): boolean {
  return canNotify() && Notification.permission === 'granted';
}

function watchLock(conversation: string, thread: ThreadRoot): string {
  return `conclave.watched ${conversation} ${thread}`;
}

function threadIn(hash: string): ThreadRoot {
  const route = routeIn(hash);
  return route.kind === 'conversation' ? (route.thread ?? null) : null;
}

async function dismiss(tag: string, thread: ThreadRoot): Promise<void> {
  const shown = (await (await activeWorker())?.getNotifications({ tag })) ?? [];
  for (const notification of shown) if (threadIn(String(notification.data)) === thread) notification.close();
}

async function activeWorker(): Promise<ServiceWorkerRegistration | null> {
  const worker = await navigator.serviceWorker?.getRegistration().catch(() => undefined);
  return worker?.active ? worker : null;
}

/** By the service worker if there is one: only it can notify on Android, and it then knows what a push would repeat. */
async function show(title: string, options: NotificationOptions): Promise<void> {
  const worker = await activeWorker();
  if (worker !== null) return await worker.showNotification(title, options);
  const notification = new Notification(title, options);
  notification.onclick = () => {
    window.focus();
    notification.close();
    location.hash = String(options.data);
  };
}

/** Asks the user for permission if they have not decided yet. */
export async function requestNotificationPermission(): Promise<boolean> {
  return 'Notification' in window && (await Notification.requestPermission()) === 'granted';
}

export function canNotify(): boolean {
  return isSecureContext && 'Notification' in window && Notification.permission !== 'denied';
}

/** Two rising tones. Resolves when they have ended, so that one lock keeps other tabs and messages quiet meanwhile. */
async function playChime(): Promise<void> {
  const audio = new AudioContext();
  for (const [at, frequency] of [660, 880].entries()) {
    const start = audio.currentTime + at * 0.11;
    const volume = new GainNode(audio);
    volume.gain.setValueAtTime(0.12, start).exponentialRampToValueAtTime(0.001, start + 0.4);
    const tone = new OscillatorNode(audio, { frequency });
    tone.connect(volume).connect(audio.destination);
    tone.start(start);
    tone.stop(start + 0.4);
  }
  await new Promise((resolve) => setTimeout(resolve, 1_000));
  await audio.close();
}
