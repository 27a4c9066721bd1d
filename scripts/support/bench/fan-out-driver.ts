/** Sends messages to many readers; a send counts when every reader has received it. */
import { randomBytes } from 'node:crypto';
import { type Client, connect } from '../../../src/client/index.ts';
import type { Reply } from '../../../src/protocol/requests.ts';
import { keepAcknowledging, LightReader, numberAfter } from './light-reader.ts';
import type { DriverSettings, LoadDriver } from './target.ts';

const group = 'bench';
/** Accounts of the readers; each has several connections, since a session can be resumed on any number of them. */
const memberCount = 20;

export async function openDriver(settings: DriverSettings): Promise<LoadDriver> {
  const [node] = settings.nodes;
  if (node === undefined) throw new Error('no node');
  const writer = await member(settings, 'writer');
  const tally = new Tally(settings.readers);
  const readers: LightReader[] = [];
  for (let at = 0; at < memberCount; at++) {
    const client = await member(settings, `reader${at}`);
    const connections = shareOf(settings.readers, at);
    const opened = Array.from({ length: connections }, () =>
      LightReader.open(node, client.session, tally.newReader()),
    );
    readers.push(...(await Promise.all(opened)));
    await client.close();
  }
  const closeReaders = keepAcknowledging(readers);
  const text = 'x'.repeat(settings.valueBytes);
  return {
    async send() {
      const reply = await writer.send(`#${group}`, text);
      if (reply.kind !== 'receipt') throw new Error(reply.text);
      await tally.everyone(reply.value.sequence);
    },
    close: () => {
      closeReaders();
      void writer.close();
    },
  };
}

async function member(settings: DriverSettings, name: string): Promise<Client> {
  const client = connect({ nodes: settings.nodes });
  const password = randomBytes(12).toString('hex');
  done(await client.register(name, password));
  done(await client.login(name, password));
  done(await client.request({ op: 'join-group', group, create: true }));
  return client;
}

function shareOf(readers: number, at: number): number {
  return Math.floor(readers / memberCount) + (at < readers % memberCount ? 1 : 0);
}

/** Counts the readers that still lack each message. */
class Tally {
  readonly #readers: number;
  readonly #left = new Map<number, number>();
  readonly #waiting = new Map<number, () => void>();
  #complete = 0;

  constructor(readers: number) {
    this.#readers = readers;
  }

  /** Returns the handler of its frames. Messages of a group arrive in order, so the last one of a frame suffices. */
  newReader(): (frame: Buffer) => void {
    let last = 0;
    return (frame) => {
      const sequence = Math.max(last, numberAfter(frame, '"sequence":'));
      this.#advance(last, sequence);
      last = sequence;
    };
  }

  /** A reader that had everything up to `from` now has everything up to `to`. */
  #advance(from: number, to: number): void {
    for (let sequence = from + 1; sequence <= to; sequence++) {
      const left = (this.#left.get(sequence) ?? this.#readers) - 1;
      if (left > 0) {
        this.#left.set(sequence, left);
        continue;
      }
      this.#left.delete(sequence);
      this.#complete = Math.max(this.#complete, sequence);
      this.#waiting.get(sequence)?.();
      this.#waiting.delete(sequence);
    }
  }

  async everyone(sequence: number): Promise<void> {
    if (this.#complete >= sequence) return;
    await new Promise<void>((resolve) => this.#waiting.set(sequence, resolve));
  }
}

function done(reply: Reply): void {
  const isThere = reply.kind === 'rejection' && reply.code === 'ALREADY_MEMBER';
  if (reply.kind !== 'receipt' && !isThere) throw new Error(reply.text);
}
