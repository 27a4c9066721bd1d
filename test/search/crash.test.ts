import fs from 'node:fs';
import { dirname } from 'node:path';
import t from 'tap';
import { IndexFile } from '../../src/search/index-file.ts';
import { document, question, temporaryPath } from './support/index.ts';

const batchMessages = 200;

function write(index: IndexFile, sequence: number): void {
  const documents = Array.from({ length: batchMessages }, (_, at) =>
    document(sequence - at, `common word${sequence - at}`, ['lobby']),
  );
  const progressById = [[documents[0]?.conversation ?? '', { first: 1, sequence, revision: 0 }]] as const;
  index.write({ documents, progressById, gone: [], removed: [] });
}

/** The last message according to the progress, and the last one that is found. */
function contentOf(path: string): string {
  const index = new IndexFile(path);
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
  const index = new IndexFile(path);
  write(index, batchMessages);
  const copies: string[] = [];
  const { writeSync } = fs;
  const writes = t.capture(fs, 'writeSync', (...values) => {
    const copy = temporaryPath(t);
    fs.cpSync(dirname(path), dirname(copy), { recursive: true });
    copies.push(copy);
    return Reflect.apply(writeSync, fs, values);
  });
  write(index, 2 * batchMessages);
  index.close();
  writes.restore();
  t.strictSame([...new Set(copies.map(contentOf))], ['200 200', '400 400']);
  t.equal(contentOf(path), '400 400');
});
