import { mkdirSync, rmSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import { SqliteFile, type SqlValues } from '../base/sqlite-file.ts';
import { find, matchesIn } from './find.ts';
import { matchOfConversation } from './match.ts';
import { Merger } from './merger.ts';
import { byTable, createTable, type IdRange, partitionsIn } from './partitions.ts';
import type { Hit, IndexBatch, IndexProgress, IndexQuestion, Period } from './ports.ts';
import { indexed } from './words.ts';

/** Increase it when tables or tokens change: an index of another format is replaced. */
const format = 7;
const dayMs = 86_400_000;

const unbounded = Number.MAX_SAFE_INTEGER;

/**
 * Messages have no index by conversation: each transaction would rewrite a page of it for each conversation. `#trim` finds them by their
 * scopes instead. The empty table `is_new` exists until the progress of the file is first read.
 */
const schema = `
  create table conversation(number integer primary key, id text not null unique,
    first integer not null, sequence integer not null, revision integer not null);
  create table message(id integer primary key, conversation integer not null, sequence integer not null,
    sent integer not null);
  create table day(start integer primary key, first_id integer not null, last_id integer not null);
  create table is_new(unused integer);
  pragma user_version = ${format};
`;

/**
 * The index in one SQLite file, with synchronous calls. It holds no texts. A damaged or missing file is replaced by an empty one, which refuses
 * writes and searches until its progress is read: the caller may still rely on that of the old file.
 */
export class IndexFile {
  readonly #path: string;
  #database: SqliteFile;
  readonly #numbers = new Map<string, number>();
  readonly #merger = new Merger();

  constructor(path: string) {
    this.#path = path;
    mkdirSync(dirname(path), { recursive: true });
    // Left by a killed process of an earlier version.
    rmSync(`${path}.lock`, { recursive: true, force: true });
    this.#database = this.#open();
  }

  /** Of the conversations whose ids follow `after`, in their order. */
  readProgress(after = '', limit = unbounded): readonly (readonly [string, IndexProgress])[] {
    return this.#replaceIfDamaged(() => {
      if (after === '') this.#database.exec('drop table if exists is_new');
      const rows = this.#database.all(
        'select number, id, first, sequence, revision from conversation where id > ? order by id limit ?',
        [after, limit],
      );
      return rows.map(({ number, id, first, sequence, revision }) => {
        this.#numbers.set(String(id), Number(number));
        const progress = { first: Number(first), sequence: Number(sequence), revision: Number(revision) };
        return [String(id), progress] as const;
      });
    });
  }

  write({ documents, progressById, gone, removed }: IndexBatch): void {
    this.#replaceIfDamaged(() => {
      this.#refuseIfNew();
      const database = this.#database;
      database.exec('begin immediate');
      try {
        for (const id of gone) this.#forget(id);
        this.#insert(documents);
        this.#remove(removed);
        for (const [id, progress] of progressById) this.#advance(id, progress);
        this.#merger.step(database, documents);
        database.exec('commit');
      } catch (error) {
        this.#numbers.clear();
        if (database.inTransaction) database.exec('rollback');
        throw error;
      }
    });
  }

  find(question: IndexQuestion): readonly Hit[] {
    const { before, period } = question;
    return this.#replaceIfDamaged(() => {
      this.#refuseIfNew();
      const [first, end] = period === undefined ? [0, unbounded] : this.#idsIn(period);
      return find(this.#database, question, [first, Math.min(end, before ?? end)]);
    });
  }

  close(): void {
    this.#database.close();
  }

  #refuseIfNew(): void {
    if (this.#database.get(`select 1 from sqlite_schema where name = 'is_new'`) !== undefined)
      throw new Error('the index is new, and its progress was not read yet');
  }

  #insert(documents: IndexBatch['documents']): void {
    this.#runForEach(
      'insert or replace into message values (?, ?, ?, ?)',
      documents.map(({ id, conversation, sequence, sentMs }) => [
        id,
        this.#number(conversation),
        sequence,
        sentMs,
      ]),
    );
    this.#runForEach(
      `insert into day values (?, ?, ?) on conflict do update
         set first_id = min(first_id, excluded.first_id), last_id = max(last_id, excluded.last_id)`,
      idsByDay(documents),
    );
    // FTS5 writes a new segment whenever an id is lower than the one before it.
    const sorted = documents.toSorted((a, b) => a.id - b.id);
    for (const [table, group] of byTable(sorted, ({ id }) => id)) {
      createTable(this.#database, table);
      this.#runForEach(
        `insert or replace into ${table}(rowid, text, scope) values (?, ?, ?)`,
        group.map(({ id, text, scopes }) => [id, indexed(text), scopes.join(' ')]),
      );
    }
  }

  #runForEach(sql: string, rows: readonly SqlValues[]): void {
    for (const row of rows) this.#database.run(sql, row);
  }

  /** The range of ids that covers the period's days. It may hold other messages too: imported ones have old times and new ids. */
  #idsIn({ sinceMs, untilMs }: Period): IdRange {
    const row = this.#database.get(
      'select min(first_id) as first, max(last_id) as last from day where start > ? and start < ?',
      [sinceMs - dayMs, untilMs],
    );
    return [Number(row?.first ?? 0), Number(row?.last ?? -1) + 1];
  }

  #open(): SqliteFile {
    try {
      return this.#prepared();
    } catch (error) {
      // The search process of a killed node may still be writing.
      if (error instanceof Error && /is locked/.test(error.message)) throw error;
      this.#wipe();
      return this.#prepared();
    }
  }

  #prepared(): SqliteFile {
    const database = new SqliteFile(this.#path);
    try {
      // The file then shrinks when messages are removed. This must precede its first page.
      if (statSync(this.#path).size === 0) database.exec('pragma auto_vacuum = full');
      // With an exclusive lock, the write-ahead log needs no shared memory.
      database.exec(
        'pragma locking_mode = exclusive; pragma journal_mode = wal; pragma synchronous = normal',
      );
      // Both sizes are 8 MiB.
      database.exec(
        'pragma cache_size = -8192; pragma journal_size_limit = 8388608; pragma cell_size_check = on',
      );
      const version = Number(database.get('pragma user_version')?.user_version ?? 0);
      if (version === format) return database;
      if (version !== 0) throw new Error(`format ${version}`);
      database.exec(`begin; ${schema} commit`);
      return database;
    } catch (error) {
      database.close();
      throw error;
    }
  }

  /** Replaces a damaged file, and still throws. */
  #replaceIfDamaged<T>(action: () => T): T {
    try {
      return action();
    } catch (error) {
      if (
        error instanceof Error &&
        /malformed|not a database|corrupt|no such table|too large to be/i.test(error.message)
      ) {
        this.#database.close();
        this.#numbers.clear();
        this.#wipe();
        this.#database = this.#prepared();
      }
      throw error;
    }
  }

  #wipe(): void {
    for (const end of ['', '-journal', '-wal']) rmSync(this.#path + end, { recursive: true, force: true });
  }

  #number(conversation: string): number {
    const known = this.#numbers.get(conversation);
    if (known !== undefined) return known;
    this.#database.run(
      'insert or ignore into conversation(id, first, sequence, revision) values (?, 1, 0, 0)',
      [conversation],
    );
    const row = this.#database.get('select number from conversation where id = ?', [conversation]);
    const number = Number(row?.number);
    this.#numbers.set(conversation, number);
    return number;
  }

  #advance(conversation: string, { first, sequence, revision }: IndexProgress): void {
    const number = this.#number(conversation);
    const row = this.#database.get('select first from conversation where number = ?', [number]);
    if (Number(row?.first) < first) this.#trim(conversation, first);
    this.#database.run('update conversation set first = ?, sequence = ?, revision = ? where number = ?', [
      first,
      sequence,
      revision,
      number,
    ]);
  }

  /** Removes messages with lower sequence numbers, which are those with the lowest ids. */
  #trim(conversation: string, below: number): void {
    this.#remove([...this.#idsBelow(conversation, below)]);
  }

  *#idsBelow(conversation: string, below: number): Iterable<number> {
    for (const partition of partitionsIn(this.#database, [0, unbounded], 'asc')) {
      for (const found of matchesIn(this.#database, partition, matchOfConversation(conversation), 'asc')) {
        if (found.conversation !== conversation) continue;
        if (found.sequence >= below) return;
        yield found.id;
      }
    }
  }

  #remove(ids: readonly number[]): void {
    for (const [table, group] of byTable(ids, (id) => id)) {
      const list = JSON.stringify(group);
      const changes = this.#database.run('delete from message where id in (select value from json_each(?))', [
        list,
      ]);
      // Otherwise the table may not exist.
      if (changes > 0)
        this.#database.run(`delete from ${table} where rowid in (select value from json_each(?))`, [list]);
    }
  }

  #forget(conversation: string): void {
    const number = this.#number(conversation);
    this.#trim(conversation, unbounded);
    this.#database.run('delete from conversation where number = ?', [number]);
    this.#numbers.delete(conversation);
  }
}

/** Rows of the table `day`. */
function idsByDay(documents: IndexBatch['documents']): number[][] {
  const days = new Map<number, number[]>();
  for (const { id, sentMs } of documents) {
    const startMs = Math.floor(sentMs / dayMs) * dayMs;
    const [, first = id, last = id] = days.get(startMs) ?? [];
    days.set(startMs, [startMs, Math.min(first, id), Math.max(last, id)]);
  }
  return [...days.values()];
}
