/** Tells the user of new messages: by screen reader, notification and sound, and by Web Push while no page is open. */

import type { Client } from '../../client/client.ts';
import type { MessageEntry } from '../../protocol/requests.ts';
import type { AppState } from '../model/app-state.ts';
import type { Relevance } from '../model/attention.ts';
import { deservesNotification, isQuiet } from '../model/attention.ts';
import { isPersonal } from '../model/conversations.ts';
import { displayNameOf, personOf } from '../model/directory.ts';
import { plainText } from '../model/markdown.ts';
import { findMessage } from '../model/message-window.ts';
import { hashOf, routeToMessage } from '../model/route.ts';
import { findFollowed } from '../model/threads.ts';
import type { DirectoryLoader } from './directory-loader.ts';
import type { SessionPorts } from './ports.ts';
import type { NewMessage, Reader } from './reader.ts';
import type { Store } from './store.ts';

/** Older messages are no news: imported history arrives with its original times. */
const maxAgeMs = 3_600_000;

export interface NotifierOptions {
  readonly client: Pick<Client, 'ask'>;
  readonly store: Store<AppState>;
  readonly people: Pick<DirectoryLoader, 'lookUp'>;
  readonly reader: Pick<Reader, 'list'>;
  readonly ports: Pick<SessionPorts, 'clock' | 'notifications' | 'push'>;
}

export class Notifier {
  readonly stop: () => void;
  readonly #options: NotifierOptions;
  /** The message of each conversation's notification. */
  readonly #shown = new Map<string, MessageEntry>();
  /** Keeps the order of messages whose senders have to be looked up. */
  #lastLookup = Promise.resolve();

  constructor(options: NotifierOptions) {
    this.#options = options;
    this.stop = options.store.subscribe(() => this.#closeObsolete());
  }

  async announce({ message, isSeen, isMissed, ...relevance }: NewMessage & Relevance): Promise<void> {
    const { store, people, reader, ports } = this.#options;
    const { openId, settings, conversations, me } = store.state;
    const conversation = conversations.get(message.conversation);
    const nowMs = ports.clock.wallMs();
    if (conversation === undefined || nowMs - message.sentMs > maxAgeMs) return;
    const isNotable = deservesNotification(conversation, relevance);
    if (!isNotable && openId !== conversation.id) return;
    this.#lastLookup = Promise.all([
      this.#lastLookup,
      people.lookUp(message.from),
      people.lookUp(me),
      // The user may have read it on another device meanwhile.
      isMissed && isNotable && settings.notifies ? reader.list() : null,
    ]).then(() => undefined);
    await this.#lastLookup;
    const { state } = store;
    // The user may have logged out meanwhile.
    if (state.me !== me) return;
    const sender = message.via ?? displayNameOf(state.people, message.from);
    const text = (): string => message.file?.name ?? plainText(message.text);
    if (openId === conversation.id) store.set({ announced: `${sender}: ${text()}` });
    if (!isNotable || isQuiet(personOf(state.people, me), nowMs)) return;
    if (!settings.notifies) store.set({ offersNotifications: true });
    else if (!isSeen && !isObsolete(state, message)) {
      const title = isPersonal(conversation) ? sender : `${sender} · ${conversation.name}`;
      this.#shown.set(conversation.id, message);
      ports.notifications.show(
        { title, text: text(), tag: conversation.id, hash: hashOf(routeToMessage(message)) },
        settings.playsSound,
      );
    }
  }

  /** Subscribes or unsubscribes as the settings say. False: the browser or the cluster refuses. */
  async updatePush(): Promise<boolean> {
    const { push, notifies } = this.#options.store.state.settings;
    if (push === 'off' || !notifies) {
      await this.endPush();
      return true;
    }
    const outcome = await this.#options.client.ask({ op: 'push-key' });
    const subscription =
      outcome.kind === 'receipt' ? await this.#options.ports.push.subscribe(outcome.value.key) : null;
    if (subscription === null) return false;
    const reply = await this.#options.client.ask({
      op: 'subscribe-push',
      ...subscription,
      content: push === 'content',
    });
    return reply.kind === 'receipt';
  }

  /** Does not wait for the cluster, which also learns it from the push service. */
  async endPush(): Promise<void> {
    const endpoint = await this.#options.ports.push.unsubscribe();
    if (endpoint !== null) void this.#options.client.ask({ op: 'unsubscribe-push', endpoint });
  }

  #closeObsolete(): void {
    const { store, ports } = this.#options;
    for (const [conversation, message] of this.#shown) {
      if (!isObsolete(store.state, message)) continue;
      this.#shown.delete(conversation);
      ports.notifications.close(conversation, message.thread ?? null);
    }
  }
}

/** Whether it was read, on any device, or deleted. */
function isObsolete(state: AppState, { conversation: id, sequence, thread }: MessageEntry): boolean {
  const conversation = state.conversations.get(id);
  if (conversation === undefined || findMessage(conversation.window, sequence)?.deleted === true) return true;
  const place = thread === undefined ? conversation : findFollowed(state.followedThreads, id, thread);
  return (place?.read ?? 0) >= sequence;
}
