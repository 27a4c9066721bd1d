import { connect, type Socket } from 'node:net';
import { connectTrusted, type SecureTrust } from '../../src/tls/trust.ts';

const defaultTimeoutMs = 30_000;

/** A plain TCP client for lines, like `nc`. */
export class LineClient {
  readonly #socket: Socket;
  readonly #lines: string[] = [];
  /** The received part of an incomplete line. */
  #partial = '';
  #isClosed = false;
  #waiting: (() => void)[] = [];

  private constructor(socket: Socket) {
    this.#socket = socket;
    socket.setEncoding('utf8');
    socket.setNoDelay(true);
    socket.on('data', (chunk: string) => {
      const lines = (this.#partial + chunk).split('\n');
      this.#partial = lines.pop() ?? '';
      this.#lines.push(...lines);
      this.#wake();
    });
    for (const event of ['end', 'close', 'error']) {
      socket.on(event, () => {
        this.#isClosed = true;
        this.#wake();
      });
    }
  }

  static open(port: number): Promise<LineClient> {
    return new Promise((resolve, reject) => {
      const socket = connect({ host: '127.0.0.1', port });
      socket.once('error', reject);
      socket.once('connect', () => {
        socket.removeListener('error', reject);
        resolve(new LineClient(socket));
      });
    });
  }

  static openSecure(port: number, trust: SecureTrust): Promise<LineClient> {
    return new Promise((resolve, reject) => {
      connectTrusted({ host: '127.0.0.1', port }, trust, (error, socket) => {
        if (error === null) resolve(new LineClient(socket));
        else reject(error);
      });
    });
  }

  /** The other side has ended the connection, or it failed. */
  get isClosed(): boolean {
    return this.#isClosed;
  }

  send(...lines: readonly string[]): void {
    this.write(lines.map((line) => `${line}\n`).join(''));
  }

  write(data: string | Uint8Array): void {
    this.#socket.write(data);
  }

  /** Returns the next line. Rejects when the connection ends first, or after `timeoutMs`. */
  async next(timeoutMs = defaultTimeoutMs): Promise<string> {
    let isLate = false;
    const timer = setTimeout(() => {
      isLate = true;
      this.#wake();
    }, timeoutMs);
    try {
      for (;;) {
        const line = this.#lines.shift();
        if (line !== undefined) return line;
        if (this.#isClosed)
          throw new Error(
            `the connection ended before a line came; left over: ${JSON.stringify(this.#partial)}`,
          );
        if (isLate) throw new Error(`no line came within ${timeoutMs} ms`);
        await this.#change();
      }
    } finally {
      clearTimeout(timer);
    }
  }

  /** Returns the next `count` lines. */
  async take(count = 1): Promise<readonly string[]> {
    const lines: string[] = [];
    while (lines.length < count) lines.push(await this.next());
    return lines;
  }

  /** Sends a line and returns the next line. */
  ask(line: string, timeoutMs = defaultTimeoutMs): Promise<string> {
    this.send(line);
    return this.next(timeoutMs);
  }

  /** Sends a line and returns the next `count` lines. */
  exchange(line: string, count = 1): Promise<readonly string[]> {
    this.send(line);
    return this.take(count);
  }

  /** Sends a line and returns the lines before the next empty one, which ends a list. */
  async list(line: string): Promise<string[]> {
    this.send(line);
    const lines: string[] = [];
    for (let next = await this.next(); next !== ''; next = await this.next()) lines.push(next);
    return lines;
  }

  /** Returns everything that arrives before the other side ends the connection. */
  async rest(): Promise<string> {
    while (!this.#isClosed) await this.#change();
    const text = [...this.#lines.splice(0), this.#partial].join('\n');
    this.#partial = '';
    return text;
  }

  /** Waits until the other side ends the connection; closes it after `timeoutMs`. */
  async closed(timeoutMs = defaultTimeoutMs): Promise<void> {
    const timer = setTimeout(() => this.#socket.destroy(), timeoutMs);
    while (!this.#isClosed) await this.#change();
    clearTimeout(timer);
  }

  /** Ends the writing side. */
  finish(): void {
    this.#socket.end();
  }

  /** Stops reading until `resume`. */
  stall(): void {
    this.#socket.pause();
  }

  resume(): void {
    this.#socket.resume();
  }

  close(): void {
    this.#socket.destroy();
  }

  reset(): void {
    this.#socket.resetAndDestroy();
  }

  #change(): Promise<void> {
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  #wake(): void {
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const resolve of waiting) resolve();
  }
}
