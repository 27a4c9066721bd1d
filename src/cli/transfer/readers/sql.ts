/** SQL dumps of the words dialect's database and of similar ones. The first pass holds users and groups; the second streams the messages. */
import { CodedError } from '../../../base/errors.ts';
import { type DateOrder, DateSurvey } from '../input/times.ts';
import type { ReadContext, Reader } from '../model.ts';
import { quote } from '../report.ts';
import { conversationAmong } from './conversions.ts';
import type { Role } from './sql-columns.ts';
import { cell, DumpRows, type Row } from './sql-rows.ts';

/** bcrypt and other crypt forms, PBKDF2, scrypt, MySQL's own, MD5 and SHA. Taken as a password, the hash itself would open the account. */
const foreignHash =
  /^(?:\$(?!argon2)\w{1,16}\$.{20,}|(?:pbkdf2|scrypt|sha\d+)[_:$].{20,}|\*?(?:[0-9a-f]{8}){4,16})$/i;

export const sql: Reader = {
  system: 'mysql dump',
  title: 'an SQL dump',
  recognizes: (path, head) =>
    /\.sql(?:\.gz)?$/i.test(path) ||
    /^\s*(?:--\s|\/\*M?!)/.test(head) ||
    /^[ \t]*(?:CREATE\s+TABLE|(?:INSERT|REPLACE)\s+(?:IGNORE|INTO))\s/im.test(head),
  async read(files, context) {
    const rows = new DumpRows(context.input, files);
    const first = await survey(rows);
    const found = rows.hasLateTables ? await survey(rows) : first;
    if (found.users.length + found.groups.length + found.userKeys.size === 0) {
      const tables = [...new Set([...rows.tables.keys(), ...found.tables])].slice(0, 10).join(', ');
      const cause =
        tables === ''
          ? 'this is no SQL dump: it has no CREATE TABLE and no INSERT'
          : `this dump has no rows of users, groups or messages; its tables are ${tables}`;
      throw new CodedError('USAGE', cause);
    }
    const database = new Database(context, found, files[0]?.modifiedMs ?? 0);
    await rows.each((row) => database.add(row));
    database.end();
    return database.hasUsedFileTime ? 'none' : 'coarse';
  },
};

interface Survey {
  readonly tables: Set<string>;
  readonly users: Row[];
  readonly groups: Row[];
  /** The values by which other tables refer to users and groups. */
  readonly userKeys: Set<string>;
  readonly groupKeys: Set<string>;
  readonly dates: DateSurvey;
}

async function survey(rows: DumpRows): Promise<Survey> {
  const found: Survey = {
    tables: new Set(),
    users: [],
    groups: [],
    userKeys: new Set(),
    groupKeys: new Set(),
    dates: new DateSurvey(),
  };
  const collect = (keys: Set<string>, key: string): void => {
    // A substring would keep its piece of the file in memory.
    if (!keys.has(key)) keys.add(structuredClone(key));
  };
  await rows.each((row) => {
    const { kind, positions } = row.layout;
    found.tables.add(row.table);
    if (kind === 'other' || row.values.length !== row.columns.length) return;
    if (kind === 'users' && positions.name === undefined) {
      throw new CodedError(
        'USAGE',
        `${row.where}: the table ${row.table} has no column name or username: it has ${row.columns.join(', ')}`,
      );
    }
    if (kind === 'users' || kind === 'groups') found[kind].push(row);
    else {
      collect(found.userKeys, cell(row, 'user'));
      collect(found.groupKeys, cell(row, 'group'));
      found.dates.add(cell(row, 'time'), row.where);
    }
  });
  return found;
}

class Database {
  hasUsedFileTime = false;
  readonly #context: ReadContext;
  readonly #survey: Survey;
  readonly #modifiedMs: number;
  readonly #order: DateOrder | undefined;
  readonly #users: ReadonlyMap<string, Row>;
  readonly #groups: ReadonlyMap<string, Row>;
  /** Ids of people, which are their names; a second user of the same name is another person. */
  readonly #people = new Map<Row, string>();
  readonly #members = new Map<Row, string[]>();
  #lastMs: number | null = null;

  constructor(context: ReadContext, found: Survey, modifiedMs: number) {
    this.#context = context;
    this.#survey = found;
    this.#modifiedMs = modifiedMs;
    this.#order = context.times.orderOf(found.dates);
    this.#users = keyed(found.users, ['id', 'secondId', 'name', 'email'], found.userKeys);
    this.#groups = keyed(found.groups, ['id', 'name'], found.groupKeys);
    const firstIds = new Map(found.users.toReversed().map((row) => [cell(row, 'name'), cell(row, 'id')]));
    for (const row of found.users) this.#user(row, firstIds.get(cell(row, 'name')) === cell(row, 'id'));
  }

  add(row: Row): void {
    const { report } = this.#context;
    const { where, table, columns, values, layout } = row;
    if (columns.length === 0) report.refuse(where, `the dump does not name the columns of ${table}`);
    else if (layout.kind === 'other') report.note(`left out: rows of the table ${table}`, where);
    else if (values.length !== columns.length)
      report.refuse(where, `${values.length} values for the ${columns.length} columns of ${table}`);
    else if (layout.kind === 'messages') this.#message(row);
    else if (layout.kind === 'members') this.#member(row);
  }

  end(): void {
    for (const row of this.#survey.groups) {
      const password = this.#passwordOf(row);
      const isPrivate =
        password !== cell(row, 'password') || /^(?:1|true|y|yes|\p{Cc}(?<!\0))$/iu.test(cell(row, 'privacy'));
      const isUnstated =
        this.#members.size > 0 &&
        (row.layout.positions.privacy ?? row.layout.positions.password) === undefined;
      const owner = this.#personAt(row, 'user');
      const moderators = owner === undefined ? [] : [owner];
      this.#context.sink.conversation({
        id: groupIdOf(row),
        kind: isPrivate ? 'private' : isUnstated ? 'unstated' : 'public',
        name: cell(row, 'name') || cell(row, 'id'),
        alias: cell(row, 'id'),
        password,
        members: [...moderators, ...(this.#members.get(row) ?? [])],
        moderators,
        includesAuthors: this.#members.size === 0,
        createdMs: this.#modifiedMs,
      });
    }
  }

  #user(row: Row, isFirstOfName: boolean): void {
    const { sink, report } = this.#context;
    const name = cell(row, 'name');
    if (name === '') {
      report.refuse(row.where, `the user ${quote(cell(row, 'id'))} has no name`);
      return;
    }
    const id = isFirstOfName ? name : `${name} ${cell(row, 'id')}`;
    this.#people.set(row, id);
    sink.person({
      id,
      name,
      displayName: cell(row, 'displayName'),
      email: cell(row, 'email'),
      password: this.#passwordOf(row),
    });
  }

  #passwordOf(row: Row): string {
    const password = cell(row, 'password');
    if (!foreignHash.test(password)) return password;
    this.#context.report.note('left out: password hashes other than argon2', row.where);
    return '';
  }

  /** Without a table of users, the messages name them. */
  #personAt(row: Row, role: Role): string | undefined {
    const key = cell(row, role);
    if (this.#users.size === 0 && /\D/.test(key)) {
      this.#context.sink.person({ id: key, name: key });
      return key;
    }
    const user = lookUp(this.#users, key);
    return user && this.#people.get(user);
  }

  #member(row: Row): void {
    const [person, group] = [this.#personAt(row, 'user'), lookUp(this.#groups, cell(row, 'group'))];
    if (person === undefined) this.#refuseUnknown(row, 'user');
    else if (group === undefined) this.#refuseUnknown(row, 'group');
    else if (this.#members.has(group)) this.#members.get(group)?.push(person);
    else this.#members.set(group, [person]);
  }

  #message(row: Row): void {
    const { sink, times, report } = this.#context;
    const author = this.#personAt(row, 'user') ?? this.#refuseUnknown(row, 'user');
    const conversation = author && this.#conversationOf(row, author);
    if (author === undefined || conversation === undefined) return;
    const sentMs = times.parse(cell(row, 'time'), this.#order);
    if (sentMs === null)
      report.note(
        'messages without a time that is understood, which follow the one before',
        `${row.where} ${quote(cell(row, 'time'))}`,
      );
    this.#lastMs = sentMs ?? this.#lastMs;
    this.hasUsedFileTime ||= this.#lastMs === null;
    const idAt = (role: Role): string =>
      /^0?$/.test(cell(row, role)) ? '' : `${row.table} ${cell(row, role)}`;
    sink.message({
      where: row.where,
      conversation,
      id: idAt('id'),
      author,
      sentMs: this.#lastMs ?? this.#modifiedMs,
      text: cell(row, 'text'),
      replyTo: idAt('replyTo'),
    });
  }

  /** Undefined: refused. */
  #conversationOf(row: Row, author: string): string | undefined {
    const { sink } = this.#context;
    const key = cell(row, 'group');
    const receiver = this.#personAt(row, 'receiver');
    if (receiver !== undefined) {
      const direct = conversationAmong([author, receiver]);
      sink.conversation(direct);
      return direct.id;
    }
    if (!/^0?$/.test(cell(row, 'receiver'))) return this.#refuseUnknown(row, 'receiver');
    const group = lookUp(this.#groups, key);
    if (group !== undefined) return groupIdOf(group);
    if (key !== '' && this.#groups.size > 0) return this.#refuseUnknown(row, 'group');
    const id = `${row.table} ${key}`;
    sink.conversation({ id, kind: 'unstated', name: key || row.table, includesAuthors: true });
    return id;
  }

  #refuseUnknown(row: Row, role: Role): undefined {
    this.#context.report.refuse(
      row.where,
      `the dump has no ${role === 'group' ? role : 'user'} ${quote(cell(row, role))}`,
    );
  }
}

/** With the name, since every database has a group 1. */
function groupIdOf(row: Row): string {
  return JSON.stringify([cell(row, 'id'), cell(row, 'name')]);
}

/** MySQL compares without letter case. */
function lookUp(index: ReadonlyMap<string, Row>, key: string): Row | undefined {
  return key === '' ? undefined : (index.get(key) ?? index.get(key.trim().toLowerCase()));
}

/** Indexes rows by all of these columns. Where values collide, the column that matches most of `keys` wins. */
function keyed(
  rows: readonly Row[],
  roles: readonly Role[],
  keys: ReadonlySet<string>,
): ReadonlyMap<string, Row> {
  const columns = roles.map((role) => rows.toReversed().map((row) => [cell(row, role), row] as const));
  const matches = (column: (typeof columns)[number]): number =>
    column.filter(([key]) => keys.has(key)).length;
  const entries = columns
    .toReversed()
    .sort((a, b) => matches(a) - matches(b))
    .flat();
  return new Map([...entries.map(([key, row]) => [key.trim().toLowerCase(), row] as const), ...entries]);
}
