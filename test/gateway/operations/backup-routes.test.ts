import { fastify } from 'fastify';
import t from 'tap';
import { silentLogger } from '../../../src/base/logger.ts';
import { addBackupRoutes } from '../../../src/gateway/operations/backup-routes.ts';
import { chunkBytes, encodeManifest } from '../../../src/protocol/manifest.ts';
import { smallCluster } from '../../backup/support/small-cluster.ts';
import { until } from '../../harness/gateway.ts';
import { LineClient } from '../../harness/line-client.ts';

t.test('backup route: a client that stops reading is disconnected, and the next backup begins', async (t) => {
  const cluster = await smallCluster(t);
  const { source } = cluster;
  // More than the socket buffers of both sides hold.
  const content = new Uint8Array(1024 * 1024);
  const manifest = encodeManifest({
    bytes: 100 * chunkBytes,
    chunks: Array.from({ length: 100 }, (_, at) => `${at}`.padStart(64, '0')),
  });
  const read = async (address: string) => (address.startsWith('0'.repeat(60)) ? content : manifest);
  let [begun, finished] = [0, 0];
  const options = {
    source() {
      begun++;
      return { ...source, files: { ...source.files, reader: { read } } };
    },
    barrier: async () => undefined,
    finished: () => finished++,
    logger: silentLogger,
  };
  const server = fastify({ forceCloseConnections: true });
  t.teardown(() => server.close());
  addBackupRoutes(server, options, 50);
  const { port } = new URL(await server.listen({ host: '127.0.0.1', port: 0 }));
  for (const count of [1, 2]) {
    const client = await LineClient.open(Number(port));
    t.teardown(() => client.close());
    client.stall();
    client.write('GET /admin/backup HTTP/1.1\r\nhost: test\r\n\r\n');
    await until(() => begun === count && cluster.holds === 0);
  }
  t.same([begun, finished], [2, 0]);
});
