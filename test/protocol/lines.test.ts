import * as fc from 'fast-check';
import t from 'tap';
import { type Line, LineSplitter } from '../../src/protocol/lines.ts';
import { anyText } from '../harness/any-text.ts';

const bytesOf = (text: string) => new TextEncoder().encode(text);

function texts(lines: readonly Line[]): string[] {
  return lines.map((line) => (line.kind === 'line' ? line.text : `<${line.kind}>`));
}

t.test(
  'lines: both line ends are accepted, and a chunk may contain several lines or part of one',
  async (t) => {
    const splitter = new LineSplitter();
    t.same(texts(splitter.push(bytesOf('1|a|b\r\n4\n\nd|a'))), ['1|a|b', '4', '']);
    t.equal(splitter.startedBytes, 3);
    t.same(texts(splitter.push(bytesOf('|x\r'))), []);
    t.same(texts(splitter.push(bytesOf('\nq\n'))), ['d|a|x', 'q']);
    t.equal(splitter.startedBytes, 0);
    t.same(
      texts(splitter.push(bytesOf('a\rb\r\r\n'))),
      ['a\rb\r'],
      'only the last carriage return belongs to the line end',
    );
  },
);

t.test('property: the lines do not depend on how the bytes are divided into chunks', async () => {
  const line = anyText({ maxLength: 30 }).map((text) => text.replace(/[\n\r\0]/g, ''));
  await fc.assert(
    fc.property(fc.array(line), fc.iterator(fc.integer({ min: 1, max: 7 })), (all, sizes) => {
      const bytes = bytesOf(all.map((text) => `${text}\r\n`).join(''));
      const splitter = new LineSplitter();
      const found: string[] = [];
      for (let from = 0; from < bytes.length;) {
        const size = sizes.next().value ?? 1;
        found.push(...texts(splitter.push(bytes.subarray(from, from + size))));
        from += size;
      }
      return JSON.stringify(found) === JSON.stringify(all);
    }),
    { numRuns: 300 },
  );
});

t.test(
  'lines: a line at the limit passes; one byte more is refused, and later lines are ignored',
  async (t) => {
    for (const end of ['\n', '\r\n']) {
      for (const cut of [0, 1, 4, 7, 8, 9]) {
        const fits = bytesOf(`12345678${end}ok${end}`);
        const passing = new LineSplitter(8);
        t.same(
          texts([...passing.push(fits.subarray(0, cut)), ...passing.push(fits.subarray(cut))]),
          ['12345678', 'ok'],
          `${JSON.stringify(end)} cut at ${cut}`,
        );
        const over = bytesOf(`123456789${end}ok${end}`);
        const refusing = new LineSplitter(8);
        t.same(texts([...refusing.push(over.subarray(0, cut)), ...refusing.push(over.subarray(cut))]), [
          '<too-long>',
        ]);
        t.same(texts(refusing.push(bytesOf('more\n'))), [], 'later lines are ignored');
      }
    }
  },
);

t.test('lines: the start of a refused line is known, however it was divided into chunks', async (t) => {
  for (const cut of [0, 1, 4, 9]) {
    const bytes = bytesOf('MSG|a|b|too long\n');
    const tooLong = new LineSplitter(8);
    const [line] = [...tooLong.push(bytes.subarray(0, cut)), ...tooLong.push(bytes.subarray(cut))];
    t.match(line, { kind: 'too-long', start: /^MSG\|a/ }, `cut at ${cut}`);
  }
  const splitter = new LineSplitter();
  t.same(splitter.push(Uint8Array.of(77, 83, 71, 124, 0xff, 10)), [{ kind: 'bad-encoding', start: 'MSG|ÿ' }]);
  splitter.push(bytesOf('MSG|'));
  t.equal(splitter.started, 'MSG|');
});

t.test('lines: a line is refused as soon as it exceeds the limit', async (t) => {
  const splitter = new LineSplitter(8);
  t.same(texts(splitter.push(bytesOf('12345678'))), []);
  t.same(texts(splitter.push(bytesOf('9'))), ['<too-long>']);
  const returning = new LineSplitter(8);
  t.same(texts(returning.push(bytesOf('12345678\r'))), []);
  t.same(texts(returning.push(bytesOf('x'))), ['<too-long>']);
  const flood = new LineSplitter();
  t.same(texts(flood.push(new Uint8Array(1_000_000).fill(120))), ['<too-long>']);
  t.equal(flood.startedBytes, 0, 'no bytes are kept');
});

t.test('lines: a line with invalid UTF-8 or NUL is refused, and later lines are accepted', async (t) => {
  const splitter = new LineSplitter();
  const bad = [[0xff], [0xc3, 0x28], [0xed, 0xa0, 0x80], [0xf0, 0x9f, 0x92], [0xc0, 0x80], [97, 0, 98]];
  for (const bytes of bad) {
    t.same(texts(splitter.push(Uint8Array.of(...bytes, 10, 52, 10))), ['<bad-encoding>', '4'], bytes.join());
  }
  t.same(texts(splitter.push(bytesOf('\ufeff4\n💬\n'))), ['\ufeff4', '💬'], 'a byte-order mark is kept');
});

t.test('property: no input makes it throw, and its buffer is bounded', async () => {
  await fc.assert(
    fc.property(fc.array(fc.uint8Array({ maxLength: 40 })), (chunks) => {
      const splitter = new LineSplitter(16);
      return chunks.every((chunk) => {
        splitter.push(chunk);
        return splitter.startedBytes <= 17;
      });
    }),
  );
});
