/** After a run, each chat page must show what the cluster has, without a reload. */
import type { ConversationEntry, MemberEntry, MessageEntry } from '../../src/protocol/requests.ts';
import { deletedAccountName } from '../../src/protocol/requests.ts';
import { selectOpen } from '../../src/web/model/app-state.ts';
import { type Conversation, isStored } from '../../src/web/model/conversations.ts';
import type { App } from '../../src/web/session/app.ts';
import { firstMembers } from '../../src/web/session/details-loader.ts';
import { maxListed } from '../../src/web/session/followed-threads.ts';
import type { Violation } from '../checkers/history.ts';
import { partnersOf } from './page-tab.ts';
import type { PageUser } from './page-user.ts';
import type { World } from './world.ts';

/** Longer than a page waits before it repeats a load, or refreshes its list. */
const CATCH_UP_MS = 25_000;

type Comparison = readonly [what: string, shown: readonly unknown[], stored: readonly unknown[]];

export async function checkPages(world: World, pages: readonly PageUser[]): Promise<readonly Violation[]> {
  if (pages.length === 0) return [];
  // A page that was offline makes its changes late, and the others catch up only then.
  await world.run(world.nowMs + CATCH_UP_MS, () => pages.every(({ app }) => app.client.pending === 0));
  await world.run(world.nowMs + CATCH_UP_MS, () => false);
  const texts: string[] = [];
  let open = pages.length;
  for (const page of pages) {
    void findDifferences(
      page,
      pages.filter(({ name }) => name === page.name),
    )
      .catch((error: unknown) => [String(error)])
      .then((found) => {
        open--;
        texts.push(...found.map((text) => `the page of ${page.name}: ${text}`));
      });
  }
  await world.run(world.nowMs + CATCH_UP_MS, () => open === 0);
  if (open > 0) texts.push('a page gets no answers');
  return texts.map((text) => ({ kind: 'wrong-page', text }));
}

/** `own`: all pages of its user. */
async function findDifferences(page: PageUser, own: readonly PageUser[]): Promise<readonly string[]> {
  const found: string[] = [];
  for await (const [what, ...lists] of comparisonsOf(page, own)) {
    const [shown = [], stored = []] = lists.map((list) => list.map((item) => JSON.stringify(item)));
    const at = [...shown, undefined].findIndex((item, place) => item !== stored[place]);
    if (at >= 0) found.push(`${what} has ${shown[at] ?? 'nothing'} instead of ${stored[at] ?? 'nothing'}`);
  }
  return found;
}

async function* comparisonsOf(page: PageUser, own: readonly PageUser[]): AsyncGenerator<Comparison> {
  const { app } = page;
  const { client } = app;
  const { state } = app.store;
  const known = [...state.conversations.values()].filter(isStored);
  const { conversations } = await answerTo(client.conversations());
  yield [
    'the list',
    known.map((each) => [each.id, ...listed(each)]).sort(),
    conversations.map((each) => [each.conversation, ...listed(each)]).sort(),
  ];
  const progressIn = (list: readonly (Conversation | ConversationEntry)[]) =>
    list
      .filter(({ kind, name }) => kind === 'direct' && name !== deletedAccountName)
      .map(({ name, others }) => [name, others?.read ?? 0])
      .sort();
  yield ['the progress of direct conversations', progressIn(known), progressIn(conversations)];
  yield ['the state of its loads', [state.areThreadsLoaded, state.hasLoadFailed], [true, false]];
  yield* compareDirectory(app);
  const visible = state.outbox.filter(({ to }) => known.some(({ name }) => name === to));
  yield ['the outbox', visible.filter((entry) => entry.state.kind !== 'refused'), []];
  for (const conversation of known) yield* compareMessages(page, conversation);
  const written = own.reduce((sum, each) => sum + each.directMessages - countRefused(each.app), 0);
  yield ['the count of its direct messages', [await countDirect(app, known)], [written]];
  const { threads } = await answerTo(client.ask({ op: 'threads', limit: maxListed }));
  // Beyond the limit, the page may also keep a thread that was opened.
  const [shown = [], stored = []] = [state.followedThreads.slice(0, maxListed), threads].map((list) =>
    list.map(({ root, unread }) => [root.conversation, ...formOf(root), unread]).sort(),
  );
  yield ['the list of threads', shown, stored];
  const open = selectOpen(state);
  if (open !== null && isStored(open)) yield* compareOpen(app, open);
}

function listed({
  name,
  lastSequence,
  unread,
  people,
  preferences,
}: Conversation | ConversationEntry): readonly unknown[] {
  return [
    name,
    lastSequence,
    unread,
    people ?? null,
    preferences?.section ?? '',
    preferences?.unreadFrom ?? 0,
  ];
}

/** The page need not know everybody, since a registration causes no event. In a large team, it knows only those whom it shows. */
async function* compareDirectory(app: App): AsyncGenerator<Comparison> {
  const { client, store } = app;
  const { isLargeTeam } = store.state;
  const matters = (name: string): boolean => !isLargeTeam || partnersOf(app).includes(name);
  const { people } = await answerTo(client.ask({ op: 'people' }));
  const known = store.state.people;
  const stored = people.filter((person) => known.has(person.name) || Object.keys(person).length > 1);
  const [shownPeople = [], storedPeople = []] = [[...known.values()], stored].map((list) =>
    list
      .filter(({ name }) => matters(name))
      .map((person) => [person.name, person])
      .sort(),
  );
  yield ['the directory', shownPeople, storedPeople];
  const { online } = await answerTo(client.ask({ op: 'online' }));
  const [shownOnline = [], storedOnline = []] = [[...store.state.online], online.map(({ name }) => name)].map(
    (names) => names.filter(matters).sort(),
  );
  yield ['the list of who is online', shownOnline, storedOnline];
  const { groups } = await answerTo(client.ask({ op: 'groups', joined: true }));
  const [own = [], joined = []] = [[...store.state.groups.values()], groups].map((list) =>
    list
      .filter((group) => group.joined)
      .map(({ conversation, name, topic, owner, members }) => [conversation, name, topic, owner, members])
      .sort(),
  );
  yield ['the list of groups', own, joined];
}

function countRefused({ store }: App): number {
  return store.state.outbox.filter(({ to, state }) => state.kind === 'refused' && !to.startsWith('#')).length;
}

/** The user's messages that are stored. */
async function countDirect({ client, store }: App, known: readonly Conversation[]): Promise<number> {
  let count = 0;
  for (const { id } of known.filter(({ kind }) => kind === 'direct')) {
    const { messages } = await answerTo(client.history(id, { limit: 10_000 }));
    count += messages.filter(({ from }) => from === store.state.me).length;
  }
  return count;
}

async function* compareMessages(
  { app: { client, store }, device }: PageUser,
  { id, window, read, isMentioned }: Conversation,
): AsyncGenerator<Comparison> {
  const { messages } = await answerTo(client.history(id, { limit: 10_000 }));
  const isOpen = id === store.state.openId;
  const from = (window.messages[0]?.sequence ?? 1) - 1;
  const isWhole = isOpen || (window.messages.length > 0 && !window.hasNewer);
  const stored = messages.slice(from, isWhole ? undefined : from + window.messages.length);
  yield [id, window.messages.map(formOf), stored.map(formOf)];
  const mentions = ({ thread, text }: MessageEntry): boolean => thread === undefined && text.endsWith('@all');
  // The page may keep the mark of a mention that was edited or deleted.
  if (messages.slice(read).some(mentions)) yield [`the mark for mentions in ${id}`, [isMentioned], [true]];
  const own = messages
    .filter(({ text }) => text.includes(device))
    .map(({ text }) => Number.parseInt(text, 10));
  yield [`the order of its messages in ${id}`, own, [...new Set(own)].sort((a, b) => a - b)];
}

async function* compareOpen(
  { client, store }: App,
  { id: conversation, kind, name }: Conversation,
): AsyncGenerator<Comparison> {
  const { details, thread } = store.state;
  const textsOf = (messages: readonly MessageEntry[]) =>
    messages.map(({ sequence, text }) => [sequence, text]);
  const pins = await answerTo(client.ask({ op: 'pins', conversation }));
  yield ['the list of pins', textsOf(details.pins), textsOf(pins.messages)];
  if (kind === 'group') {
    const roleOf = (member: MemberEntry) => [member.name, member.owner];
    const { members } = await answerTo(client.members(name.slice(1)));
    // Of a large group, the page has the first members and its own user.
    const loaded = members.filter((member, at) => at <= firstMembers || member.name === store.state.me);
    yield ['the list of members', details.members.map(roleOf), loaded.map(roleOf)];
    yield ['the number of members', [details.memberCount], [members.length]];
  }
  // The page reports a thread that it could not load.
  if (thread === null || thread.state === 'failed') return;
  const { messages } = await answerTo(client.ask({ op: 'thread', conversation, sequence: thread.root }));
  yield ['the open thread', textsOf(thread.messages), textsOf(messages)];
}

function formOf({ sequence, text, reactions = [], replies }: MessageEntry): readonly unknown[] {
  return [sequence, text, reactions, replies?.count ?? 0];
}

async function answerTo<Value>(
  request: Promise<
    | { readonly kind: 'receipt'; readonly value: Value }
    | { readonly kind: 'rejection' | 'unknown'; readonly text: string }
  >,
): Promise<Value> {
  const outcome = await request;
  if (outcome.kind !== 'receipt') throw new Error(outcome.text);
  return outcome.value;
}
