/** One person of a crowd: a client of the library, or the code of the chat page without its views. */
import { seededRandom } from '../../../src/base/prng.ts';
import { systemClock } from '../../../src/base/system-clock.ts';
import { systemDigest } from '../../../src/client/http-caller.ts';
import { type Client, connect, type Dialer, type ServerAddress } from '../../../src/client/index.ts';
import { systemSecrets } from '../../../src/client/ws-dialer.ts';
import { selectOpen } from '../../../src/web/model/app-state.ts';
import { App } from '../../../src/web/session/app.ts';
import type { SessionPorts } from '../../../src/web/session/ports.ts';
import { headlessPorts } from '../../../test/harness/headless-page.ts';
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

export interface Writing {
  sent(): number;
  stop(): void;
}

const writeMs = 1_000;

/** Each sends a message a second, and begins within `rampMs`. A text begins with the time at which it was due, so that delays of this process count. */
export function keepWriting(members: readonly Member[], bytes: number, rampMs: number): Writing {
  const schedule = members.map((member) => ({
    member,
    dueMs: performance.now() + Math.random() * Math.max(writeMs, rampMs),
  }));
  let sent = 0;
  const timer = setInterval(() => {
    const nowMs = performance.now();
    for (const writer of schedule.filter(({ dueMs }) => dueMs <= nowMs)) {
      sent++;
      writer.member.send(`${writer.dueMs} `.padEnd(bytes, 'x'));
      writer.dueMs += writeMs;
    }
  }, 5);
  return { sent: () => sent, stop: () => clearInterval(timer) };
}

/** Messages that fit the screen. */
const screenMessages = 20;

/** Resolves when the page shows the end of the person's group. It stays visible, so it marks every message as read. */
export async function openPage(options: MemberOptions): Promise<Member & { readonly app: App }> {
  const address = `#${options.person.group}`;
  const app = App.open(portsOf(options));
  const { store } = app;
  await until(app, () => store.state.isListLoaded);
  await app.chat.router.show({ kind: 'conversation', address });
  app.chat.reader.setAttention({ isVisible: true, isAtEnd: true });
  await lookUpShown(app);
  let { people } = store.state;
  const known = new Map(
    Array.from(store.state.conversations, ([id, { lastSequence }]) => [id, lastSequence]),
  );
  store.subscribe(() => {
    if (store.state.people !== people) void lookUpShown(app);
    ({ people } = store.state);
    for (const { id, lastSequence, window } of store.state.conversations.values()) {
      const last = known.get(id) ?? 0;
      if (lastSequence <= last) continue;
      const { messages } = window;
      for (const { text, sequence } of messages.slice(
        messages.findLastIndex(({ sequence }) => sequence <= last) + 1,
      )) {
        known.set(id, sequence);
        options.onMessage(text);
      }
    }
  });
  return {
    app,
    client: app.client,
    close: () => app.chat.close(),
    send(text) {
      app.chat.presence.sendTyping(address);
      app.sendText({ to: address }, text);
    },
    unconfirmed: () => store.state.outbox.length,
  };
}

/** What the views ask for: the user, the faces in the header, and the authors on the screen. */
function lookUpShown({ store: { state }, chat }: App): Promise<unknown> {
  const faces = state.details.members.slice(0, 3).map(({ name }) => name);
  const authors =
    selectOpen(state)
      ?.window.messages.slice(-screenMessages)
      .map(({ from }) => from) ?? [];
  return Promise.all([state.me, ...faces, ...authors].map((name) => chat.people.lookUp(name)));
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
  return {
    nodes: [node],
    dialer,
    clock: systemClock,
    random: seededRandom(Number.parseInt(systemSecrets.hex(6), 16)),
    secrets: systemSecrets,
    digest: systemDigest,
    ...headlessPorts({ kind: 'logged-in', user: name, session }),
  };
}
