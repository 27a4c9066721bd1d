/** Records what all clients see, in order: the histories for the checkers, and the outcomes for the summary. */
import type { Outcome } from '../../src/client/types.ts';
import type { MessageEntry, Reply } from '../../src/protocol/requests.ts';
import type { AccountInput, AccountOperation, AccountOutput } from '../checkers/accounts.ts';
import type { AmendmentEvent, Change } from '../checkers/amendments.ts';
import { Followers } from '../checkers/followers.ts';
import { type HistoryEvent, messageKey } from '../checkers/history.ts';
import type { Operation } from '../checkers/linearizability.ts';
import type { MemberInput, MemberOperation, MemberOutput } from '../checkers/membership.ts';
import { Answers } from './answers.ts';
import type { Tally } from './tally.ts';
import type { World } from './world.ts';

/** A message after an amendment; `text` is null when it was deleted. */
interface ShownMessage {
  readonly conversation: string;
  readonly sequence: number;
  readonly revision: number;
  readonly text: string | null;
}

type RecordOutcome<Output> = (output: Output | 'none' | 'unknown') => void;

export class Records {
  readonly history: HistoryEvent[] = [];
  readonly accounts = new Map<string, AccountOperation[]>();
  readonly members = new Map<string, MemberOperation[]>();
  readonly amendments: AmendmentEvent[] = [];
  readonly followers = new Followers();
  readonly answers: Answers;
  /** Set when nothing changes any more: from now on, followers must show what reads return. */
  isQuiet = false;
  /** Original text of acknowledged messages, by conversation and sequence. */
  readonly #sent = new Map<string, string>();
  #amendments = 0;
  readonly #world: World;
  readonly #highest = new Map<string, number>();
  /** First message that retention has left, by conversation. */
  readonly #firsts = new Map<string, number>();
  /** Conversation ids, by the two names or the group. */
  readonly #conversations = new Map<string, string>();
  /** Logical time of calls and returns, for the linearizability checker. */
  #logicalTime = 0;
  #scans = 0;
  onEvent: ((text: string) => void) | null = null;

  constructor(world: World, outcomes: Tally) {
    this.#world = world;
    this.answers = new Answers(world, outcomes);
  }

  invoke(client: string, n: number, to: string, text: string): void {
    this.onEvent?.(`${client} sends "${text}" to ${to}`);
    this.history.push({ kind: 'invoke', client, n, to, text, atMs: this.#world.nowMs });
  }

  answer(client: string, n: number, to: string, outcome: Outcome<'send'> | Outcome<'send-file'>): void {
    const atMs = this.#world.nowMs;
    switch (outcome.kind) {
      case 'receipt': {
        const { conversation, sequence } = outcome.value;
        this.#conversations.set(pairOf(client, to), conversation);
        this.#sent.set(messageKey(conversation, sequence), `${client} ${n}`);
        this.onEvent?.(`${client} learns that "${client} ${n}" is ${conversation}/${sequence}`);
        this.#world.note(sequence);
        this.history.push({ kind: 'ack', client, n, conversation, sequence, atMs });
        return;
      }
      case 'rejection':
        this.onEvent?.(`${client} learns that "${client} ${n}" was refused: ${outcome.code}`);
        this.history.push({ kind: 'rejected', client, n, code: outcome.code, atMs });
        return;
      case 'unknown':
        this.onEvent?.(`${client} does not learn the outcome of "${client} ${n}"`);
        this.history.push({ kind: 'unknown', client, n, atMs });
    }
  }

  /** `since`: for a read on request, the length of `amendments` when it began. */
  read(reader: string, message: MessageEntry, since: number | null = null): void {
    const { conversation, sequence, index, revision = 0, deleted } = message;
    this.onEvent?.(`${reader} is shown ${conversation}/${sequence}: "${message.text}"`);
    // A message that expires while it is read arrives as deleted.
    if (deleted === true && revision === 0 && this.isExpired(message)) return;
    // An amended message is compared by its original text.
    const sent = this.#sent.get(messageKey(conversation, sequence));
    const shown = message.file?.name ?? message.text;
    const payload = revision > 0 && sent !== undefined ? sent : shown;
    const atMs = this.#world.nowMs;
    this.history.push({ kind: 'read', reader, conversation, sequence, payload, index, atMs });
    const key = `${reader}\n${conversation}`;
    this.#highest.set(key, Math.max(sequence, this.#highest.get(key) ?? 0));
    const text = deleted === true ? null : message.text;
    if (this.amendments.length > 0)
      this.#recordShown(reader, { conversation, sequence, revision, text, since });
  }

  #recordShown(
    reader: string,
    { conversation, sequence, revision, text, since }: ShownMessage & { readonly since: number | null },
  ): void {
    const messageId = `${conversation}/${sequence}`;
    const original = this.#sent.get(messageKey(conversation, sequence)) ?? text ?? '';
    this.amendments.push({ kind: 'shown', reader, messageId: messageId, revision, original, text, since });
  }

  /** A client is notified of an amendment. */
  amended(reader: string, shown: ShownMessage): void {
    const { conversation, sequence, text } = shown;
    this.onEvent?.(`${reader} is notified that ${conversation}/${sequence} is ${text ?? 'deleted'}`);
    this.#recordShown(reader, { ...shown, since: null });
  }

  /** Records a request to amend a message. The returned function records its outcome. */
  requestAmendment(
    client: string,
    conversation: string,
    sequence: number,
    change: Change,
  ): (reply: Reply) => void {
    const id = ++this.#amendments;
    const messageId = `${conversation}/${sequence}`;
    this.amendments.push({ kind: 'ask', id, messageId: messageId, change });
    const what = typeof change === 'string' ? change : `"${change.text}"`;
    this.onEvent?.(`${client} asks that ${messageId} be ${what}`);
    return (reply) => {
      const outcomeText = reply.kind === 'rejection' ? reply.code : reply.kind;
      this.onEvent?.(`${client} gets the answer for ${messageId} as ${what}: ${outcomeText}`);
      const isGone = outcomeText === 'UNKNOWN_MESSAGE' && this.isExpired({ conversation, sequence });
      if (reply.kind === 'rejection' && !isGone)
        this.amendments.push({ kind: 'refused', id, code: reply.code });
      if (reply.kind === 'receipt' && 'revision' in reply.value)
        this.amendments.push({ kind: 'told', id, revision: reply.value.revision });
    };
  }

  expired(conversation: string, below: number): void {
    this.onEvent?.(`retention removes the messages below ${conversation}/${below}`);
    this.#firsts.set(conversation, below);
    this.history.push({ kind: 'expired', conversation, below, atMs: this.#world.nowMs });
  }

  firstOf(conversation: string): number {
    return this.#firsts.get(conversation) ?? 1;
  }

  isExpired({ conversation, sequence }: Pick<MessageEntry, 'conversation' | 'sequence'>): boolean {
    return sequence < this.firstOf(conversation);
  }

  highestRead(reader: string, conversation: string): number {
    return this.#highest.get(`${reader}\n${conversation}`) ?? 0;
  }

  recordJoin(client: string, outcome: Reply): void {
    const outcomeText = outcome.kind === 'rejection' ? outcome.code : outcome.kind;
    this.onEvent?.(`${client} gets the answer to joining the group: ${outcomeText}`);
  }

  complete(reader: string, conversation: string): void {
    this.history.push({ kind: 'complete', reader, conversation, atMs: this.#world.nowMs });
  }

  /** Records a read on request as a reader of its own. */
  async scan(
    { name: client, reader: follower }: { readonly name: string; readonly reader: string },
    other: string,
    ask: () => Promise<Outcome<'history'>>,
  ): Promise<boolean> {
    const reader = `${client}'s scan ${++this.#scans}`;
    const begun = this.history.length;
    const since = this.amendments.length;
    this.history.push({ kind: 'begin', reader, conversation: '', atMs: this.#world.nowMs });
    const outcome = await ask();
    const messages = outcome.kind === 'receipt' ? outcome.value.messages : [];
    const conversation = messages[0]?.conversation ?? this.#conversations.get(pairOf(client, other));
    // The answer names the conversation, so a placeholder keeps the position until then.
    if (outcome.kind !== 'receipt' || conversation === undefined) return outcome.kind === 'receipt';
    this.history[begun] = { kind: 'begin', reader, conversation, atMs: this.#world.nowMs };
    for (const message of messages) this.read(reader, message, since);
    if (this.isQuiet) this.followers.check(follower, messages);
    this.complete(reader, conversation);
    this.onEvent?.(`${client} reads the conversation with ${other}: ${messages.length} messages`);
    return true;
  }

  /** Records an operation on an account name. The returned function records its outcome; `none`: it had no effect. */
  account(client: string, name: string, input: AccountInput): RecordOutcome<AccountOutput> {
    return this.#begin(this.accounts, client, name, input, 'find');
  }

  member(client: string, node: number, input: MemberInput): RecordOutcome<MemberOutput> {
    return this.#begin(this.members, client, `node ${node}`, input, 'look');
  }

  /** `read` is an input without effect; it replaces operations that were not carried out. */
  #begin<Input extends string, Output extends string>(
    histories: Map<string, Operation<Input, Output>[]>,
    client: string,
    key: string,
    input: Input,
    read: Input,
  ): RecordOutcome<Output> {
    const calledAt = this.#logicalTime++;
    const operations = histories.get(key) ?? [];
    histories.set(key, operations);
    const messageId = operations.length;
    const title = `${client} ${input}`;
    const open = { input, output: null, calledAt, returnedAt: Number.POSITIVE_INFINITY };
    operations.push({ ...open, name: `${title}: unknown` });
    this.onEvent?.(`${client} asks to ${input} ${key}`);
    return (output) => {
      this.onEvent?.(`${client} gets the answer to ${input} ${key}: ${output}`);
      if (output === 'unknown') return;
      const returnedAt = this.#logicalTime++;
      operations[messageId] =
        output === 'none'
          ? { input: read, output: null, calledAt, returnedAt, name: `${title}: not done` }
          : { input, output, calledAt, returnedAt, name: `${title}: ${output}` };
    };
  }
}

function pairOf(one: string, other: string): string {
  if (other.startsWith('#')) return other;
  return one < other ? `${one} ${other}` : `${other} ${one}`;
}
