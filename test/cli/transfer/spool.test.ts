/** What an import keeps in temporary files, beside the same in memory. */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import t from 'tap';
import type { Message } from '../../../src/cli/transfer/model.ts';
import { Report } from '../../../src/cli/transfer/report.ts';
import { DiskSorter } from '../../../src/cli/transfer/writer/disk-sorter.ts';
import { ScratchDatabase } from '../../../src/cli/transfer/writer/scratch-database.ts';
import { Spool } from '../../../src/cli/transfer/writer/spool.ts';

const folder = t.testdir();
let files = 0;
const newPath = (): string => join(folder, String(++files));

t.test('disk sorter: sorts stably, whatever the sizes of texts and runs', async (t) => {
  const text = fc
    .tuple(fc.string({ unit: 'binary', maxLength: 3 }), fc.constantFrom(0, 1, 50, 1_200, 4_072, 10_000))
    .map(([start, length]) => start.padEnd(length, 'abc'));
  const key = fc.constantFrom(0, 1, 1.7e12, 1.7e12 + 0.001, Number.POSITIVE_INFINITY);
  const property = fc.property(
    fc.array(fc.record({ key, text }), { maxLength: 600, size: 'max' }),
    fc.constantFrom(1, 25_000, 2 ** 21),
    (items, runBytes) => {
      const sorter = new DiskSorter(newPath(), runBytes);
      for (const { key, text } of items) sorter.add(key, text);
      sorter.finish();
      const expected = [...items.entries()].sort(([, a], [, b]) => a.key - b.key);
      assert.deepEqual(
        [...sorter.sorted()],
        expected.map(([position, { text }]) => ({ position, text })),
      );
    },
  );
  await t.resolves(fc.assert(property, { seed: 19, numRuns: 20, examples: [[[], 1]] }));
});

t.test(
  'disk sorter: a full disk names the remedy',
  { skip: !existsSync('/dev/full') && 'needs /dev/full' },
  async (t) => {
    const sorter = new DiskSorter('/dev/full');
    sorter.add(1, 'text');
    t.throws(() => sorter.finish(), { code: 'USAGE', message: /no space.*set TMPDIR/ });
  },
);

t.test('spool: of messages with one id, the latest edit takes the place of the first', async (t) => {
  const id = fc.constantFrom('', ...'abcdefghij');
  const message = fc.record(
    {
      where: fc.constant('file:1'),
      conversation: fc.constantFrom('x', 'y'),
      id,
      replyTo: id,
      author: fc.constantFrom('ida', 'jo', 'kim'),
      sentMs: fc.nat(5),
      editedMs: fc.nat(3),
      text: fc.nat().map((number) => `\ud800\0${number}`),
    },
    { noNullPrototype: true },
  );
  const property = fc.property(fc.array(message, { maxLength: 40, size: 'max' }), (given) => {
    const versionsOf = (one: Message) =>
      given.filter(
        (each) =>
          each === one || (each.id !== '' && each.id === one.id && each.conversation === one.conversation),
      );
    const firsts = given.filter((each) => versionsOf(each)[0] === each);
    const firstsIn = (conversation: string) => firsts.filter((each) => each.conversation === conversation);
    const database = new ScratchDatabase(newPath());
    try {
      const spool = new Spool(database, new DiskSorter(newPath(), 1_000), new Report(), () => undefined);
      for (const each of given) spool.message(each);
      spool.complete();
      assert.deepEqual(
        [...spool.messages()],
        firsts
          .toSorted((a, b) => a.sentMs - b.sentMs)
          .map((first) => [
            versionsOf(first).sort((a, b) => b.editedMs - a.editedMs)[0],
            first.id !== '' && firstsIn(first.conversation).some(({ replyTo }) => replyTo === first.id),
          ]),
      );
      assert.deepEqual(spool.membersOf({ id: 'x', name: 'x', kind: 'public', includesAuthors: true }), [
        ...new Set(firstsIn('x').map(({ author }) => author)),
      ]);
    } finally {
      database.close();
    }
  });
  await t.resolves(fc.assert(property, { seed: 19, numRuns: 100 }));
});
