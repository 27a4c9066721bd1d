/**
 * Exports the whole chat as the records of docs/export.md, all of one log index: rows in memory are copied at once, and messages read
 * afterwards up to the copied ends of their conversations. Accounts are named by UUID, deleted accounts and guests by a number in order of
 * appearance, and conversations by name, so that clusters with the same content give the same text.
 */
import { groupMark } from '../../base/addresses.ts';
import { CodedError } from '../../base/errors.ts';
import { decodeAmendment } from '../../chat/codecs/amendment-codec.ts';
import { decodeMessage } from '../../chat/codecs/message-codec.ts';
import { amendmentStream } from '../../chat/conversations/amendments.ts';
import { lobbyId } from '../../chat/conversations/conversation.ts';
import type { AmendedMessage } from '../../chat/vocabulary/amendment-types.ts';
import type { FileDescription } from '../../chat/vocabulary/file-types.ts';
import type {
  Account,
  AccountId,
  ConversationId,
  MembershipData,
  Message,
  MessageBody,
} from '../../chat/vocabulary/types.ts';
import type { ChatView, ConversationView, FrozenHistory, GroupView } from '../../chat/vocabulary/view.ts';
import { deletedMessageText } from '../../protocol/requests.ts';
import type { StateStore } from '../../store/state-store.ts';
import { uuidFromName } from '../secrets/identifiers.ts';
import { type ConversationSettings, ExportedSettings } from './exported-settings.ts';
import { type ExportLine, type FileSource, fileLines } from './file-exporter.ts';

export const exportVersion = 1;

const pageRecords = 256;
const cutShort = 'A conversation was deleted while it was exported: try again.';

interface Captured {
  readonly id: ConversationId;
  readonly firstSequence: number;
  /** Retention that was set for the conversation; null: the default. */
  readonly ageMs: number | null;
  readonly lastSequence: number;
  readonly memberships: readonly MembershipData[];
  readonly settings: ConversationSettings;
}

type Receipts = ReturnType<ChatView['allReceiptsOf']>;

export class Exporter {
  readonly #view: ChatView;
  readonly #store: Pick<StateStore, 'readStream'>;
  readonly #files: FileSource | null;
  /** Manifests whose content was written. */
  readonly #written = new Set<string>();
  readonly #accounts: readonly Account[];
  readonly #uuids: ReadonlyMap<AccountId, string>;
  readonly #settings: ExportedSettings;
  readonly #history: FrozenHistory;
  /** Names given to deleted accounts, in order of appearance. */
  readonly #deleted = new Map<AccountId, string>();
  readonly #formerUuids: ReadonlyMap<AccountId, string>;
  /** UUID of the cluster's oldest account, deleted or not: unique to the cluster and constant. */
  readonly #seed: string;
  /** Member names of the direct conversations that were written. */
  readonly #directs = new Map<ConversationId, readonly string[]>();

  /** Use one instance per export. `files` null: without the content of files. */
  constructor(view: ChatView, store: Pick<StateStore, 'readStream'>, files: FileSource | null) {
    this.#view = view;
    this.#store = store;
    this.#files = files;
    this.#history = view.frozenHistory();
    this.#accounts = view.accounts().filter(({ kind }) => kind !== 'guest');
    this.#uuids = new Map(this.#accounts.map(({ id, uuid }) => [id, uuid]));
    this.#settings = new ExportedSettings(view, this.#uuids);
    this.#formerUuids = new Map([...view.formerAccounts()].map(({ account, uuid }) => [account, uuid]));
    this.#seed = oldestOf([...this.#uuids, ...this.#formerUuids]);
  }

  /**
   * Exports the state at the time of the call. Call it after a read barrier. Rejects with `CodedError` BUSY when a conversation is deleted
   * meanwhile.
   */
  lines(): AsyncGenerator<ExportLine, void, void> {
    const view = this.#view;
    const heads = this.#accounts.map((account) => this.#accountLine(account));
    const groups = view
      .groups()
      .map((group) => ({ group: this.#groupLine(group), ...this.#capture(group, [...group.members()]) }));
    const lobby = view.conversation(lobbyId);
    const common = lobby === undefined ? [] : [this.#capture(lobby, [...this.#uuids.keys()])];
    const directs = this.#captureDirects();
    const receipts = this.#accounts.flatMap(({ id }) => view.allReceiptsOf(id));
    return this.#write(heads, groups, common, directs, receipts);
  }

  async *#write(
    heads: readonly ExportLine[],
    groups: readonly (Captured & { readonly group: ExportLine })[],
    lobby: readonly Captured[],
    directs: readonly (readonly Captured[])[],
    receipts: Receipts,
  ): AsyncGenerator<ExportLine, void, void> {
    yield { kind: 'conclave-export', version: exportVersion };
    yield* heads;
    yield* this.#settings.profileLines(this.#store);
    for (const { group, ...captured } of groups) {
      yield group;
      yield* this.#shared(captured, `${groupMark}${String(group.name)}`);
    }
    for (const captured of lobby) yield* this.#shared(captured, groupMark + lobbyId);
    for (const own of directs) {
      for (const captured of this.#inOrder(own)) yield* this.#direct(captured);
    }
    for (const receipt of receipts) yield* this.#receipt(receipt);
    yield* this.#settings.originLines;
    // Marks the export as complete.
    yield { kind: 'end' };
  }

  async *#shared(captured: Captured, name: string): AsyncGenerator<ExportLine, void, void> {
    for (const membership of captured.memberships) {
      yield { kind: 'member', conversation: name, ...this.#membership(membership) };
    }
    yield* this.#messages(captured, name);
  }

  async *#direct(captured: Captured): AsyncGenerator<ExportLine, void, void> {
    if (this.#directs.has(captured.id)) return;
    const ends = endsOf(captured.id);
    for (const end of ends) yield* this.#introduce(end);
    const names = ends.map((end) => this.#nameOf(end)).sort();
    this.#directs.set(captured.id, names);
    const places = captured.memberships
      .map((membership) => this.#membership(membership))
      .sort((a, b) => (a.account < b.account ? -1 : 1));
    yield { kind: 'direct', ends: names, places };
    yield* this.#messages(captured, names);
  }

  async *#messages(
    captured: Captured,
    conversation: string | readonly string[],
  ): AsyncGenerator<ExportLine, void, void> {
    const { id, firstSequence, lastSequence, ageMs, settings } = captured;
    const timePeaks = new Set(settings.details.timePeaks);
    const threads = this.#history.threadsIn(id);
    const threadReplies = new Set(threads.flatMap(({ replies }) => replies));
    if (ageMs !== null || firstSequence > 1)
      yield { kind: 'kept', conversation, ageMs, first: firstSequence };
    for (let from = firstSequence; from <= lastSequence; from += pageRecords) {
      const to = Math.min(lastSequence, from + pageRecords - 1);
      const records = await this.#store.readStream(id, { from, to, limit: pageRecords });
      if (records.length !== to - from + 1) {
        throw new CodedError('BUSY', cutShort);
      }
      for (const { sequence, record } of records) {
        const amended = this.#history.amended(id, sequence);
        const sent = decodeMessage(id, sequence, record);
        const message = amended === undefined ? sent : await this.#present(sent, amended);
        yield* this.#introduce(message.from);
        if (message.to !== null) yield* this.#introduce(message.to);
        if (message.body.kind === 'file') yield* this.#content(message.body.file);
        const line = this.#messageLine(message, conversation);
        yield {
          ...line,
          ...(threadReplies.has(sequence) ? { inThread: true } : {}),
          ...(timePeaks.has(sequence - 1) ? { stepsBack: true } : {}),
        };
        if (amended !== undefined) yield* this.#amended(amended, conversation);
      }
    }
    yield* this.#settings.linesOf(settings, threads, conversation);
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
    for (const account of given.flatMap(({ accounts }) => accounts)) yield* this.#introduce(account);
    const reactions = given.map(({ reaction, accounts }) => ({
      reaction,
      accounts: accounts.map((account) => this.#nameOf(account)),
    }));
    yield { kind: 'amended', conversation, sequence, deleted, editedMs, reactions };
  }

  /** Writes a file once, before the first message that refers to it. */
  async *#content({ manifest }: FileDescription): AsyncGenerator<ExportLine, void, void> {
    if (this.#files === null || this.#written.has(manifest)) return;
    this.#written.add(manifest);
    yield* fileLines(this.#files, manifest);
  }

  *#receipt(receipt: Receipts[number]): Generator<ExportLine, void, void> {
    const conversation = this.#directs.get(receipt.conversation);
    if (conversation === undefined) return;
    const { number, sequence, due } = receipt;
    const [from, to] = [this.#nameOf(receipt.from), this.#nameOf(receipt.to)];
    yield { kind: 'receipt', from, number, to, conversation, sequence, due };
  }

  /** Numbers a deleted account at its first appearance. */
  *#introduce(account: AccountId): Generator<ExportLine, void, void> {
    if (this.#uuids.has(account) || this.#deleted.has(account)) return;
    const name = `deleted-${this.#deleted.size + 1}`;
    this.#deleted.set(account, name);
    const uuid = this.#formerUuids.get(account) ?? uuidFromName(this.#seed, String(account));
    yield { kind: 'deleted-account', account: name, uuid };
  }

  #nameOf(account: AccountId): string {
    return this.#uuids.get(account) ?? this.#deleted.get(account) ?? 'deleted';
  }

  /** Orders conversations by the other member: accounts by UUID, then deleted accounts by number, then unnumbered ones by id. */
  #inOrder(own: readonly Captured[]): readonly Captured[] {
    const rank = ({ id }: Captured): readonly [number, string | number] => {
      const deleted = endsOf(id).find((end) => !this.#uuids.has(end));
      if (deleted === undefined)
        return [
          0,
          endsOf(id)
            .map((end) => this.#nameOf(end))
            .sort()
            .join(' '),
        ];
      const number = this.#deleted.get(deleted)?.slice('deleted-'.length);
      return number === undefined ? [2, deleted] : [1, Number(number)];
    };
    return [...own]
      .map((captured) => ({ captured, rank: rank(captured) }))
      .sort((a, b) => a.rank[0] - b.rank[0] || (a.rank[1] < b.rank[1] ? -1 : 1))
      .map(({ captured }) => captured);
  }

  /** Those of each account; both members share one copy. */
  #captureDirects(): readonly (readonly Captured[])[] {
    const copies = new Map<ConversationId, Captured>();
    return this.#accounts.map(({ id }) =>
      this.#view
        .conversationsOf(id)
        .filter((conversation) => conversation.kind === 'direct')
        .map((direct) => {
          const copy = copies.get(direct.id) ?? this.#capture(direct, direct.members);
          copies.set(direct.id, copy);
          return copy;
        }),
    );
  }

  /** Copies the conversation's rows, with the memberships of exported accounts. */
  #capture(conversation: ConversationView, members: readonly AccountId[]): Captured {
    const memberships: MembershipData[] = [];
    for (const member of members) {
      const membership = conversation.membership(member);
      if (membership === undefined || !this.#uuids.has(member)) continue;
      const { account, joinedIndex, joinedBehind, delivered, read, outOfOrderAcks } = membership;
      memberships.push({
        account,
        joinedIndex,
        joinedBehind,
        delivered,
        read,
        outOfOrderAcks: [...outOfOrderAcks],
      });
    }
    const { id, firstSequence, lastSequence } = conversation;
    const ageMs = this.#view.retentionOf(id)?.ageMs ?? null;
    const settings = this.#settings.capture(id, members);
    return { id, firstSequence, lastSequence, ageMs, memberships, settings };
  }

  #accountLine(account: Account): ExportLine {
    const { kind, uuid, name, displayName, email, passwordHash, createdMs } = account;
    const sent = this.#view.sentBy(account.id);
    return {
      kind: 'account',
      account: uuid,
      accountKind: kind,
      name,
      displayName,
      email,
      passwordHash,
      createdMs,
      sent,
      ...(this.#view.isDisabled(account.id) ? { disabled: true } : {}),
    };
  }

  /** Guests are not exported: their groups go to the member who would inherit them. */
  #groupLine(group: GroupView): ExportLine {
    const { name, alias, owner, passwordHash, createdMs, address, visibility } = group;
    const heir = [owner, ...(owner === null ? [] : group.members())].find(
      (account) => account !== null && this.#uuids.has(account),
    );
    const holder = heir == null ? null : this.#nameOf(heir);
    const alsoCalled = alias === null ? {} : { alias };
    // A kind of its own: an older version would ignore a new field and import the group as public.
    const kind = visibility === 'public' ? 'group' : `${visibility}-group`;
    return { kind, name, ...alsoCalled, owner: holder, passwordHash, createdMs, address };
  }

  #membership({ account, joinedBehind, delivered, read, outOfOrderAcks }: MembershipData) {
    return { account: this.#nameOf(account), joinedBehind, delivered, read, singles: [...outOfOrderAcks] };
  }

  #messageLine(message: Message, conversation: string | readonly string[]): ExportLine {
    const { sequence, from, to, number, replyTo, body, sentMs } = message;
    const receiver = to === null ? null : this.#nameOf(to);
    return {
      kind: 'message',
      conversation,
      sequence,
      from: this.#nameOf(from),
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

/** UUID of the account with the lowest id. */
function oldestOf(accounts: readonly (readonly [AccountId, string])[]): string {
  let oldest: readonly [AccountId, string] = [Number.POSITIVE_INFINITY, ''];
  for (const account of accounts) if (account[0] < oldest[0]) oldest = account;
  return oldest[1];
}

/** Both accounts of a direct conversation, from its id; the same one twice in a conversation with oneself. */
function endsOf(id: ConversationId): readonly AccountId[] {
  return id.split(':').slice(1).map(Number);
}
