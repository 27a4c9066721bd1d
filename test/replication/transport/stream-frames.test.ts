/** Streams between two nodes, without sockets. */
import t from 'tap';
import {
  encodeStreamFrame,
  StreamChannel,
  serveStreams,
} from '../../../src/replication/transport/stream-frames.ts';
import { StreamPool } from '../../../src/replication/transport/stream-pool.ts';
import { settle } from '../../harness/virtual-clock.ts';

/** A connection and a clock that the test controls. */
function quietConnection() {
  let say: (bytes: Uint8Array) => void = () => undefined;
  const waits = new Set<() => void>();
  const connection = {
    destroyed: false,
    open: (onFrame: (bytes: Uint8Array) => void) => {
      say = onFrame;
    },
    send: () => undefined,
    pause: () => undefined,
    resume: () => undefined,
    destroy: () => {
      connection.destroyed = true;
    },
  };
  const later = (_delayMs: number, action: () => void): (() => void) => {
    waits.add(action);
    return () => waits.delete(action);
  };
  const pool = new StreamPool(later);
  const channel = new StreamChannel(connection, later);
  return {
    connection,
    later,
    pool,
    channel,
    ask: () => channel.request(Uint8Array.of(0), () => pool.release(2, channel)),
    end: (frame = encodeStreamFrame({ kind: 'end', staysOpen: true })) => say(frame),
    waits,
    say: (chunk: Uint8Array) => say(encodeStreamFrame({ kind: 'data', chunk })),
    timePasses: () => {
      for (const action of waits) action();
    },
  };
}

t.test('stream: a read times out and closes the connection if the sender stops responding', async (t) => {
  const { connection, ask, say, timePasses, waits } = quietConnection();
  const stream = ask();
  const first = stream.next();
  say(Uint8Array.of(1));
  t.strictSame((await first).value, Uint8Array.of(1));
  t.equal(waits.size, 0, 'there is no deadline while the reader does not wait for a chunk');
  const second = stream.next();
  timePasses();
  await t.rejects(second, { code: 'UNAVAILABLE' });
  t.ok(connection.destroyed);
});

t.test('stream: its connection is kept for the same node, for a while', async (t) => {
  const { connection, pool, channel, ask, end, timePasses } = quietConnection();
  await Promise.all([ask().next(), end()]);
  t.equal(pool.take(3), null);
  t.equal(pool.take(2), channel);
  t.equal(pool.take(2), null);
  timePasses();
  t.notOk(connection.destroyed, 'it is in use');
  await Promise.all([ask().next(), end()]);
  timePasses();
  t.strictSame([connection.destroyed, pool.take(2)], [true, null]);
});

t.test(
  'stream: a connection is not used again if its answer was left, it failed, or an older node closes it',
  async (t) => {
    const [left, failed, older] = [quietConnection(), quietConnection(), quietConnection()];
    await Promise.all([left.ask().next(), left.end()]);
    left.pool.take(2);
    const answer = left.ask();
    await Promise.all([answer.next(), left.say(Uint8Array.of(1))]);
    await answer.return(undefined);
    await Promise.all([failed.ask().next(), failed.end()]);
    failed.end(encodeStreamFrame({ kind: 'failed' }));
    await Promise.all([older.ask().next(), older.end(Uint8Array.of(1))]);
    for (const { pool } of [left, failed, older]) t.equal(pool.take(2), null);
  },
);

t.test('stream: the sender gives up and releases its source if the other node takes nothing', async (t) => {
  const { connection, later, say, timePasses } = quietConnection();
  let onClose = (): void => undefined;
  let isReleased = false;
  const stalled = {
    ...connection,
    closed: false,
    drained: () =>
      new Promise<void>((resolve) => {
        onClose = resolve;
      }),
    end: () => undefined,
    destroy: () => {
      stalled.closed = true;
      onClose();
    },
  };
  async function* source() {
    try {
      for (;;) yield Uint8Array.of(1);
    } finally {
      isReleased = true;
    }
  }
  void serveStreams(stalled, { node: 2, incarnation: 2 }, source, later);
  say(Uint8Array.of(0));
  await settle();
  t.notOk(isReleased);
  timePasses();
  await settle();
  t.ok(isReleased);
});
