/** A person at the chat page: runs the page's own code without its views. */
import type { Random } from '../../src/base/prng.ts';
import { Client } from '../../src/client/client.ts';
import type { Dialer, SocketListener } from '../../src/client/ports.ts';
import type { ClientOptions } from '../../src/client/types.ts';
import { selectOpen } from '../../src/web/model/app-state.ts';
import { App } from '../../src/web/session/app.ts';
import type { LoginResult } from '../../src/web/session/ports.ts';
import { headlessPorts } from '../harness/headless-page.ts';
import { digest, hexOf } from './actor.ts';
import type { ClientNetwork } from './client-network.ts';
import type { Host } from './host.ts';
import { PAGE_USERS, type PageStep } from './page-steps.ts';

const ROOMS = ['red', 'green', 'blue'];
/** The longest time without a session, in which a page misses events. */
const RENEWAL_MS = 4_000;

export interface PageUserOptions {
  readonly name: string;
  readonly host: Host;
  readonly network: ClientNetwork;
  readonly ports: readonly number[];
  readonly random: Random;
}

export class PageUser {
  readonly name: string;
  readonly app: App;
  #written = 0;
  /** The connection that was welcomed last. */
  #connection: SocketListener | null = null;
  #hasLostSession = false;

  constructor({ name, host, network, ports, random }: PageUserOptions) {
    this.name = name;
    const dialer = network.dialerOf(host);
    const options = {
      nodes: ports.map((port) => ({ host: '127.0.0.1', port })),
      clock: host.clock,
      random,
      dialer,
      secrets: { hex: (bytes: number) => hexOf(random, bytes) },
    };
    const browser = headlessPorts({ kind: 'unreachable' });
    this.app = App.open(
      {
        ...options,
        ...browser,
        digest,
        dialer: this.#observing(dialer),
        browserLogin: { ...browser.browserLogin, resume: () => this.#newSession(options) },
      },
      { startsAtLogin: true },
    );
    // As the view of a conversation does at its end.
    this.app.store.subscribe(() => {
      if (this.isLoggedIn) void this.app.chat.reader.loadNewer();
    });
    void this.app.register(name, 'secret', {});
  }

  get isLoggedIn(): boolean {
    return this.app.store.state.phase === 'chat';
  }

  /** `which` selects a conversation, a message or a person. */
  act(step: PageStep, which: number): void {
    if (this.isLoggedIn) this.#stepsFor(which)[step]();
  }

  #observing(dialer: Dialer): Dialer {
    return {
      ...dialer,
      dial: (address, listener, reachMs) => {
        const received = (text: string): void => {
          if (text.includes('"ev":"welcome"')) this.#connection = listener;
          listener.received(text);
        };
        return dialer.dial(address, { ...listener, received }, reachMs);
      },
    };
  }

  /** Only once, since a page does not renew a short session. The cluster keeps the session, so no message may be in flight. */
  #loseSession(): void {
    if (this.#hasLostSession || !this.app.isIdle) return;
    this.#connection?.received(JSON.stringify({ ev: 'closing', code: 'SESSION_ENDED', text: '' }));
  }

  /** Stands in for the browser's cookie. */
  async #newSession(options: ClientOptions): Promise<LoginResult> {
    this.#hasLostSession = true;
    await new Promise<void>((resolve) => options.clock.after(options.random.below(RENEWAL_MS), resolve));
    const client = new Client(options);
    while ((await client.login(this.name, 'secret')).kind !== 'receipt');
    void client.close();
    return { kind: 'logged-in', user: this.name, session: client.session };
  }

  #stepsFor(which: number): Readonly<Record<PageStep, () => unknown>> {
    const { chat, client, store } = this.app;
    const pick = <Item>(items: readonly Item[]): Item | undefined => items[which % items.length];
    const open = selectOpen(store.state);
    const { name: address = this.name, id: conversation = '' } = open ?? {};
    const { sequence = 1, thread = sequence } = pick(open?.window.messages.slice(-5) ?? []) ?? {};
    const [group, user, room] = [address.slice(1), pick(PAGE_USERS) ?? '', pick(ROOMS) ?? ''];
    const groups = [...store.state.conversations.values()].filter(({ kind }) => kind === 'group');
    const text = (): string => `${++this.#written}`;
    return {
      write: () => this.app.sendText({ to: address }, text()),
      open: () =>
        chat.router.show({ kind: 'conversation', address: (which % 4 > 0 && pick(groups)?.name) || user }),
      reply: () => this.app.sendText({ to: address, thread }, text()),
      'open-thread': () => chat.router.show({ kind: 'conversation', address, thread }),
      edit: () => client.edit(conversation, sequence, `edit ${which}`),
      react: () => client.react(conversation, sequence, `r${which % 3}`),
      delete: () => client.deleteMessage(conversation, sequence),
      pin: () => client.request({ op: 'pin', conversation, sequence, remove: which % 3 === 0 }),
      look: () => chat.reader.setAttention({ isVisible: true, isAtEnd: which % 2 === 0 }),
      join: () => chat.groups.change({ op: 'join-group', group: room, create: true }),
      leave: () => chat.groups.change({ op: 'leave-group', group }),
      remove: () => chat.groups.change({ op: 'remove-member', group, user }),
      add: () => chat.groups.change({ op: 'add-member', group, user }),
      rename: () => chat.groups.change({ op: 'rename-group', group, name: room }),
      'lose-session': () => this.#loseSession(),
    };
  }
}
