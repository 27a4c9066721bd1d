/** Holds what a reader produces: people in memory, conversations and messages in a temporary SQLite file, which sorts the messages by time. */
import type { Conversation, Message, Person, Sink } from '../model.ts';
import type { Report } from '../report.ts';
import type { ScratchDatabase } from './scratch-database.ts';

/** `parent`: the messages and threads that others reply to. Its `sequence` is null until the writer gets there, and 0 until it has one. */
const schema = `
  create table conversation(json text);
  create table message(conversation integer, id text, editedMs integer, orderMs real, json text, unique(conversation, id));
  create index message_order on message(orderMs);
  create table author(conversation integer, id text, position integer, primary key(conversation, id)) without rowid;
  create table parent(conversation integer, id text, sequence integer, primary key(conversation, id)) without rowid;
`;

const never = Number.POSITIVE_INFINITY;

export class Spool implements Sink {
  readonly people = new Map<string, Person>();
  readonly #numbers = new Map<string, number>();
  /** Both by `numberOf`. */
  readonly #isListed: boolean[] = [];
  readonly #firstMs: number[] = [];
  readonly #database: ScratchDatabase;
  readonly #report: Report;
  readonly #progress: (messages: number) => void;
  #size = 0;
  #conversationCount = 0;

  constructor(database: ScratchDatabase, report: Report, progress: (messages: number) => void) {
    this.#database = database;
    this.#report = report;
    this.#progress = progress;
    database.define(schema);
  }

  /** Number of messages. */
  get size(): number {
    return this.#size;
  }

  get conversationCount(): number {
    return this.#conversationCount;
  }

  /** Keeps a copy: a substring would keep its whole piece of the file in memory. */
  person(person: Person): void {
    if (person.id === '' || this.people.has(person.id)) return;
    const copy: Person = JSON.parse(JSON.stringify(person));
    this.people.set(copy.id, copy);
  }

  conversation(conversation: Conversation): void {
    const number = this.#register(conversation.id);
    if (this.#isListed[number]) return;
    this.#database.run('insert into conversation values (?)', [JSON.stringify(conversation)]);
    this.#isListed[number] = true;
    this.#conversationCount += 1;
  }

  message(message: Message): void {
    const { where, author, sentMs, notBeforeMs = 0, editedMs = 0 } = message;
    if (author === '') {
      this.#report.refuse(where, 'the message has no author');
      return;
    }
    if (message.text.trim() === '' && !message.attachments?.length) {
      this.#report.note('left out: messages without text or file', where);
      return;
    }
    const number = this.#register(message.conversation);
    const [database, id, json] = [this.#database, message.id || null, JSON.stringify(message)];
    if (
      database.run('insert or ignore into message values (?, ?, ?, ?, ?)', [
        number,
        id,
        editedMs,
        Math.max(sentMs, notBeforeMs),
        json,
      ]) === 0
    ) {
      database.run(
        'update message set editedMs = ?1, json = ?2 where conversation = ?3 and id = ?4 and editedMs < ?1',
        [editedMs, json, number, id],
      );
      this.#report.note('messages that occur twice in the files, and once here', where);
      return;
    }
    this.#firstMs[number] = Math.min(this.#firstMs[number] ?? sentMs, sentMs);
    database.run('insert or ignore into author values (?, ?, ?)', [number, author, this.#size]);
    const parent = message.thread?.id || message.replyTo;
    if (parent) database.run('insert or ignore into parent values (?, ?, null)', [number, parent]);
    this.#progress(++this.#size);
  }

  /** Adds the people whom only messages and direct conversations name. */
  complete(): void {
    const add = (id: string): void => this.person({ id, name: id, isInactive: true });
    for (const { id } of this.#database.rows('select distinct id from author')) add(String(id));
    for (const { kind, members = [] } of this.conversations()) if (kind === 'direct') members.forEach(add);
  }

  /** In the order in which they came. One iteration at a time. */
  *conversations(): Generator<Conversation> {
    for (const { json } of this.#database.rows('select json from conversation order by rowid'))
      yield JSON.parse(String(json));
  }

  /** Counts from 0, in the order in which records have named the conversations; -1 for another one. */
  numberOf(conversation: string): number {
    return this.#numbers.get(conversation) ?? -1;
  }

  hasConversation(id: string): boolean {
    return this.#isListed[this.numberOf(id)] === true;
  }

  /** Null for a conversation without messages. */
  firstMs(conversation: string): number | null {
    const firstMs = this.#firstMs[this.numberOf(conversation)] ?? never;
    return firstMs === never ? null : firstMs;
  }

  membersOf({ id, members = [], includesAuthors }: Conversation): readonly string[] {
    if (includesAuthors !== true) return members;
    const authors = this.#database.rows('select id from author where conversation = ? order by position', [
      this.numberOf(id),
    ]);
    return [...new Set([...members, ...Array.from(authors, (row) => String(row.id))])];
  }

  /** By time across all conversations, since search and lists of conversations go by the order of the log. */
  *messages(): Generator<readonly [message: Message, isParent: boolean]> {
    const query =
      'select json, parent.id from message left join parent using (conversation, id) order by orderMs, message.rowid';
    for (const { json, id } of this.#database.rows(query)) yield [JSON.parse(String(json)), id !== null];
  }

  parentSequence(conversation: string, id: string): number | null {
    const [row] = this.#database.all('select sequence from parent where conversation = ? and id = ?', [
      this.numberOf(conversation),
      id,
    ]);
    return row?.sequence == null ? null : Number(row.sequence);
  }

  setParentSequence(conversation: string, id: string, sequence: number): void {
    this.#database.run('update parent set sequence = ? where conversation = ? and id = ?', [
      sequence,
      this.numberOf(conversation),
      id,
    ]);
  }

  #register(conversation: string): number {
    const known = this.#numbers.get(conversation);
    if (known !== undefined) return known;
    const number = this.#numbers.size;
    this.#numbers.set(structuredClone(conversation), number);
    this.#isListed.push(false);
    this.#firstMs.push(never);
    return number;
  }
}
