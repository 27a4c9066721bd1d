import { mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import t from 'tap';
import type { IndexFile } from '../../src/search/index-file.ts';
import { document, openIndex, question, temporaryPath } from './support/index.ts';

const batchMessages = 200;
const pageBytes = 4_096;

function cuts(first: number, last: number): number[] {
  const steps = Math.ceil((last - first) / pageBytes);
  return [...Array.from({ length: steps }, (_, at) => first + at * pageBytes), last];
}

function write(index: IndexFile, sequence: number): void {
  const documents = Array.from({ length: batchMessages }, (_, at) =>
    document(sequence - at, `common word${sequence - at}`, ['lobby']),
  );
  const progressById = [[documents[0]?.conversation ?? '', { first: 1, sequence, revision: 0 }]] as const;
  index.write({ documents, progressById, gone: [], removed: [] });
}

/** The last message according to the progress, and the last one that is found. */
function contentOf(path: string): string {
  const index = openIndex(path);
  try {
    return `${index.readProgress()[0]?.[1].sequence} ${index.find(question('common ', ['lobby']))[0]?.id}`;
  } catch (error) {
    return String(error);
  } finally {
    index.close();
  }
}

t.test('index: after a kill at any write, it has all of a transaction or nothing of it', async (t) => {
  const path = temporaryPath(t);
  const index = openIndex(path);
  write(index, batchMessages);
  const [older, logBytes] = [readFileSync(path), statSync(`${path}-wal`).size];
  write(index, 2 * batchMessages);
  const log = readFileSync(`${path}-wal`);
  index.close();
  const newer = readFileSync(path);
  const afterKill = (file: Buffer, written: Buffer): string => {
    const copy = temporaryPath(t);
    mkdirSync(dirname(copy), { recursive: true });
    writeFileSync(copy, file);
    writeFileSync(`${copy}-wal`, written);
    return contentOf(copy);
  };
  const inLog = cuts(logBytes, log.length).map((end) => afterKill(older, log.subarray(0, end)));
  t.strictSame([...new Set(inLog)], ['200 200', '400 400'], 'while it appends to its log');
  const inFile = cuts(pageBytes, newer.length).map((end) =>
    afterKill(Buffer.concat([newer.subarray(0, end), older.subarray(end)]), log),
  );
  t.strictSame([...new Set(inFile)], ['400 400'], 'while it copies the log to the file');
  t.equal(contentOf(path), '400 400');
});

t.test('index: only its owner can read the file and its log', async (t) => {
  const path = temporaryPath(t);
  const index = openIndex(path);
  write(index, batchMessages);
  for (const file of [path, `${path}-wal`]) t.equal(statSync(file).mode & 0o777, 0o600);
  index.close();
});
