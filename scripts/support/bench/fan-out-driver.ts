/** Sends messages to many readers; a send counts when every reader has received it. */
import { randomBytes } from 'node:crypto';
import { type Client, connect } from '../../../src/client/index.ts';
import type { Reply } from '../../../src/protocol/requests.ts';
import { keepAcknowledging, LightReader } from './light-reader.ts';
import { Tally } from './tally.ts';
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

function done(reply: Reply): void {
  const isThere = reply.kind === 'rejection' && reply.code === 'ALREADY_MEMBER';
  if (reply.kind !== 'receipt' && !isThere) throw new Error(reply.text);
}
