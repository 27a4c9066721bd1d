/** An ordinary WebSocket client can read frames that were encoded once for many connections. */
import assert from 'node:assert';
import { createServer, type IncomingMessage } from 'node:http';
import * as fc from 'fast-check';
import t from 'tap';
import { WebSocket, WebSocketServer } from 'ws';
import { FlushQueue, flushesPerTurn, lightFlushes } from '../../../src/gateway/native/flush-queue.ts';
import { FramePacker, wireForm } from '../../../src/gateway/native/frame-packer.ts';
import { FrameWriter } from '../../../src/gateway/native/frame-writer.ts';
import type { NativeSocket } from '../../../src/gateway/native/native-socket.ts';
import { WireSocket } from '../../../src/gateway/native/wire-socket.ts';
import { packNative } from '../../../src/protocol/native-codec.ts';

t.test('frames: repeated parts reuse their encoded frames with the same content', async (t) => {
  const part = fc.constantFrom('{"a":1}', '{"b":"é"}', JSON.stringify('x'.repeat(30_000)));
  await fc.assert(
    fc.property(fc.array(fc.array(part, { minLength: 1, maxLength: 4 }), { maxLength: 12 }), (all) => {
      const packer = new FramePacker();
      const packed = all.map((parts) => packer.pack(parts));
      return packed.every(({ texts, wire }, at) => {
        const isRepeated = JSON.stringify(all[at]) === JSON.stringify(all[at - 1]);
        return (
          JSON.stringify(texts) === JSON.stringify(packNative(all[at] ?? [])) &&
          Buffer.concat(texts.map(wireForm)).equals(wire) &&
          isRepeated === (wire === packed[at - 1]?.wire)
        );
      });
    }),
    { numRuns: 100 },
  );
  t.equal(new FramePacker().pack([]).texts.length, 0);
});

t.test('frames: arrive unchanged and in order at every size, new or reused', async (t) => {
  const server = createServer();
  const sockets = new WebSocketServer({ server, perMessageDeflate: false });
  t.teardown(() => server.close());
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const address = server.address();
  if (address === null || typeof address === 'string') throw new Error('expected a port');
  const accepted = new Promise<WireSocket>((resolve) => {
    sockets.once('connection', (socket: WebSocket, request: IncomingMessage) =>
      resolve(new WireSocket(socket, request.socket)),
    );
  });
  const reader = new WebSocket(`ws://127.0.0.1:${address.port}`);
  const received: string[] = [];
  const closed = new Promise<number>((resolve) => reader.once('close', resolve));
  reader.on('message', (data) => received.push(String(data)));
  const socket = await accepted;
  const packer = new FramePacker();
  const waiting: (() => void)[] = [];
  let taken = 0;
  const writer = new FrameWriter(
    socket,
    { packer, flushes: new FlushQueue((action) => waiting.push(action)) },
    (bytes) => {
      taken += bytes;
    },
  );
  const sizes = [0, 1, 123, 124, 125, 126, 1_000, 65_530, 65_533, 65_534];
  const expected: string[] = [];
  for (const size of sizes) {
    const part = JSON.stringify('x'.repeat(size));
    for (let again = 0; again < 2; again++) {
      writer.write(part, 1);
      for (const action of waiting.splice(0)) action();
      expected.push(part);
    }
  }
  writer.write('"last"', 1);
  writer.flush();
  expected.push('"last"');
  t.equal(await writer.drained(), true);
  while (received.length < expected.length) await new Promise((resolve) => setImmediate(resolve));
  t.same(received, expected);
  t.equal(taken, expected.length);
  socket.close(1000, 'done');
  t.equal(await closed, 1000);
});

t.test('frames: a turn flushes few connections, and those with a reply first', async (t) => {
  const turns: (() => void)[] = [];
  const queue = new FlushQueue((action) => turns.push(action));
  const flushed: number[] = [];
  const readers = Array.from({ length: 1_000 }, (_, at) => at);
  for (const at of [...readers, -1]) queue.add({ flush: () => flushed.push(at) }, at < 0);
  turns.shift()?.();
  t.equal(flushed.length, 1 + flushesPerTurn);
  while (turns.length > 0) turns.shift()?.();
  t.same(flushed, [-1, ...readers]);
});

/** Writers on sockets that record their frames. The kernel takes them at once, unless `isFull`. */
function writersOn(sockets: readonly { isDirect: boolean; isFull?: boolean }[], taken: (at: number) => void) {
  const turns: (() => void)[] = [];
  const ports = { packer: new FramePacker(), flushes: new FlushQueue((action) => turns.push(action)) };
  const readers = sockets.map(({ isDirect, isFull = false }, at) => {
    const seen = { frames: [] as string[], takenBytes: 0 };
    const sendWire = (wire: Uint8Array, later: () => void): boolean => {
      seen.frames.push(Buffer.from(wire).toString('utf8', 2));
      if (isFull) turns.push(later);
      return !isFull;
    };
    const state = { readyState: 1, OPEN: 1, bufferedAmount: 0, isDirect };
    const socket = { ...state, sendWire, once: () => undefined } as unknown as NativeSocket;
    const writer = new FrameWriter(socket, ports, (bytes) => {
      seen.takenBytes += bytes;
      taken(at);
    });
    return { seen, writer };
  });
  return { readers, turns };
}

t.test('frames: a turn makes its writes before it reports any, and more if they are light', async (t) => {
  const cases = [
    { isDirect: true, pushBytes: 300, writes: lightFlushes * flushesPerTurn },
    { isDirect: true, pushBytes: 30_000, writes: flushesPerTurn },
    { isDirect: true, pushBytes: 0, writes: flushesPerTurn },
    { isDirect: false, pushBytes: 300, writes: flushesPerTurn },
  ];
  for (const { isDirect, pushBytes, writes } of cases) {
    const writesAtReports: number[] = [];
    const { readers, turns } = writersOn(Array(1_000).fill({ isDirect }), () =>
      writesAtReports.push(readers.filter(({ seen }) => seen.frames.length > 0).length),
    );
    for (const { writer } of readers) writer.write('1', pushBytes);
    turns.shift()?.();
    t.same(writesAtReports, Array(writes).fill(writes), `direct: ${isDirect}, ${pushBytes} bytes`);
  }
});

t.test('frames: a report may write to a connection of the same turn', async (t) => {
  const socket = fc.record({ isDirect: fc.boolean(), isFull: fc.boolean() });
  const step = fc.record({ to: fc.nat(3), how: fc.constantFrom('write', 'answer', 'flush') });
  const sockets = fc.array(socket, { minLength: 4, maxLength: 4 });
  const isWhole = fc.property(sockets, fc.array(step, { maxLength: 20, size: 'max' }), (all, steps) => {
    const left = [...steps];
    const expected = all.map(() => ({ parts: [] as number[], takenBytes: 0 }));
    const act = ({ to, how }: { to: number; how: string }): void => {
      const [writer, wanted] = [readers[to]?.writer, expected[to]];
      assert(writer !== undefined && wanted !== undefined);
      const part = String(wanted.parts.length);
      wanted.parts.push(Number(part));
      wanted.takenBytes += how === 'answer' ? 0 : 10;
      if (how === 'answer') writer.answer(part);
      else writer.write(part, 10);
      if (how === 'flush') writer.flush();
    };
    const { readers, turns } = writersOn(all, () => left.splice(0, 2).forEach(act));
    for (const to of all.keys()) act({ to, how: 'write' });
    while (turns.length > 0) turns.shift()?.();
    const found = readers.map(({ seen: { frames, takenBytes } }) => ({
      parts: frames.flatMap((frame) => JSON.parse(frame)),
      takenBytes,
    }));
    assert.deepStrictEqual(found, expected);
  });
  await t.resolves(fc.assert(isWhole, { numRuns: 300 }), 'nothing is lost, reordered or reported twice');
});
