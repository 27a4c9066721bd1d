import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { createServer } from 'node:https';
import { join } from 'node:path';
import { assert } from '../../../src/base/assert.ts';
import { keyFiles } from '../../../src/tls/key-directory.ts';

/** Simulated network latency. A handshake is not delayed. */
const answerMs = 30;

/** A push service on the loopback address that counts what it gets. It uses the certificate in a cluster's directory of keys. */
export async function openPushService(keys: string) {
  const [key, cert] = await Promise.all(
    [keyFiles.privateKey, keyFiles.certificate].map((name) => readFile(join(keys, name))),
  );
  const seen = { endpoints: new Set<string | undefined>(), requests: 0, connections: 0 };
  const server = createServer({ key, cert }, (request, response) => {
    request.resume().once('end', () => {
      seen.endpoints.add(request.url);
      seen.requests += 1;
      setTimeout(() => response.writeHead(201).end(), answerMs);
    });
  });
  server.on('secureConnection', () => {
    seen.connections += 1;
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const address = server.address();
  assert(typeof address === 'object' && address !== null, 'the service listens on a port');
  return {
    origin: `https://127.0.0.1:${address.port}`,
    seen,
    reset: (): void => void Object.assign(seen, { endpoints: new Set(), requests: 0, connections: 0 }),
    close: (): void => server.close().closeAllConnections(),
  };
}
