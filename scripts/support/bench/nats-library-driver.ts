/** Publishes to the stream of `jetstream-driver.ts` through NATS's own client library for Node.js. */
import { jetstream } from '@nats-io/jetstream';
import { connect } from '@nats-io/transport-node';
import { subject } from './jetstream-driver.ts';
import type { OpenDriver } from './target.ts';

export const openDriver: OpenDriver = async ({ nodes, connections, valueBytes }) => {
  const servers = nodes.map(({ host, port }) => `${host}:${port}`);
  const opened = await Promise.all(
    Array.from({ length: connections }, () => connect({ servers, ignoreClusterUpdates: true })),
  );
  const clients = opened.map((connection) => jetstream(connection));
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
