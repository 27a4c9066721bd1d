/** Answers a question from the tables of the index, newest partition first. */
import type { SqliteFile } from '../base/sqlite-file.ts';
import { matchInScopes, matchOf } from './match.ts';
import { type IdRange, type Partition, partitionsIn } from './partitions.ts';
import type { Hit, IndexQuestion } from './ports.ts';
import { scopesOf } from './scopes.ts';

interface Match extends Hit {
  readonly sentMs: number;
}

const unbounded = Number.MAX_SAFE_INTEGER;

/** Up to this many scopes, FTS5 intersects them with the words faster than the matching messages can be looked up. */
const fewScopes = 8;
/** The lookups in one partition, for each scope. They take a few times as long as a query with the scopes and without hits. */
const lookupsPerScope = 8;

export function find(database: SqliteFile, question: IndexQuestion, ids: IdRange): readonly Hit[] {
  const { conversation: only, limit, period } = question;
  const { sinceMs = 0, untilMs = unbounded } = period ?? {};
  const match = matchOf(question);
  const hits: Hit[] = [];
  if (match === null) return hits;
  const scopes = new Set(question.scopes);
  for (const partition of partitionsIn(database, ids, 'desc')) {
    for (const { sentMs, ...hit } of readable(database, partition, match, scopes)) {
      if (sentMs < sinceMs || sentMs >= untilMs || (only !== null && hit.conversation !== only)) continue;
      if (hits.push(hit) >= limit) return hits;
    }
  }
  return hits;
}

/**
 * The matches that have one of the scopes, newest first. FTS5 advances every scope for every match, so with many scopes this looks up the
 * conversations of the matches instead. Only if that needs too many lookups does FTS5 get the scopes, for the rest of the partition.
 */
function* readable(
  database: SqliteFile,
  partition: Partition,
  match: string,
  scopes: ReadonlySet<string>,
): Iterable<Match> {
  let [first, end] = partition.ids;
  if (match !== '' && scopes.size > fewScopes) {
    let lookups = lookupsPerScope * scopes.size;
    for (const found of matchesIn(database, partition, match, 'desc')) {
      if (scopesOf(found.conversation).some((scope) => scopes.has(scope))) yield found;
      end = found.id;
      if (--lookups === 0) break;
    }
    if (lookups > 0) return;
  }
  yield* matchesIn(database, { ...partition, ids: [first, end] }, matchInScopes(match, [...scopes]), 'desc');
}

export function* matchesIn(
  database: SqliteFile,
  { table, ids }: Partition,
  match: string,
  order: 'asc' | 'desc',
): Iterable<Match> {
  const rows = database.rows(
    `select message.id as id, conversation.id as conversation, message.sequence as sequence, message.sent as sent
       from ${table} cross join message on message.id = ${table}.rowid
       join conversation on conversation.number = message.conversation
      where ${table} match ? and ${table}.rowid >= ? and ${table}.rowid < ? order by ${table}.rowid ${order}`,
    [match, ...ids],
  );
  for (const { id, conversation, sequence, sent } of rows)
    yield {
      id: Number(id),
      conversation: String(conversation),
      sequence: Number(sequence),
      sentMs: Number(sent),
    };
}
