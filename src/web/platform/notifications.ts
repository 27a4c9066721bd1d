/** Desktop notifications. A click opens the conversation. */
import type { Notice } from '../session/ports.ts';

export function notify({ title, text, tag, hash }: Notice, playsSound: boolean): void {
  if (!('Notification' in window) || Notification.permission !== 'granted') return;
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
  void show(title, options);
}

/** By the service worker if there is one: only it can notify on Android, and it then knows what a push would repeat. */
async function show(title: string, options: NotificationOptions): Promise<void> {
  const worker = await navigator.serviceWorker?.getRegistration().catch(() => undefined);
  if (worker?.active) return await worker.showNotification(title, options);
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
