import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { setImmediate as nextTurn } from 'node:timers/promises';
import t from 'tap';
import { LineConnection } from '../../../src/gateway/lines/line-connection.ts';
import { SocketLines } from '../../../src/gateway/lines/socket-lines.ts';
import { flushesPerTurn } from '../../../src/gateway/native/flush-queue.ts';
import { until } from '../../harness/until.ts';
import { VirtualClock } from '../../harness/virtual-clock.ts';

t.test(
  'line connection: after the end of its input, waits for a slow network, but not forever',
  async (t) => {
    const clock = new VirtualClock();
    const nothing = (): void => undefined;
    // No write completes.
    const socket = new Duplex({ read: nothing, write: nothing });
    const connection = new LineConnection(new SocketLines(socket as Socket), {
      clock,
      timeouts: { halfLineMs: 1_000, silentMs: 1_000 },
      dialect: 'pipe',
      admission: { loggedIn: nothing, closed: nothing },
      open: (_dialect, { transport }) => ({
        loggedIn: true,
        receive: async () => transport.write('the answer\n'),
        settled: async () => undefined,
        close: nothing,
      }),
    });
    socket.push('6|bob\n');
    socket.push(null);
    await until('the input has ended', 5_000, async () => socket.readableEnded);
    await clock.advance(30_000);
    t.notOk(socket.destroyed);
    await clock.advance(40_000);
    t.ok(socket.destroyed);
    await connection.closed;
  },
);

t.test(
  'line connection: a crowd is written to over several turns, and a reply does not wait for it',
  async (t) => {
    const writes: string[] = [];
    const write = (chunk: Buffer): void => void writes.push(String(chunk));
    const crowd = Array.from(
      { length: 2 * flushesPerTurn },
      () => new SocketLines(new Duplex({ write }) as Socket),
    );
    for (const lines of crowd) lines.write('news\n');
    await nextTurn();
    t.ok(writes.length <= flushesPerTurn);
    crowd.at(-1)?.write('reply\n');
    await crowd.at(-1)?.drained();
    t.equal(writes.at(-1), 'news\nreply\n');
    await until('all have the news', 5_000, () => writes.length === crowd.length);
  },
);
