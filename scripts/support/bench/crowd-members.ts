/** One person of a crowd: a client of the library, or the code of the chat page without its views. */
import { seededRandom } from '../../../src/base/prng.ts';
import { systemClock } from '../../../src/base/system-clock.ts';
import { systemDigest } from '../../../src/client/http-caller.ts';
import { type Client, connect, type Dialer, type ServerAddress } from '../../../src/client/index.ts';
import { systemSecrets } from '../../../src/client/ws-dialer.ts';
import { selectOpen } from '../../../src/web/model/app-state.ts';
import type { Directory } from '../../../src/web/model/directory.ts';
import { openKeyValueStore } from '../../../src/web/platform/storage.ts';
import { App } from '../../../src/web/session/app.ts';
import type { SessionPorts } from '../../../src/web/session/ports.ts';
import type { Person } from './population.ts';

export interface Member {
  readonly client: Client;
  close(): void;
  /** To the person's group. */
  send(text: string): void;
  /** Messages without a receipt. */
  unconfirmed(): number;
}

export interface MemberOptions {
  readonly node: ServerAddress;
  readonly dialer: Dialer;
  readonly person: Person;
  readonly onMessage: (text: string) => void;
}

/** Resolves when the person receives messages. */
export async function openClient({ node, dialer, person, onMessage }: MemberOptions): Promise<Member> {
  const client = connect({ nodes: [node], dialer, session: person.session });
  client.onMessage(({ text }) => onMessage(text));
  await new Promise((resolve) => client.onStatus(({ kind }) => kind === 'resumed' && resolve(null)));
  let unconfirmed = 0;
  return {
    client,
    close: () => void client.close(),
    send(text) {
      unconfirmed++;
      void client.send(`#${person.group}`, text).then(({ kind }) => {
        if (kind === 'receipt') unconfirmed--;
      });
    },
    unconfirmed: () => unconfirmed,
  };
}

/** The pages of a process start with the same directory: 10,000 copies of it would not fit in memory. */
let directory: Directory = new Map();

/** Resolves when the page shows the end of the person's group. It stays visible, so it marks every message as read. */
export async function openPage(options: MemberOptions): Promise<Member> {
  const address = `#${options.person.group}`;
  const app = App.open(portsOf(options));
  const { store } = app;
  store.set({ people: directory });
  await until(app, () => store.state.isListLoaded && store.state.people.size > 0);
  if (directory.size === 0) directory = store.state.people;
  await app.chat.router.show({ kind: 'conversation', address });
  app.chat.reader.setAttention({ isVisible: true, isAtEnd: true });
  let shown = 0;
  store.subscribe(() => {
    const messages = selectOpen(store.state)?.window.messages ?? [];
    const fresh = messages.slice(messages.findLastIndex(({ sequence }) => sequence <= shown) + 1);
    for (const { text } of fresh) options.onMessage(text);
    shown = messages.at(-1)?.sequence ?? shown;
  });
  return {
    client: app.client,
    close: () => app.chat.close(),
    send(text) {
      app.chat.people.sendTyping(address);
      app.sendText({ to: address }, text);
    },
    unconfirmed: () => store.state.outbox.length,
  };
}

function until({ store }: App, holds: () => boolean): Promise<void> {
  return new Promise((resolve) => {
    const unsubscribe = store.subscribe(() => {
      if (!holds()) return;
      unsubscribe();
      resolve();
    });
  });
}

function portsOf({ node, dialer, person: { name, session } }: MemberOptions): SessionPorts {
  const login = async () => ({ kind: 'logged-in', user: name, session }) as const;
  return {
    nodes: [node],
    dialer,
    clock: systemClock,
    random: seededRandom(Number.parseInt(systemSecrets.hex(6), 16)),
    secrets: systemSecrets,
    digest: systemDigest,
    browserLogin: {
      register: login,
      logIn: login,
      resume: login,
      logOut: async () => 'ended',
      providers: async () => [],
    },
    tab: openKeyValueStore(() => null),
    browser: openKeyValueStore(() => null),
    claim: async () => true,
    notify: () => undefined,
    push: { subscribe: async () => null, unsubscribe: async () => null },
  };
}
