import { PassThrough } from 'node:stream';
import t from 'tap';
import { MIB } from '../../src/base/limits.ts';
import { LossyOutput } from '../../src/base/lossy-output.ts';
import { until } from '../harness/until.ts';
import { settle } from '../harness/virtual-clock.ts';

t.test('lossy output: bounds its queue, and reports the dropped lines once it is read again', async (t) => {
  const stream = new PassThrough();
  const losses: number[] = [];
  const output = new LossyOutput(stream, (lines) => losses.push(lines));
  for (let i = 0; i < 5_000; i++) output.write('\n'.padStart(1_000));
  t.ok(stream.writableLength <= MIB + 1_000);
  let readBytes = 0;
  stream.on('data', (piece) => {
    readBytes += piece.length;
  });
  await until('the report', 10_000, () => losses.length > 0 && stream.readableLength === 0);
  t.strictSame(losses, [5_000 - readBytes / 1_000]);
});

t.test('lossy output: a line that a full disk has cut off does not spoil the next one', async (t) => {
  let [file, capacity] = ['', 6];
  const write = (text: string, done: (error: Error | null) => void): void => {
    process.nextTick(done, file.length < capacity ? null : new Error('ENOSPC'));
    file = (file + text).slice(0, capacity);
  };
  const output = new LossyOutput(Object.assign(new PassThrough(), { write }), (lines) =>
    output.write(`${lines} lost\n`),
  );
  for (const line of ['one', 'second', 'third', 'fourth', 'fifth']) {
    if (line === 'fifth') capacity = 100;
    output.write(`${line}\n`);
    await settle();
  }
  t.equal(file, 'one\nse\nfifth\n2 lost\n');
});
