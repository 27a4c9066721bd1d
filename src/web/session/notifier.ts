/** Tells the user of new messages: by screen reader, notification and sound, and by Web Push while no page is open. */

import type { Client } from '../../client/client.ts';
import type { AppState } from '../model/app-state.ts';
import type { Relevance } from '../model/attention.ts';
import { deservesNotification, isQuiet } from '../model/attention.ts';
import { isPersonal } from '../model/conversations.ts';
import { displayNameOf, personOf } from '../model/directory.ts';
import { plainText } from '../model/markdown.ts';
import { hashOf, routeToMessage } from '../model/route.ts';
import type { DirectoryLoader } from './directory-loader.ts';
import type { SessionPorts } from './ports.ts';
import type { NewMessage } from './reader.ts';
import type { Store } from './store.ts';

/** Older messages are no news: imported history arrives with its original times. */
const maxAgeMs = 3_600_000;

export class Notifier {
  readonly #client: Pick<Client, 'ask'>;
  readonly #store: Store<AppState>;
  readonly #people: DirectoryLoader;
  readonly #ports: SessionPorts;
  /** Keeps the order of messages whose senders have to be looked up. */
  #lastLookup = Promise.resolve();

  constructor(
    client: Pick<Client, 'ask'>,
    store: Store<AppState>,
    people: DirectoryLoader,
    ports: SessionPorts,
  ) {
    this.#client = client;
    this.#store = store;
    this.#people = people;
    this.#ports = ports;
  }

  async announce({ message, isSeen, ...relevance }: NewMessage & Relevance): Promise<void> {
    const { openId, settings, conversations, me } = this.#store.state;
    const conversation = conversations.get(message.conversation);
    const nowMs = this.#ports.clock.wallMs();
    if (conversation === undefined || nowMs - message.sentMs > maxAgeMs) return;
    const isNotable = deservesNotification(conversation, relevance);
    if (!isNotable && openId !== conversation.id) return;
    this.#lastLookup = Promise.all([
      this.#lastLookup,
      this.#people.lookUp(message.from),
      this.#people.lookUp(me),
    ]).then(() => undefined);
    await this.#lastLookup;
    // The user may have logged out meanwhile.
    if (this.#store.state.me !== me) return;
    const { people } = this.#store.state;
    const sender = message.via ?? displayNameOf(people, message.from);
    const text = (): string => message.file?.name ?? plainText(message.text);
    if (openId === conversation.id) this.#store.set({ announced: `${sender}: ${text()}` });
    if (!isNotable || isQuiet(personOf(people, me), nowMs)) return;
    if (!settings.notifies) this.#store.set({ offersNotifications: true });
    else if (!isSeen) {
      const title = isPersonal(conversation) ? sender : `${sender} · ${conversation.name}`;
      this.#ports.notify(
        { title, text: text(), tag: conversation.id, hash: hashOf(routeToMessage(message)) },
        settings.playsSound,
      );
    }
  }

  /** Subscribes or unsubscribes as the settings say. False: the browser or the cluster refuses. */
  async updatePush(): Promise<boolean> {
    const { push, notifies } = this.#store.state.settings;
    if (push === 'off' || !notifies) {
      await this.endPush();
      return true;
    }
    const outcome = await this.#client.ask({ op: 'push-key' });
    const subscription =
      outcome.kind === 'receipt' ? await this.#ports.push.subscribe(outcome.value.key) : null;
    if (subscription === null) return false;
    const reply = await this.#client.ask({
      op: 'subscribe-push',
      ...subscription,
      content: push === 'content',
    });
    return reply.kind === 'receipt';
  }

  /** Does not wait for the cluster, which also learns it from the push service. */
  async endPush(): Promise<void> {
    const endpoint = await this.#ports.push.unsubscribe();
    if (endpoint !== null) void this.#client.ask({ op: 'unsubscribe-push', endpoint });
  }
}
