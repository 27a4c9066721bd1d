import { randomBytes, randomInt } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';
import { type Client, connect } from '../../../src/client/index.ts';
import { chunkBytes } from '../../../src/protocol/manifest.ts';
import type { FileEntry } from '../../../src/protocol/requests.ts';
import type { RealCluster } from '../real-cluster.ts';
import { until } from '../until.ts';
import { must } from './cast.ts';
import { onlyNode } from './only-node.ts';

const account = 'filesender';
const group = 'files';
const pauseMs = { send: 100, search: 1_000 };
const smallBytes = 16_384;
/** Every nth file has two chunks. */
const largeEvery = 50;
const patienceMs = 120_000;

/** Sends one file after the other, and searches on every node, which keeps its index at work. */
export class FileLoad {
  readonly #sender: Client;
  /** By node. */
  readonly #readers: ReadonlyMap<number, Client>;
  readonly #names: string[] = [];
  readonly #failures: string[] = [];
  readonly #loops: Promise<unknown>;
  #isStopped = false;

  private constructor(sender: Client, readers: ReadonlyMap<number, Client>) {
    this.#sender = sender;
    this.#readers = readers;
    this.#loops = Promise.all([
      this.#repeat(pauseMs.send, () => this.#send()),
      ...[...readers.values()].map((reader) => this.#repeat(pauseMs.search, () => reader.find('attachment'))),
    ]);
  }

  static async start({ httpAddresses, nodes, trust }: RealCluster): Promise<FileLoad> {
    const password = randomBytes(12).toString('hex');
    const options = { nodes: httpAddresses, trust, giveUpMs: patienceMs };
    const sender = connect(options);
    const readers = new Map(
      nodes.map((node) => [node.id, connect({ ...options, dialer: onlyNode(node, trust) })]),
    );
    const clients = [sender, ...readers.values()];
    try {
      must(await sender.register(account, password), `registering ${account}`);
      for (const client of clients) must(await client.login(account, password), `logging in ${account}`);
      must(await sender.createGroup(group), `creating #${group}`);
      return new FileLoad(sender, readers);
    } catch (error) {
      await Promise.all(clients.map((client) => client.close()));
      throw error;
    }
  }

  get acknowledged(): number {
    return this.#names.length;
  }

  /** Waits for the outcome of the current file. */
  async goesOn(): Promise<void> {
    const before = this.acknowledged;
    await until('a file is sent', patienceMs, () => this.#isStopped || this.acknowledged > before);
  }

  /** Ends the load. Every node must find each acknowledged file once, and the client must get its content. Returns what failed. */
  async verify(): Promise<readonly string[]> {
    this.#isStopped = true;
    await this.#loops;
    let files: readonly FileEntry[] = [];
    for (const [id, reader] of this.#readers) {
      files = await findAll(reader);
      if (files.map(({ name }) => name).join() !== this.#names.join())
        this.#failures.push(
          `node ${id} finds ${files.length} files, not the ${this.acknowledged} that were sent`,
        );
    }
    for (const file of files) {
      // The client verifies the content by its hashes.
      const outcome = await this.#sender.fetchFile(file, async () => undefined);
      if (outcome.kind !== 'fetched') return [...this.#failures, `${file.name} is lost: ${outcome.text}`];
    }
    return this.#failures;
  }

  async close(): Promise<void> {
    this.#isStopped = true;
    await Promise.all([this.#sender, ...this.#readers.values()].map((client) => client.close()));
    await this.#loops;
  }

  async #repeat(everyMs: number, step: () => Promise<unknown>): Promise<void> {
    while (!this.#isStopped) await Promise.all([step(), delay(everyMs)]);
  }

  async #send(): Promise<void> {
    const name = `attachment ${this.acknowledged + 1}`;
    const content = randomBytes(
      randomInt(1, smallBytes) + (this.acknowledged % largeEvery === 0 ? chunkBytes : 0),
    );
    const outcome = await this.#sender.sendFile(`#${group}`, {
      name,
      type: 'application/octet-stream',
      bytes: content.length,
      read: async (from, to) => content.subarray(from, to),
    });
    if (outcome.kind === 'receipt') this.#names.push(name);
    else this.#failures.push(`${name} was not sent: ${outcome.text}`);
    this.#isStopped ||= outcome.kind !== 'receipt';
  }
}

/** Oldest first. */
async function findAll(reader: Client): Promise<readonly FileEntry[]> {
  const files: FileEntry[] = [];
  for (let before: number | null = Number.MAX_SAFE_INTEGER; before !== null;) {
    const options: { before: number } = { before };
    const page = await until('the search index is complete', patienceMs, async () => {
      const outcome = await reader.find('attachment', options);
      return outcome.kind === 'receipt' && outcome.value.complete && outcome.value;
    });
    files.push(...page.messages.flatMap(({ file }) => file ?? []));
    before = page.next;
  }
  return files.reverse();
}
