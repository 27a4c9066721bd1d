/** Holds what a reader produces: people and conversations in memory, messages in a temporary SQLite file that sorts them by time. */
import type { Conversation, Message, Person, Sink } from '../model.ts';
import type { Report } from '../report.ts';
import type { ScratchDatabase } from './scratch-database.ts';

/** `parent`: the messages and threads that others reply to. Its `sequence` is null until the writer gets there, and 0 until it has one. */
const schema = `
  create table message(conversation integer, id text, editedMs integer, orderMs real, json text, unique(conversation, id));
  create index message_order on message(orderMs);
  create table author(conversation integer, id text, position integer, primary key(conversation, id)) without rowid;
  create table parent(conversation integer, id text, sequence integer, primary key(conversation, id)) without rowid;
`;

export class Spool implements Sink {
  readonly people = new Map<string, Person>();
  readonly conversations = new Map<string, Conversation>();
  readonly #activities = new Map<string, { number: number; firstMs: number }>();
  readonly #database: ScratchDatabase;
  readonly #report: Report;
  readonly #progress: (messages: number) => void;
  #size = 0;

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

  person(person: Person): void {
    if (person.id !== '') keep(this.people, person);
  }

  conversation(conversation: Conversation): void {
    keep(this.conversations, conversation);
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
    const activity = this.#activityOf(message.conversation);
    const [database, { number }, id, json] = [
      this.#database,
      activity,
      message.id || null,
      JSON.stringify(message),
    ];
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
    activity.firstMs = Math.min(activity.firstMs, sentMs);
    database.run('insert or ignore into author values (?, ?, ?)', [number, author, this.#size]);
    const parent = message.thread?.id || message.replyTo;
    if (parent) database.run('insert or ignore into parent values (?, ?, null)', [number, parent]);
    this.#progress(++this.#size);
  }

  /** Adds the people whom only messages and direct conversations name. */
  complete(): void {
    const add = (id: string): void => this.person({ id, name: id, isInactive: true });
    for (const { id } of this.#database.rows('select distinct id from author')) add(String(id));
    for (const { kind, members = [] } of this.conversations.values())
      if (kind === 'direct') members.forEach(add);
  }

  /** Null for a conversation without messages. */
  firstMs(conversation: string): number | null {
    return this.#activities.get(conversation)?.firstMs ?? null;
  }

  membersOf({ id, members = [], includesAuthors }: Conversation): readonly string[] {
    if (includesAuthors !== true) return members;
    const authors = this.#database.rows('select id from author where conversation = ? order by position', [
      this.#numberOf(id),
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
      this.#numberOf(conversation),
      id,
    ]);
    return row?.sequence == null ? null : Number(row.sequence);
  }

  setParentSequence(conversation: string, id: string, sequence: number): void {
    this.#database.run('update parent set sequence = ? where conversation = ? and id = ?', [
      sequence,
      this.#numberOf(conversation),
      id,
    ]);
  }

  #numberOf(conversation: string): number {
    return this.#activities.get(conversation)?.number ?? -1;
  }

  #activityOf(conversation: string) {
    const known = this.#activities.get(conversation);
    if (known !== undefined) return known;
    const activity = { number: this.#activities.size, firstMs: Number.POSITIVE_INFINITY };
    this.#activities.set(structuredClone(conversation), activity);
    return activity;
  }
}

/** Keeps a copy: a substring would keep its whole piece of the file in memory. */
function keep<Item extends { readonly id: string }>(items: Map<string, Item>, item: Item): void {
  if (items.has(item.id)) return;
  const copy: Item = JSON.parse(JSON.stringify(item));
  items.set(copy.id, copy);
}
