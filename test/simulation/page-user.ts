/** A person at the chat page. */
import { selectOpen } from '../../src/web/model/app-state.ts';
import { isStored } from '../../src/web/model/conversations.ts';
import type { Destination } from '../../src/web/model/outbox.ts';
import type { App } from '../../src/web/session/app.ts';
import { type ClientPlace, clientOptionsOf } from './client-options.ts';
import { PAGE_USERS, type PageStep } from './page-steps.ts';
import { PageTab } from './page-tab.ts';
import { PageVisitor } from './page-visitor.ts';

const ROOMS = ['red', 'green', 'blue'];

export class PageUser {
  readonly name: string;
  /** Marks the texts from this page. */
  readonly device: string;
  /** Direct messages that the page has accepted. */
  directMessages = 0;
  readonly #tab: PageTab;
  readonly #visitor: PageVisitor;
  #written = 0;

  constructor(name: string, place: ClientPlace) {
    this.name = name;
    this.device = ` from ${place.host.number}`;
    const options = clientOptionsOf(place);
    this.#tab = new PageTab(name, options);
    this.#visitor = new PageVisitor(options);
  }

  get app(): App {
    return this.#tab.app;
  }

  get isLoggedIn(): boolean {
    return this.app.store.state.phase === 'chat';
  }

  /** `which` selects a conversation, a message or a person. */
  act(step: PageStep, which: number): void {
    if (this.isLoggedIn) this.#stepsFor(which)[step]();
  }

  #write(destination: Destination): void {
    const mention = ++this.#written % 5 === 0 ? ' @all' : '';
    const isAccepted = this.app.sendText(destination, `${this.#written}${this.device}${mention}`);
    if (isAccepted && !destination.to.startsWith('#')) this.directMessages++;
  }

  #stepsFor(which: number): Readonly<Record<PageStep, () => unknown>> {
    const { chat, client, store } = this.app;
    const pick = <Item>(items: readonly Item[]): Item | undefined => items[which % items.length];
    const open = selectOpen(store.state);
    const { name: address = this.name, id: conversation = '' } = open ?? {};
    const { sequence = 1, thread = sequence } = pick(open?.window.messages.slice(-5) ?? []) ?? {};
    const [group, user, room] = [address.slice(1), pick(PAGE_USERS) ?? '', pick(ROOMS) ?? ''];
    const groups = [...store.state.conversations.values()].filter(({ kind }) => kind === 'group');
    return {
      write: () => this.#write({ to: address }),
      open: () =>
        chat.router.show({ kind: 'conversation', address: (which % 4 > 0 && pick(groups)?.name) || user }),
      reply: () => this.#write({ to: address, thread }),
      'open-thread': () => chat.router.show({ kind: 'conversation', address, thread }),
      edit: () => client.edit(conversation, sequence, `edit ${which}`),
      react: () => client.react(conversation, sequence, `r${which % 3}`),
      delete: () => client.deleteMessage(conversation, sequence),
      pin: () => client.request({ op: 'pin', conversation, sequence, remove: which % 3 === 0 }),
      look: () => chat.reader.setAttention({ isVisible: true, isAtEnd: which % 2 === 0 }),
      'scroll-up': () => chat.reader.messages.loadOlder(),
      jump: () => chat.reader.messages.jumpTo(1 + (which % (open?.lastSequence || 1))),
      'jump-to-newest': () => chat.reader.messages.jumpToNewest(),
      overview: () => chat.router.show({ kind: 'unread' }),
      'mark-unread': () =>
        open !== null && isStored(open) && chat.organizer.markUnread({ conversation, sequence }),
      'mark-read': () => chat.organizer.markRead([...store.state.conversations.values()].filter(isStored)),
      join: () => chat.groups.change({ op: 'join-group', group: room, create: true }),
      leave: () => chat.groups.change({ op: 'leave-group', group }),
      remove: () => chat.groups.change({ op: 'remove-member', group, user }),
      add: () => chat.groups.change({ op: 'add-member', group, user }),
      rename: () => chat.groups.change({ op: 'rename-group', group, name: room }),
      'delete-group': () => chat.groups.change({ op: 'delete-group', group }),
      describe: () => chat.groups.change({ op: 'describe-group', group, topic: `topic ${which}` }),
      transfer: () => chat.groups.change({ op: 'transfer-group', group, user }),
      gather: () =>
        chat.groups.change({
          op: 'open-conversation',
          users: PAGE_USERS.filter((name) => name !== this.name).join(' '),
        }),
      // The page has no menu for a conversation that is not stored yet.
      prefer: () =>
        open !== null &&
        isStored(open) &&
        chat.organizer.choose(conversation, { section: `section ${which}` }),
      follow: () => chat.threads.mark({ conversation, sequence: thread }, { follow: which % 2 === 0 }),
      status: () => client.request({ op: 'set-status', text: `status ${which}` }),
      visitor: () => this.#visitor.comeOrGo(user, which % 2 === 0 ? `Vic ${which}` : null),
      'lose-session': () => this.#tab.loseSession(),
      reload: () => this.#tab.reload(),
      'go-offline': () => this.#tab.goOffline(),
    };
  }
}
