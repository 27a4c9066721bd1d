/**
 * Exports the whole chat as the records of docs/export.md, all of one log index: the state in memory is frozen at once, and messages are read
 * afterwards up to the frozen ends of their conversations. Lines use names instead of ids, so that clusters with the same content give the same text.
 */

import { groupMark } from '../../base/addresses.ts';
import type { Clock } from '../../base/clock.ts';
import { DigestTable } from '../../base/digest-table.ts';
import { CodedError } from '../../base/errors.ts';
import { flatMapInSlices, inSlices, sortInSlices } from '../../base/slices.ts';
import { decodeAmendment } from '../../chat/codecs/amendment-codec.ts';
import { decodeMessage } from '../../chat/codecs/message-codec.ts';
import { amendmentStream } from '../../chat/conversations/amendments.ts';
import { endsOf, lobbyId } from '../../chat/conversations/conversation.ts';
import type { AmendedMessage } from '../../chat/vocabulary/amendment-types.ts';
import type { FileDescription } from '../../chat/vocabulary/file-types.ts';
import type { FrozenConversation, FrozenState } from '../../chat/vocabulary/frozen-state.ts';
import type { Origin } from '../../chat/vocabulary/import-types.ts';
import type {
  AccountId,
  ConversationId,
  MembershipData,
  Message,
  MessageBody,
  ReceiptData,
} from '../../chat/vocabulary/types.ts';
import type { ChatView, GroupView } from '../../chat/vocabulary/view.ts';
import { deletedMessageText } from '../../protocol/requests.ts';
import type { StateStore } from '../../store/state-store.ts';
import { ExportedAccounts } from './exported-accounts.ts';
import { ExportedSettings } from './exported-settings.ts';
import { ExportedThreads } from './exported-threads.ts';
import { type ExportLine, type FileSource, fileLines } from './file-exporter.ts';

export const exportVersion = 1;

const pageRecords = 256;
const cutShort = 'A conversation was deleted while it was exported: try again.';

type GroupHead = ReturnType<typeof headOf>;

export class Exporter {
  readonly #store: Pick<StateStore, 'readStream'>;
  readonly #files: FileSource | null;
  readonly #clock: Pick<Clock, 'after'>;
  /** Manifests whose content was written. */
  readonly #written = new DigestTable();
  readonly #state: FrozenState;
  readonly #accounts: ExportedAccounts;
  readonly #settings: ExportedSettings;
  /** Parallel to the frozen groups. */
  readonly #groups: readonly GroupHead[];
  readonly #origins: Iterable<Origin>;

  /** Freezes the state: create it after a read barrier, for one export. `files` null: without the content of files. */
  constructor(
    view: ChatView,
    store: Pick<StateStore, 'readStream'>,
    files: FileSource | null,
    clock: Pick<Clock, 'after'>,
  ) {
    this.#store = store;
    this.#files = files;
    this.#clock = clock;
    this.#state = view.frozen();
    this.#accounts = new ExportedAccounts(view, this.#state);
    this.#settings = new ExportedSettings(this.#accounts);
    this.#groups = view.groups().map(headOf);
    this.#origins = view.imports.origins();
  }

  /** Rejects with `CodedError` BUSY when a conversation is deleted meanwhile. */
  async *lines(): AsyncGenerator<ExportLine, void, void> {
    const accounts = this.#accounts;
    const { groups } = this.#state;
    yield { kind: 'conclave-export', version: exportVersion };
    yield* accounts.lines();
    await accounts.readFormer(this.#clock);
    yield* this.#settings.profileLines(this.#store);
    const groupNames = new Map<ConversationId, string>();
    for (const [position, head] of this.#groups.entries()) {
      const group = groups.at(position);
      groupNames.set(group.id, groupMark + head.name);
      yield this.#groupLine(head, group);
      yield* this.#shared(group, groupMark + head.name);
    }
    yield* this.#lobby();
    yield* this.#directs();
    for (const origin of this.#origins)
      yield this.#settings.originLine(origin, groupNames.get(origin.conversation) ?? null);
    // Marks the export as complete.
    yield { kind: 'end' };
  }

  async *#shared(conversation: FrozenConversation, name: string): AsyncGenerator<ExportLine, void, void> {
    for (const membership of conversation.memberships) {
      if (this.#accounts.has(membership.account)) yield this.#memberLine(membership, name);
    }
    yield* this.#messages(conversation, name);
  }

  async *#lobby(): AsyncGenerator<ExportLine, void, void> {
    const { lobby } = this.#state;
    const name = groupMark + lobbyId;
    for (const account of this.#accounts.ids()) {
      const membership = lobby.membership(account);
      if (membership !== undefined) yield this.#memberLine(membership, name);
    }
    yield* this.#messages({ ...lobby, memberships: [] }, name);
  }

  /** Writes direct conversations in the order of their first exported member's name, then the receipts. */
  async *#directs(): AsyncGenerator<ExportLine, void, void> {
    const { directs } = this.#state;
    const accounts = this.#accounts;
    // Linked lists of positions, one for each account.
    const first = new Int32Array(accounts.count + 1).fill(-1);
    const next = new Int32Array(directs.size);
    const ids: ConversationId[] = [];
    for await (const slice of inSlices(directs.all(), this.#clock)) {
      for (const { id, memberships } of slice) {
        const members = memberships.map(({ account }) => accounts.positionOf(account));
        const firstMember = Math.min(accounts.count, ...members);
        next[ids.length] = first[firstMember] ?? -1;
        first[firstMember] = ids.length;
        ids.push(id);
      }
    }
    const withReceipts = new Set(accounts.receipts.map(({ conversation }) => conversation));
    const namesForReceipts = new Map<ConversationId, readonly string[]>();
    for (const head of first.subarray(0, accounts.count).filter((position) => position >= 0)) {
      const own: ConversationId[] = [];
      for (let position = head; position >= 0; position = next[position] ?? -1) own.push(ids[position] ?? '');
      for (const id of await this.#inOrder(own)) {
        const names = yield* this.#direct(directs.byId(id));
        if (withReceipts.has(id)) namesForReceipts.set(id, names);
      }
    }
    for (const receipt of accounts.receipts) {
      const names = namesForReceipts.get(receipt.conversation);
      const canBecomeDue = receipt.due || accounts.has(receipt.to);
      if (names !== undefined && canBecomeDue) yield this.#receiptLine(receipt, names);
    }
  }

  /** Returns the names of its two accounts. */
  async *#direct(direct: FrozenConversation): AsyncGenerator<ExportLine, readonly string[], void> {
    const accounts = this.#accounts;
    const ends = endsOf(direct.id);
    for (const end of ends) yield* accounts.introduce(end);
    const names = ends.map((end) => accounts.nameOf(end)).sort();
    const places = direct.memberships
      .filter(({ account }) => accounts.has(account))
      .map((membership) => this.#membership(membership))
      .sort((a, b) => (a.account < b.account ? -1 : 1));
    yield { kind: 'direct', ends: names, places };
    yield* this.#messages(direct, names);
    return names;
  }

  async *#messages(
    { id, firstSequence, lastSequence, memberships }: FrozenConversation,
    conversation: string | readonly string[],
  ): AsyncGenerator<ExportLine, void, void> {
    const state = this.#state;
    const ageMs = state.retentionOf(id)?.ageMs ?? null;
    const details = state.detailsOf(id);
    const timePeaks = new Set(details.timePeaks);
    const threads = await ExportedThreads.read(state.threads, id, this.#accounts, this.#clock);
    if (ageMs !== null || firstSequence > 1)
      yield { kind: 'kept', conversation, ageMs, first: firstSequence };
    for (let from = firstSequence; from <= lastSequence; from += pageRecords) {
      const to = Math.min(lastSequence, from + pageRecords - 1);
      const records = await this.#store.readStream(id, { from, to, limit: pageRecords });
      if (records.length !== to - from + 1) {
        throw new CodedError('BUSY', cutShort);
      }
      for (const { sequence, record } of records) {
        const amended = state.amended(id, sequence);
        const sent = decodeMessage(id, sequence, record);
        const message = amended === undefined ? sent : await this.#present(sent, amended);
        for (const end of [message.from, message.to]) {
          // Checked here, since delegating to a generator costs several promises.
          if (end !== null && !this.#accounts.has(end)) yield* this.#accounts.introduce(end);
        }
        if (message.body.kind === 'file') yield* this.#content(message.body.file);
        const line = this.#messageLine(message, conversation);
        yield {
          ...line,
          ...(threads.isReply(sequence) ? { inThread: true } : {}),
          ...(timePeaks.has(sequence - 1) ? { stepsBack: true } : {}),
        };
        if (amended !== undefined) yield* this.#amended(amended, conversation);
      }
    }
    const members = new Set(memberships.map(({ account }) => account));
    yield* this.#settings.linesOf({ details, threads: threads.followed() }, conversation);
    const preferences = Iterator.from(state.preferencesIn(id)).filter(
      ({ account }) => id === lobbyId || members.has(account),
    );
    yield* await this.#settings.preferenceLines(preferences, conversation, this.#clock);
  }

  /** The message as it was when the export began, without deleted text. */
  async #present(message: Message, { isDeleted, textRevision }: AmendedMessage): Promise<Message> {
    if (isDeleted) return { ...message, body: { kind: 'text', text: deletedMessageText } };
    if (textRevision === 0) return message;
    const range = { from: textRevision, to: textRevision, limit: 1 };
    const [found] = await this.#store.readStream(amendmentStream(message.conversation), range);
    if (found === undefined) throw new CodedError('BUSY', cutShort);
    const { change } = decodeAmendment(message.conversation, textRevision, found.record);
    if (change.kind !== 'text') return message;
    return { ...message, body: { ...message.body, kind: 'text', text: change.text } };
  }

  *#amended(
    { sequence, isDeleted: deleted, editedMs, reactions: given }: AmendedMessage,
    conversation: string | readonly string[],
  ): Generator<ExportLine, void, void> {
    for (const account of given.flatMap(({ accounts }) => accounts)) yield* this.#accounts.introduce(account);
    const reactions = given.map(({ reaction, accounts }) => ({
      reaction,
      accounts: accounts.map((account) => this.#accounts.nameOf(account)),
    }));
    yield { kind: 'amended', conversation, sequence, deleted, editedMs, reactions };
  }

  /** Writes a file once, before the first message that refers to it. */
  async *#content({ manifest }: FileDescription): AsyncGenerator<ExportLine, void, void> {
    if (this.#files === null || this.#written.has(manifest)) return;
    this.#written.set(manifest);
    yield* fileLines(this.#files, manifest);
  }

  #receiptLine(receipt: ReceiptData, conversation: readonly string[]): ExportLine {
    const { number, sequence, due } = receipt;
    const [from, to] = [this.#accounts.nameOf(receipt.from), this.#accounts.nameOf(receipt.to)];
    return { kind: 'receipt', from, number, to, conversation, sequence, due };
  }

  /** Orders direct conversations by the other member: accounts by UUID, then deleted accounts by number, then unnumbered ones by id. */
  async #inOrder(ids: readonly ConversationId[]): Promise<readonly ConversationId[]> {
    const accounts = this.#accounts;
    const rank = (ends: readonly AccountId[]): readonly [number, string | number] => {
      const deleted = ends.find((end) => !accounts.has(end));
      const names = ends.map((end) => accounts.nameOf(end));
      if (deleted === undefined) return [0, names.sort().join(' ')];
      const number = accounts.numberOf(deleted);
      return number === undefined ? [2, deleted] : [1, number];
    };
    const ranked = await flatMapInSlices(ids, (id) => [{ id, rank: rank(endsOf(id)) }], this.#clock);
    const sorted = await sortInSlices(
      ranked,
      (a, b) => a.rank[0] - b.rank[0] || (a.rank[1] < b.rank[1] ? -1 : 1),
      this.#clock,
    );
    return sorted.map(({ id }) => id);
  }

  /** Guests are not exported: their groups go to the member who would inherit them. */
  #groupLine(head: GroupHead, { memberships }: FrozenConversation): ExportLine {
    const { name, alias, owner, passwordHash, createdMs, address, visibility } = head;
    const heir = [owner, ...(owner === null ? [] : memberships.map(({ account }) => account))].find(
      (account) => account !== null && this.#accounts.has(account),
    );
    const holder = heir == null ? null : this.#accounts.nameOf(heir);
    const alsoCalled = alias === null ? {} : { alias };
    // A kind of its own: an older version would ignore a new field and import the group as public.
    const kind = visibility === 'public' ? 'group' : `${visibility}-group`;
    return { kind, name, ...alsoCalled, owner: holder, passwordHash, createdMs, address };
  }

  #memberLine(membership: MembershipData, conversation: string): ExportLine {
    return { kind: 'member', conversation, ...this.#membership(membership) };
  }

  #membership({ account, joinedBehind, delivered, read, outOfOrderAcks }: MembershipData) {
    return {
      account: this.#accounts.nameOf(account),
      joinedBehind,
      delivered,
      read,
      singles: [...outOfOrderAcks],
    };
  }

  #messageLine(message: Message, conversation: string | readonly string[]): ExportLine {
    const { sequence, from, to, number, replyTo, body, sentMs } = message;
    const receiver = to === null ? null : this.#accounts.nameOf(to);
    return {
      kind: 'message',
      conversation,
      sequence,
      from: this.#accounts.nameOf(from),
      to: receiver,
      number,
      replyTo,
      body: exportedBody(body),
      sentMs,
    };
  }
}

/** Without buttons, which hold a bot's private values and need its webhook. */
function exportedBody(body: MessageBody): MessageBody {
  if (body.kind === 'file') return body;
  const { kind, text, via, manner } = body;
  return { kind, text, ...(via === undefined ? {} : { via }), ...(manner === undefined ? {} : { manner }) };
}

/** Copies the fields, since later entries can change a group. */
function headOf({ name, alias, owner, passwordHash, createdMs, address, visibility }: GroupView) {
  return { name, alias, owner, passwordHash, createdMs, address, visibility };
}
