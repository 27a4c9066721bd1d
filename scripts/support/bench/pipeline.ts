import { connect, type Socket } from 'node:net';
import type { ServerAddress } from '../../../src/client/server-pool.ts';
import type { DriverSettings, LoadDriver } from './target.ts';

/** A TCP connection with many unanswered requests. The requests of one turn share a write, as in Conclave's client library. */
export abstract class Pipeline {
  readonly #socket: Socket;
  readonly #pending = new Map<number, { resolve(answer: string): void; reject(error: Error): void }>();
  #unread: Buffer = Buffer.alloc(0);
  #failure = new Error('the server closed the connection');

  constructor(address: ServerAddress, silenceMs = 0) {
    this.#socket = connect({ ...address, noDelay: true, timeout: silenceMs });
    this.#socket.on('timeout', () => this.fail('the server does not answer'));
    this.#socket.on('data', (piece: Buffer) => this.#receive(piece));
    this.#socket.on('error', (error) => {
      this.#failure = error;
    });
    this.#socket.on('close', () => {
      for (const { reject } of this.#pending.values()) reject(this.#failure);
    });
  }

  /** Resolves when the servers acknowledge the value. */
  abstract put(value: string): Promise<void>;

  /** Handles the frame at `at` and returns its end; null if it is incomplete. */
  protected abstract read(bytes: Buffer, at: number): number | null;

  close(): void {
    this.#socket.destroy();
  }

  protected fail(reason: string): void {
    this.#socket.destroy(new Error(reason));
  }

  protected write(bytes: Uint8Array | string): void {
    if (this.#socket.writableCorked === 0) {
      this.#socket.cork();
      process.nextTick(() => this.#socket.uncork());
    }
    this.#socket.write(bytes);
  }

  protected answerTo(id: number): Promise<string> {
    if (this.#socket.destroyed) return Promise.reject(this.#failure);
    return new Promise((resolve, reject) => this.#pending.set(id, { resolve, reject }));
  }

  /** Only the first answer to a request counts. */
  protected answer(id: number, answer: string): void {
    this.#pending.get(id)?.resolve(answer);
    this.#pending.delete(id);
  }

  #receive(piece: Buffer): void {
    const bytes = this.#unread.length === 0 ? piece : Buffer.concat([this.#unread, piece]);
    let at = 0;
    for (let end = this.read(bytes, at); end !== null; end = this.read(bytes, at)) at = end;
    this.#unread = bytes.subarray(at);
  }
}

export function pipelineDriver(
  settings: DriverSettings,
  open: (address: ServerAddress) => Pipeline,
): LoadDriver {
  const pipelines = settings.nodes.flatMap((node) =>
    Array.from({ length: settings.connections }, () => open(node)),
  );
  const value = 'x'.repeat(settings.valueBytes);
  return {
    send: (slot) =>
      pipelines[slot % pipelines.length]?.put(value) ?? Promise.reject(new Error('no connection')),
    close() {
      for (const pipeline of pipelines) pipeline.close();
    },
  };
}
