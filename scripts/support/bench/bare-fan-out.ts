/** The baseline for fan-out: a server that only writes each message to its readers' sockets, and the load driver for it. */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import { DirectWriter } from '../../../src/base/direct-writer.ts';
import { wireForm } from '../../../src/gateway/native/frame-packer.ts';
import { LightReader } from './light-reader.ts';
import { Tally } from './tally.ts';
import type { BenchTarget, DriverSettings, LoadDriver, LoadSettings } from './target.ts';

const host = '127.0.0.1';
/** The writer sends this byte for each message. */
const messageMark = '.';

/** Runs in this process, which is otherwise idle during a measurement. Always call `close`. */
export class BareFanOut {
  readonly #server: Server = createServer({ noDelay: true }, (socket) => this.#accept(socket));
  readonly #load: LoadSettings;
  readonly #readers: DirectWriter[] = [];
  #sequence = 0;

  private constructor(load: LoadSettings) {
    this.#load = load;
  }

  static async listen(load: LoadSettings): Promise<BareFanOut> {
    const bare = new BareFanOut(load);
    await once(bare.#server.listen(0, host), 'listening');
    return bare;
  }

  get target(): BenchTarget {
    const { port } = this.#server.address() as AddressInfo;
    return {
      name: 'bare sockets',
      driver: 'bare-fan-out',
      settings: { ...this.#load, nodes: [{ host, port }] },
      pids: () => [process.pid],
      durability: 'neither stored, replicated nor acknowledged',
    };
  }

  /** The connections end with the load child. */
  close(): void {
    this.#server.close();
  }

  #accept(socket: Socket): void {
    // The load child resets its connections when it ends.
    socket.on('error', () => undefined);
    socket.once('data', (first) => {
      if (String(first).startsWith(messageMark)) {
        this.#deliver(first.length);
        socket.on('data', (marks) => this.#deliver(marks.length));
        return;
      }
      socket.write('HTTP/1.1 101 Switching Protocols\r\n\r\n');
      socket.write(wireForm('{"ev":"caught-up"}'));
      this.#readers.push(new DirectWriter(socket));
    });
  }

  #deliver(count: number): void {
    const text = 'x'.repeat(this.#load.valueBytes);
    const messages = Array.from({ length: count }, () => {
      this.#sequence += 1;
      return { sequence: this.#sequence, index: this.#sequence, text };
    });
    const frame = wireForm(JSON.stringify(messages));
    for (const reader of this.#readers) reader.write(frame);
  }
}

export async function openDriver({ nodes: [node], readers: count }: DriverSettings): Promise<LoadDriver> {
  if (node === undefined) throw new Error('no server');
  const tally = new Tally(count);
  const readers: LightReader[] = [];
  while (readers.length < count)
    readers.push(await LightReader.open(node, { id: '', secret: '' }, tally.newReader()));
  const writer = connect({ ...node, noDelay: true });
  let sequence = 0;
  return {
    send() {
      // The messages of one turn share a write, as in the client library.
      if (writer.writableCorked === 0) {
        writer.cork();
        process.nextTick(() => writer.uncork());
      }
      writer.write(messageMark);
      return tally.everyone(++sequence);
    },
    close() {
      writer.destroy();
      for (const reader of readers) reader.close();
    },
  };
}
