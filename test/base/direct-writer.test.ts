import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { closeSync, openSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import t from 'tap';
import { DirectWriter } from '../../src/base/direct-writer.ts';
import { connectPair } from '../harness/socket-pair.ts';
import { until } from '../harness/until.ts';

/** More than the kernel buffers. */
const tooMuch = randomBytes(32 * 1_024 * 1_024);

function write(writer: DirectWriter, bytes: Uint8Array): Promise<Error | null> {
  return new Promise((resolve) => {
    if (writer.write(bytes, (error) => resolve(error ?? null))) resolve(null);
  });
}

t.test('a write to an idle TCP socket is done when the call returns', async (t) => {
  const [sender, receiver] = await connectPair(t, false);
  t.ok(new DirectWriter(sender).write(Buffer.from('direct'), () => t.fail('nothing is left for later')));
  sender.end();
  t.equal(String(await buffer(receiver)), 'direct');
});

for (const kind of ['TCP', 'TLS']) {
  t.test(
    `${kind}: bytes and callbacks keep their order through full buffers and a corked stream`,
    async (t) => {
      const [sender, receiver] = await connectPair(t, kind === 'TLS');
      const writer = new DirectWriter(sender);
      const done: string[] = [];
      const send = (name: string, bytes: Uint8Array = Buffer.from(name)) =>
        write(writer, bytes).then(() => done.push(name));
      const writes = [send('a'), send('b', tooMuch), send('c')];
      t.ok(sender.writableLength > 0, 'the rest counts as queued');
      const received = buffer(receiver);
      await Promise.all(writes);
      sender.cork();
      sender.write('d');
      const last = send('e');
      sender.uncork();
      await last;
      sender.end();
      t.ok((await received).equals(Buffer.concat([Buffer.from('a'), tooMuch, Buffer.from('cde')])));
      t.same(done, ['a', 'b', 'c', 'e']);
    },
  );
}

t.test('a full buffer loses no write that begins exactly at its end', async (t) => {
  const [sender, receiver] = await connectPair(t, false);
  const writer = new DirectWriter(sender);
  let sent = 0;
  // Small writes are taken whole or not at all.
  for (; sender.writableLength === 0; sent += 64) writer.write(tooMuch.subarray(sent, sent + 64));
  sender.end();
  t.ok((await buffer(receiver)).equals(tooMuch.subarray(0, sent)));
});

t.test('a broken connection is reported to the callback, and closes the socket', async (t) => {
  const [sender, receiver] = await connectPair(t, false);
  const writer = new DirectWriter(sender);
  sender.on('error', () => undefined);
  receiver.resetAndDestroy();
  const error = await until('a write fails', 10_000, () => write(writer, Buffer.from('lost')));
  t.type(error, Error);
  t.equal(sender.destroyed, true);
});

t.test('nothing is written to a file that got the descriptor of a closed socket', async (t) => {
  const path = join(t.testdir(), 'file');
  const [sender] = await connectPair(t, false);
  const writer = new DirectWriter(sender);
  const descriptor = Reflect.get(sender, '_handle').fd;
  await once(sender.destroy(), 'close');
  const files: number[] = [];
  while (Math.max(...files) < descriptor) files.push(openSync(path, 'a'));
  t.ok(files.includes(descriptor));
  t.match(await write(writer, Buffer.from('stray')), { code: 'ERR_STREAM_DESTROYED' });
  for (const file of files) closeSync(file);
  t.equal(readFileSync(path, 'utf8'), '');
});
