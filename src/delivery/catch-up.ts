/**
 * Reads an account's messages and amendments from the store as one stream: merged over its conversations by log index. Reads in pages, as
 * the consumer asks, and holds one page for each conversation.
 */

import { groupMark, lobbyName } from '../base/addresses.ts';
import type { Clock } from '../base/clock.ts';
import { MinHeap } from '../base/min-heap.ts';
import { flatMapInSlices, sliceItems } from '../base/slices.ts';
import { decodeAmendment } from '../chat/codecs/amendment-codec.ts';
import { decodeMessage } from '../chat/codecs/message-codec.ts';
import { amendmentStream } from '../chat/conversations/amendments.ts';
import type { Amendment } from '../chat/vocabulary/amendment-types.ts';
import type { AccountId, ConversationId, Message } from '../chat/vocabulary/types.ts';
import type { ConversationView } from '../chat/vocabulary/view.ts';
import type { StreamRecord } from '../store/state-store.ts';
import {
  firstAfter,
  type IndexedStream,
  readExisting,
  type StreamPorts,
  type StreamTail,
} from './indexed-streams.ts';
import type { AmendmentPush, DeliveryView, Push } from './ports.ts';
import { amendmentPushOf, nameOf, type PresentMessage, presentForms } from './present-form.ts';
import type { SharedPushes } from './shared-pushes.ts';
import { backlogsToSkip } from './skipping.ts';

/** Records held at once over all streams; at least one for each. */
const heldRecords = 512;
const pageRecordsMax = 64;
export type SkipListener = (conversation: ConversationId) => void;

/**
 * Where to begin: after the delivered cursors, or after a log index. The lobby has no delivered cursors, so it always uses a log index;
 * `lobbyAfter` null: skip its earlier messages.
 */
export type Start =
  | {
      readonly kind: 'delivered';
      readonly delivered: (conversation: ConversationView) => number;
      readonly lobbyAfter: number | null;
    }
  | { readonly kind: 'after'; readonly index: number };

export interface CatchUpPorts extends StreamPorts {
  readonly sharedPushes?: SharedPushes;
  readonly clock: Pick<Clock, 'after'>;
}

/** An entry of a page. Amendments become pushes only when they are delivered, since a later one may supersede them. */
type Item =
  | { readonly kind: 'message'; readonly index: number; readonly push: Push }
  | { readonly kind: 'amendment'; readonly index: number; readonly amendment: Amendment };

interface Source extends IndexedStream {
  readonly decode: (records: readonly StreamRecord[]) => Promise<readonly Item[]>;
}

interface Wanted extends StreamTail {
  readonly source: Source;
}

interface Feed {
  readonly source: Source;
  /** Next sequence to read. */
  next: number;
  page: readonly Item[];
  /** Position in `page`. */
  at: number;
}

/**
 * Yields the account's messages after `start` and its amendments after the log index `amendedAfter` (null: none), ascending by index.
 * Covers everything that the view contains at the first `next`. With `onSkipped`, a long backlog yields only its newest message.
 * `liveAfter`: the caller gets everything after this index as events, so it may be left out.
 */
export async function* readMissed(
  ports: CatchUpPorts,
  account: AccountId,
  start: Start,
  amendedAfter: number | null = null,
  onSkipped?: SkipListener,
  liveAfter = Number.POSITIVE_INFINITY,
): AsyncGenerator<Push | AmendmentPush, void, void> {
  const wantedIn = (conversation: ConversationView): readonly Wanted[] => [
    ...messageFeed(ports, conversation, account, start),
    ...amendmentFeed(ports, conversation, amendedAfter),
  ];
  let visited = 0;
  const wantedOutsideGroups = (conversation: ConversationView): readonly Wanted[] => {
    visited++;
    return conversation.kind === 'group' ? [] : wantedIn(conversation);
  };
  // Groups are read at once, since the account may leave them.
  const inGroups = ports.view.groupsOf(account).flatMap(wantedIn);
  const own = ports.view.conversationsOf(account);
  let wanted = inGroups.concat(await flatMapInSlices(own, wantedOutsideGroups, ports.clock));
  // A new message in a later slice must not overtake one that an earlier slice has missed.
  const until = visited > sliceItems ? liveAfter : Number.POSITIVE_INFINITY;
  if (onSkipped !== undefined) {
    const messages = wanted.filter(({ source }) => source.stream === source.conversation);
    const long = await backlogsToSkip(ports, messages);
    const skipped = new Set(long.map(({ source }) => source.conversation));
    for (const id of skipped) onSkipped(id);
    wanted = [
      ...wanted.filter(({ source }) => !skipped.has(source.conversation)),
      // Its acknowledgement moves the delivered cursor.
      ...long.map(({ source }) => ({ source, first: source.last, after: null })),
    ];
  }
  const pageRecords = Math.max(
    1,
    Math.min(pageRecordsMax, Math.floor(heldRecords / Math.max(1, wanted.length))),
  );
  const nextIndex = (feed: Feed): number => feed.page[feed.at]?.index ?? 0;
  const heads = new MinHeap<Feed>((a, b) => nextIndex(a) - nextIndex(b));
  for (const one of wanted) {
    const feed = await openFeed(ports, one, pageRecords);
    if (feed.page.length > 0) heads.push(feed);
  }
  for (let feed = heads.pop(); feed !== undefined; feed = heads.pop()) {
    const item = feed.page[feed.at];
    if (item === undefined) continue;
    if (item.index > until) return;
    const push = item.kind === 'amendment' ? amendmentPushOf(ports.view, item.amendment) : item.push;
    const isKnown =
      push === null ||
      (push.kind === 'message' &&
        start.kind === 'delivered' &&
        isAcknowledged(ports.view, account, push.message));
    if (!isKnown) yield push;
    feed.at += 1;
    if (feed.at < feed.page.length || (await fill(ports, feed, pageRecords))) heads.push(feed);
  }
}

/** With its first page. */
async function openFeed(ports: CatchUpPorts, { source, first, after }: Wanted, limit: number): Promise<Feed> {
  const recent =
    after === null ? null : (ports.recent?.after(source.stream, after, source.last, limit) ?? null);
  // The conversation may have been deleted while an earlier feed was opened.
  if (recent !== null && ports.view.conversation(source.conversation) !== undefined) {
    const least = Math.max(first, source.first());
    const page = await itemsOf(
      ports,
      recent.filter(({ sequence }) => sequence >= least),
    );
    return { source, next: source.last + 1, page, at: 0 };
  }
  const behind = after === null ? 1 : await firstAfter(ports, source, after);
  const feed: Feed = { source, next: Math.max(first, behind), page: [], at: 0 };
  await fill(ports, feed, limit);
  return feed;
}

/** None if the reader has all messages. */
function messageFeed(
  ports: CatchUpPorts,
  conversation: ConversationView,
  account: AccountId,
  start: Start,
): readonly Wanted[] {
  if (!hasMore(conversation, start)) return [];
  const joined = conversation.joinedBehind(account) + 1;
  const source = messagesOf(ports, conversation);
  const from = positionOf(conversation, start);
  return from.kind === 'index'
    ? [{ source, first: joined, after: from.index }]
    : [{ source, first: Math.max(joined, from.sequence + 1), after: null }];
}

/** Where the reading of a conversation begins: after a log index or a sequence. */
type Position =
  | { readonly kind: 'index'; readonly index: number }
  | { readonly kind: 'sequence'; readonly sequence: number };

function positionOf(conversation: ConversationView, start: Start): Position {
  if (start.kind === 'after') return { kind: 'index', index: start.index };
  const isLobby = conversation.kind === 'lobby';
  if (isLobby && start.lobbyAfter !== null) return { kind: 'index', index: start.lobbyAfter };
  return { kind: 'sequence', sequence: isLobby ? conversation.lastSequence : start.delivered(conversation) };
}

function messagesOf(ports: CatchUpPorts, { id, kind, lastSequence, lastIndex }: ConversationView): Source {
  return {
    conversation: id,
    stream: id,
    identity: identityOf(id, kind, lastIndex),
    first: () => ports.view.conversation(id)?.firstSequence ?? 1,
    last: lastSequence,
    indexOf: (sequence, record) => decodeMessage(id, sequence, record).index,
    decode: (records) =>
      itemsOf(
        ports,
        records.map(
          (one) => ports.sharedPushes?.decode(id, one) ?? decodeMessage(id, one.sequence, one.record),
        ),
      ),
  };
}

async function itemsOf(ports: CatchUpPorts, sent: readonly Message[]): Promise<readonly Item[]> {
  const present = await presentForms(ports, sent);
  return present.map((one) => {
    const push = pushOf(ports.view, one);
    return { kind: 'message', index: one.message.index, push: ports.sharedPushes?.share(push) ?? push };
  });
}

function amendmentFeed(
  { view }: CatchUpPorts,
  { id, kind }: ConversationView,
  after: number | null,
): readonly Wanted[] {
  if (after === null) return [];
  const head = view.amendmentsOf(id);
  if (head === undefined || head.lastIndex <= after) return [];
  const amendmentAt = (revision: number, record: Uint8Array) => decodeAmendment(id, revision, record);
  const source: Source = {
    conversation: id,
    stream: amendmentStream(id),
    identity: identityOf(amendmentStream(id), kind, head.lastIndex),
    first: () => view.retentionOf(id)?.firstRevision ?? 1,
    last: head.lastRevision,
    indexOf: (revision, record) => amendmentAt(revision, record).index,
    decode: async (records) =>
      records
        .map(({ sequence, record }) => amendmentAt(sequence, record))
        .map((amendment) => ({ kind: 'amendment', index: amendment.index, amendment })),
  };
  return [{ source, first: source.first(), after }];
}

/** Only a direct conversation can begin anew under its id, when an import restores its deleted members. */
function identityOf(stream: string, kind: ConversationView['kind'], lastIndex: number): string {
  return kind === 'direct' ? `${stream}@${lastIndex}` : stream;
}

function hasMore(conversation: ConversationView, start: Start): boolean {
  const position = positionOf(conversation, start);
  return position.kind === 'index'
    ? conversation.lastIndex > position.index
    : conversation.lastSequence > position.sequence;
}

/** Loads the next page; false at the end of the stream. */
async function fill(ports: CatchUpPorts, feed: Feed, limit: number): Promise<boolean> {
  const { source } = feed;
  if (feed.next > source.last) return false;
  const records = await readExisting(ports, source, feed.next, source.last, limit);
  feed.page = await source.decode(records);
  feed.at = 0;
  feed.next = (records.at(-1)?.sequence ?? feed.next) + 1;
  return records.length > 0;
}

/** Whether the message was delivered out of order. */
function isAcknowledged(
  view: DeliveryView,
  account: AccountId,
  { conversation, sequence }: Message,
): boolean {
  const current = view.conversation(conversation);
  return current !== undefined && current.kind !== 'lobby' && current.isDelivered(account, sequence);
}

function pushOf(view: DeliveryView, { message, state }: PresentMessage): Push {
  return {
    kind: 'message',
    message,
    fromName: nameOf(view, message.from),
    toName: addressOf(view, message),
    state,
    forms: {},
  };
}

/** What a message was sent to, by its current name: a user, or a group with its `#`. */
export function addressOf(
  view: Pick<DeliveryView, 'accountById' | 'conversation'>,
  { conversation, to }: Message,
): string {
  if (to !== null) return nameOf(view, to);
  const group = view.conversation(conversation);
  return groupMark + (group?.kind === 'group' ? group.name : lobbyName);
}
