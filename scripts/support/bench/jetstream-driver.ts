/** Publishes to a JetStream stream with three replicas on files, in the text protocol of NATS. */
import type { ServerAddress } from '../../../src/client/server-pool.ts';
import { Pipeline, pipelineDriver } from './pipeline.ts';
import type { OpenDriver } from './target.ts';

export const subject = 'bench';
const stream = { name: 'bench', subjects: [subject], storage: 'file', num_replicas: 3 };
const createMs = 1_000;

export const openDriver: OpenDriver = async (settings) =>
  pipelineDriver(settings, (address) => new NatsConnection(address));

/** Idempotent. Returns the name of the stream's leader, or null while the cluster is not ready. */
export async function createStream(address: ServerAddress): Promise<string | null> {
  const connection = new NatsConnection(address, createMs);
  try {
    await connection.request(`$JS.API.STREAM.CREATE.${stream.name}`, JSON.stringify(stream));
    const info = await connection.request(`$JS.API.STREAM.INFO.${stream.name}`, '');
    return (JSON.parse(info) as { cluster?: { leader?: string } }).cluster?.leader ?? null;
  } catch {
    return null;
  } finally {
    connection.close();
  }
}

class NatsConnection extends Pipeline {
  readonly #inbox = `_INBOX.${crypto.randomUUID().slice(0, 8)}.`;
  #requests = 0;

  constructor(address: ServerAddress, silenceMs?: number) {
    super(address, silenceMs);
    this.write(`CONNECT {"verbose":false}\r\nSUB ${this.#inbox}* 1\r\n`);
  }

  /** `payload`: ASCII. */
  request(to: string, payload: string): Promise<string> {
    const id = ++this.#requests;
    this.write(`PUB ${to} ${this.#inbox}${id} ${payload.length}\r\n${payload}\r\n`);
    return this.answerTo(id);
  }

  async put(value: string): Promise<void> {
    const answer = await this.request(subject, value);
    if (answer.includes('"error"') || !answer.includes('"seq"'))
      throw new Error(`JetStream answered ${answer}`);
  }

  protected read(bytes: Buffer, at: number): number | null {
    const lineEnd = bytes.indexOf('\r\n', at);
    if (lineEnd < 0) return null;
    const words = bytes.toString('latin1', at, lineEnd).split(' ');
    const [verb, to = ''] = words;
    const start = lineEnd + 2;
    if (verb === 'PING') this.write('PONG\r\n');
    if (verb === '-ERR') this.fail(words.join(' '));
    if (verb !== 'MSG') return start;
    const end = start + Number(words.at(-1));
    if (end + 2 > bytes.length) return null;
    this.answer(Number(to.slice(this.#inbox.length)), bytes.toString('latin1', start, end));
    return end + 2;
  }
}
