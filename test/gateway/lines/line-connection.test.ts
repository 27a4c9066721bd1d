import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import t from 'tap';
import { LineConnection } from '../../../src/gateway/lines/line-connection.ts';
import { SocketLines } from '../../../src/gateway/lines/socket-lines.ts';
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
