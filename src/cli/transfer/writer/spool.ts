/** Holds what a reader produces: people in memory, conversations and messages in temporary files. */
import type { Conversation, Message, Person, Sink } from '../model.ts';
import type { Report } from '../report.ts';
import type { DiskSorter } from './disk-sorter.ts';
import type { ScratchDatabase } from './scratch-database.ts';

/**
 * `message`: those that have an id, with their position in the sorter. `edit`: the latest version, if that came after the sorted one.
 * `parent`: the messages and threads that others reply to. Its `sequence` is null until the writer gets there, and 0 until it has one.
 */
const schema = `
  create table conversation(json text);
  create table message(conversation integer, id text, editedMs integer, position integer, primary key(conversation, id)) without rowid;
  create table edit(position integer primary key, json text);
  create table author(conversation integer, id text, position integer, primary key(conversation, id)) without rowid;
  create table parent(conversation integer, id text, sequence integer, primary key(conversation, id)) without rowid;
`;

const never = Number.POSITIVE_INFINITY;
const maxRecentAuthors = 1_024;

export class Spool implements Sink {
  readonly people = new Map<string, Person>();
  readonly #numbers = new Map<string, number>();
  /** Both by `numberOf`. */
  readonly #isListed: boolean[] = [];
  readonly #firstMs: number[] = [];
  readonly #database: ScratchDatabase;
  readonly #sorter: DiskSorter;
  readonly #report: Report;
  readonly #progress: (messages: number) => void;
  /** Some rows of `author`, which need not be inserted again. */
  readonly #recentAuthors = new Set<string>();
  #conversationCount = 0;

  constructor(
    database: ScratchDatabase,
    sorter: DiskSorter,
    report: Report,
    progress: (messages: number) => void,
  ) {
    this.#database = database;
    this.#sorter = sorter;
    this.#report = report;
    this.#progress = progress;
    database.exec(schema);
  }

  /** Number of messages. */
  get size(): number {
    return this.#sorter.size;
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
    const { where, author, sentMs, notBeforeMs = 0 } = message;
    if (author === '') {
      this.#report.refuse(where, 'the message has no author');
      return;
    }
    if (message.text.trim() === '' && !message.attachments?.length) {
      this.#report.note('left out: messages without text or file', where);
      return;
    }
    const number = this.#register(message.conversation);
    if (!this.#claimId(number, message)) {
      this.#report.note('messages that occur twice in the files, and once here', where);
      return;
    }
    this.#firstMs[number] = Math.min(this.#firstMs[number] ?? sentMs, sentMs);
    this.#noteAuthor(number, author);
    const parent = message.thread?.id || message.replyTo;
    if (parent) this.#database.run('insert or ignore into parent values (?, ?, null)', [number, parent]);
    this.#sorter.add(Math.max(sentMs, notBeforeMs), JSON.stringify(message));
    this.#progress(this.size);
  }

  /** Call it after the last record. Adds the people whom only messages and direct conversations name. */
  complete(): void {
    this.#sorter.finish();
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
    const isParent = this.#positionsIn('parent cross join message using (conversation, id)');
    const isEdited = this.#positionsIn('edit');
    for (const { position, text } of this.#sorter.sorted()) {
      const json = isEdited(position)
        ? this.#database.all('select json from edit where position = ?', [position])[0]?.json
        : text;
      yield [JSON.parse(String(json)), isParent(position)];
    }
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

  /** False if an earlier message has its id. Of the two, the one that was edited later is kept, in the place of the first. */
  #claimId(conversation: number, message: Message): boolean {
    const { id, editedMs = 0 } = message;
    if (!id) return true;
    const database = this.#database;
    if (
      database.run('insert or ignore into message values (?, ?, ?, ?)', [
        conversation,
        id,
        editedMs,
        this.size,
      ]) > 0
    )
      return true;
    const same = 'conversation = ?1 and id = ?2';
    if (
      database.run(`update message set editedMs = ?3 where ${same} and editedMs < ?3`, [
        conversation,
        id,
        editedMs,
      ]) > 0
    )
      database.run(`replace into edit select position, ?3 from message where ${same}`, [
        conversation,
        id,
        JSON.stringify(message),
      ]);
    return false;
  }

  #noteAuthor(conversation: number, author: string): void {
    // Unlike `+`, this makes a copy: a substring would keep its whole piece of the file in memory.
    const key = [conversation, author].join();
    if (this.#recentAuthors.has(key)) return;
    if (this.#recentAuthors.size === maxRecentAuthors) this.#recentAuthors.clear();
    this.#recentAuthors.add(key);
    this.#database.run('insert or ignore into author values (?, ?, ?)', [conversation, author, this.size]);
  }

  /** Takes a bit for each message, and saves a query for each. */
  #positionsIn(table: string): (position: number) => boolean {
    const bits = new Uint8Array(Math.ceil(this.size / 8));
    for (const row of this.#database.rows(`select position from ${table}`)) {
      const position = Number(row.position);
      bits[position >>> 3] = (bits[position >>> 3] ?? 0) | (1 << (position & 7));
    }
    return (position) => ((bits[position >>> 3] ?? 0) & (1 << (position & 7))) !== 0;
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
