/** A line dialect over WebSocket frames: reply order, limits and shutdown of one connection. */
import { EventEmitter } from 'node:events';
import t from 'tap';
import { limits } from '../../../src/base/limits.ts';
import { FrameLines } from '../../../src/gateway/lines/frame-lines.ts';
import { LineConnection, type LineSession } from '../../../src/gateway/lines/line-connection.ts';
import { settle, VirtualClock } from '../../harness/virtual-clock.ts';

class FakeSocket extends EventEmitter {
  readonly OPEN = 1;
  readyState = 1;
  bufferedAmount = 0;
  paused = false;
  closed = false;
  readonly sent: string[] = [];

  send(frame: string, taken?: (error?: Error) => void): void {
    this.sent.push(frame);
    if (this.bufferedAmount === 0) taken?.();
  }

  pause(): void {
    this.paused = true;
  }

  resume(): void {
    this.paused = false;
  }

  close(): void {
    this.closed = true;
  }

  terminate(): void {
    this.closed = true;
  }

  type(line: string, isBinary = false): void {
    this.emit('message', Buffer.from(line), isBinary);
  }
}

/** Answers a line only when the test calls `answer`. */
class SlowSession implements LineSession {
  readonly loggedIn = true;
  readonly #connection: LineConnection;
  #answers: (() => void)[] = [];

  constructor(connection: LineConnection) {
    this.#connection = connection;
  }

  receive(line: string): Promise<void> {
    return new Promise((resolve) => {
      this.#answers.push(() => {
        this.#connection.transport.write(`heard ${line}\n`);
        resolve();
      });
    });
  }

  answer(): Promise<void> {
    this.#answers.shift()?.();
    return settle();
  }

  settled(): Promise<void> {
    return Promise.resolve();
  }

  close(): void {
    this.#answers = [];
  }
}

function connect() {
  const socket = new FakeSocket();
  const sessions: SlowSession[] = [];
  const clock = new VirtualClock();
  const lines = new LineConnection(new FrameLines(socket, { destroyed: false }, clock, null), {
    clock,
    timeouts: { halfLineMs: 1_000, silentMs: 1_000 },
    dialect: 'slash',
    open: (_dialect, connection) => {
      const session = new SlowSession(connection);
      sessions.push(session);
      return session;
    },
    admission: { loggedIn: () => undefined, closed: () => undefined },
  });
  const [session] = sessions;
  if (session === undefined) throw new Error('no session was opened');
  return { socket, lines, session };
}

t.test('frames: answers refused frames in order, after the replies to earlier lines', async (t) => {
  const { socket, session } = connect();
  socket.type('first');
  socket.type('nonsense', true);
  socket.type('x'.repeat(limits.lineBytes + 1));
  t.same(socket.sent, [], 'the first line is not answered yet');
  await session.answer();
  t.equal(socket.sent[0], 'heard first');
  t.match(socket.sent[1], 'UTF-8');
  t.match(socket.sent[2], /longer than/);
  t.ok(socket.closed, 'a line that is too long closes the connection');
});

t.test('frames: stops reading from a client that sends invalid frames and reads no replies', async (t) => {
  const { socket } = connect();
  socket.bufferedAmount = limits.outboxBytes + 1;
  let frames = 0;
  while (!socket.paused && frames < 1_000) {
    socket.type('x', true);
    frames += 1;
    await settle();
  }
  t.ok(socket.paused, 'reading stops');
  t.ok(frames < 100 && socket.sent.length < 10, 'after a few frames');
});

t.test(
  'frames: shutdown answers the line in progress, ignores later lines and closes the connection',
  async (t) => {
    const { socket, lines, session } = connect();
    socket.type('first');
    socket.type('second');
    await settle();
    lines.stop();
    t.notOk(socket.closed);
    socket.type('third');
    await session.answer();
    t.same(socket.sent, ['heard first']);
    t.ok(socket.closed);
  },
);
