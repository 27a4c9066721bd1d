/** A person at the chat page: runs the page's own code without its views. */
import type { Random } from '../../src/base/prng.ts';
import { selectOpen } from '../../src/web/model/app-state.ts';
import { App } from '../../src/web/session/app.ts';
import { headlessPorts } from '../harness/headless-page.ts';
import { digest, hexOf } from './actor.ts';
import type { ClientNetwork } from './client-network.ts';
import type { Host } from './host.ts';
import { PAGE_USERS, type PageStep } from './page-steps.ts';

const ROOMS = ['red', 'green', 'blue'];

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

  constructor({ name, host, network, ports, random }: PageUserOptions) {
    this.name = name;
    this.app = App.open(
      {
        nodes: ports.map((port) => ({ host: '127.0.0.1', port })),
        clock: host.clock,
        random,
        dialer: network.dialerOf(host),
        secrets: { hex: (bytes) => hexOf(random, bytes) },
        digest,
        ...headlessPorts({ kind: 'unreachable' }),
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
    };
  }
}
