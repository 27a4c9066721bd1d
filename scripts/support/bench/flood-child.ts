/** Holds the readers of a flood whose delays are not measured. Thousands of busy sockets hold up a process's timers for seconds. */
import '../../../src/cli/program/require-node.ts';
import type { ServerAddress, Session } from '../../../src/client/index.ts';
import { awaitDelivery, keepAcknowledging, LightReader } from './light-reader.ts';

export type FloodOrder =
  | { readonly kind: 'connect'; readonly node: ServerAddress; readonly sessions: readonly Session[] }
  /** Wait for the message with this log index. */
  | { readonly kind: 'await'; readonly index: number };

export interface FloodReport {
  readonly disconnected: number;
}

/** Readers that connect at the same time. */
const waveReaders = 50;

const readers: LightReader[] = [];

process.on('disconnect', () => process.exit(0));
process.on('message', async (order: FloodOrder) => {
  if (order.kind === 'connect') await connectAll(order.node, order.sessions);
  const disconnected = await awaitDelivery(readers, order.kind === 'await' ? order.index : 0);
  process.send?.({ disconnected } satisfies FloodReport);
});

async function connectAll(node: ServerAddress, sessions: readonly Session[]): Promise<void> {
  for (let from = 0; from < sessions.length; from += waveReaders) {
    const wave = sessions.slice(from, from + waveReaders);
    readers.push(
      ...(await Promise.all(wave.map((session) => LightReader.open(node, session, () => undefined)))),
    );
  }
  keepAcknowledging(readers);
}
