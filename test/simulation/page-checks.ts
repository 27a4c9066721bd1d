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

export async function checkPages(
  world: World,
  pages: readonly PageUser[],
  hasRetention: boolean,
): Promise<readonly Violation[]> {
  if (pages.length === 0) return [];
  // A page that was offline makes its changes late, and the others catch up only then.
  await world.run(world.nowMs + CATCH_UP_MS, () => pages.every(({ app }) => app.client.pending === 0));
  // Pages look for expired messages only once an hour.
  if (hasRetention) for (const { app, isLoggedIn } of pages) if (isLoggedIn) void app.chat.reader.list();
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
  const withOrphans = await findOrphanedReplies(app, known);
  const listed = (id: string, each: Conversation | ConversationEntry) => [
    id,
    ...formInList(withOrphans.has(id) ? { ...each, unread: 0 } : each),
  ];
  yield [
    'the list',
    known.map((each) => listed(each.id, each)).sort(),
    conversations.map((each) => listed(each.conversation, each)).sort(),
  ];
  const progressIn = (list: readonly (Conversation | ConversationEntry)[]) =>
    list
      .filter(({ kind, name }) => kind === 'direct' && name !== deletedAccountName)
      .filter((each) => !withOrphans.has('id' in each ? each.id : each.conversation))
      .map(({ name, others }) => [name, others?.read ?? 0])
      .sort();
  yield ['the progress of direct conversations', progressIn(known), progressIn(conversations)];
  yield ['the state of its loads', [state.areThreadsLoaded, state.hasLoadFailed], [true, false]];
  yield* compareDirectory(app);
  const visible = state.outbox.filter(({ to }) => known.some(({ name }) => name === to));
  yield ['the outbox', visible.filter((entry) => entry.state.kind !== 'refused'), []];
  for (const conversation of known) yield* compareMessages(page, conversation);
  const written = own.reduce((sum, each) => sum + each.directMessages - countRefused(each.app), 0);
  // Expired messages can no longer be counted.
  if (known.every(({ firstSequence }) => firstSequence === 1))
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

/**
 * Ids of the conversations with replies that have outlived their root. Whether those count as read depends on whether the page got them
 * before the root expired.
 */
async function findOrphanedReplies(
  { client }: App,
  known: readonly Conversation[],
): Promise<ReadonlySet<string>> {
  const ids = new Set<string>();
  for (const { id, firstSequence } of known.filter((each) => each.firstSequence > 1)) {
    const { messages } = await answerTo(client.history(id, { limit: 10_000 }));
    if (messages.some(({ replyTo = firstSequence }) => replyTo < firstSequence)) ids.add(id);
  }
  return ids;
}

function formInList({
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
  const first = messages[0]?.sequence ?? 1;
  const from = Math.max(0, (window.messages[0]?.sequence ?? first) - first);
  const isWhole = isOpen || (window.messages.length > 0 && !window.hasNewer);
  const stored = messages.slice(from, isWhole ? undefined : from + window.messages.length);
  yield [id, window.messages.map(formOf), stored.map(formOf)];
  const mentions = ({ replyTo, text }: MessageEntry): boolean =>
    replyTo === undefined && text.endsWith('@all');
  // The page may keep the mark of a mention that was edited or deleted.
  if (messages.filter(({ sequence }) => sequence > read).some(mentions))
    yield [`the mark for mentions in ${id}`, [isMentioned], [true]];
  const own = messages
    .filter(({ text }) => text.includes(device))
    .map(({ text }) => Number.parseInt(text, 10));
  yield [`the order of its messages in ${id}`, own, [...new Set(own)].sort((a, b) => a - b)];
}

async function* compareOpen(
  { client, store }: App,
  { id: conversation, kind, name, firstSequence }: Conversation,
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
  // The page reports a thread that it could not load, or that has expired.
  if (thread === null || thread.state === 'failed' || thread.root < firstSequence) return;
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
