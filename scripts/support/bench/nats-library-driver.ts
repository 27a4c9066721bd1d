/** Publishes to the stream of `jetstream-driver.ts` through NATS's own client library for Node.js. */
import { jetstream } from '@nats-io/jetstream';
import { connect } from '@nats-io/transport-node';
import { subject } from './jetstream-driver.ts';
import type { OpenDriver } from './target.ts';

/** A server that syncs each write can take longer than the library's default of 5 s to answer 1,024 of them. */
const timeoutMs = 60_000;

export const openDriver: OpenDriver = async ({ nodes, connections, valueBytes }) => {
  const servers = nodes.map(({ host, port }) => `${host}:${port}`);
  const opened = await Promise.all(
    Array.from({ length: connections }, () => connect({ servers, ignoreClusterUpdates: true })),
  );
  const clients = opened.map((connection) => jetstream(connection, { timeout: timeoutMs }));
  const value = Buffer.alloc(valueBytes, 'x');
  return {
    async send(slot) {
      const client = clients[slot % clients.length];
      if (client === undefined) throw new Error('no connection');
      await client.publish(subject, value);
    },
    close() {
      for (const connection of opened) void connection.close();
    },
  };
};
