import { createHash } from 'node:crypto';
import t from 'tap';
import { DigestTable } from '../../src/base/digest-table.ts';
import { seededRandom } from '../../src/base/prng.ts';

const hashed = (number: number) => createHash('sha256').update(`${number}`).digest('hex');
/** These differ only in their last word, and ascend. */
const padded = (number: number) => number.toString(16).padStart(64, '0');
const reversed = (number: number) => padded(0xffff_ffff - number).replaceAll('0', 'f');

t.test('digest table: behaves as a sorted Map', async (t) => {
  for (let seed = 0; seed < 18; seed++) {
    const random = seededRandom(seed);
    const digestOf = [hashed, padded, reversed][seed % 3] ?? hashed;
    const [table, model] = [new DigestTable(2), new Map<string, number[]>()];
    const wrong: string[] = [];
    for (let step = 0; step < 6_000; step++) {
      const digest = digestOf(seed % 2 === 0 ? random.below(100 * seed + 1) : step % 1_000);
      if (`${table.get(digest)}` !== `${model.get(digest)}`) wrong.push(`get ${step}`);
      if (table.has(digest) !== model.has(digest)) wrong.push(`has ${step}`);
      if (random.below(10) < ([0, 3, 10][Math.floor(step / 1_000) % 3] ?? 0)) {
        table.delete(digest);
        model.delete(digest);
      } else {
        const numbers = [step, Number.MAX_SAFE_INTEGER - step];
        table.set(digest, numbers);
        model.set(digest, numbers);
      }
      if (table.size !== model.size) wrong.push(`size ${step}`);
      if (step % 97 > 0) continue;
      const after = digest.slice(0, [0, 1, 4, 63, 64][random.below(5)]);
      const expected = [...model.keys()].filter((each) => each > after).sort();
      if (`${[...table.digests(after)]}` !== `${expected}`) wrong.push(`digests ${step}`);
    }
    t.strictSame(wrong, [], `seed ${seed}`);
  }
});

t.test('digest table: a listing has every lasting row once, while others come and go', async (t) => {
  const table = new DigestTable();
  const lasting = Array.from({ length: 1_000 }, (_, number) => hashed(number)).sort();
  const passing = Array.from({ length: 3_000 }, (_, number) => hashed(-1 - number));
  for (const digest of [...lasting, ...passing.slice(0, 2_000)]) table.set(digest);
  const listed: string[] = [];
  for (const digest of table.digests()) {
    table.delete(passing[listed.length] ?? '');
    table.set(passing.at(-1 - (listed.length % 1_000)) ?? '');
    if (!lasting.includes(digest)) table.delete(digest);
    listed.push(digest);
  }
  t.strictSame(
    listed.filter((digest) => lasting.includes(digest)),
    lasting,
  );
  t.equal(new Set(listed).size, listed.length);
});

t.test('digest table: a text that is no digest is neither found nor added', async (t) => {
  const table = new DigestTable();
  const digest = 'a'.repeat(64);
  table.set(digest);
  for (const text of ['', 'a', `${digest}a`, digest.toUpperCase(), `${digest.slice(1)}š`]) {
    table.delete(text);
    t.strictSame([table.has(text), table.get(text), table.size], [false, undefined, 1]);
    t.throws(() => table.set(text), /has a digest/);
  }
});
