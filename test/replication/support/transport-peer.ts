import type { Test } from 'tap';
import type { CodedError } from '../../../src/base/errors.ts';
import { silentLogger } from '../../../src/base/logger.ts';
import { seededRandom } from '../../../src/base/prng.ts';
import type { Lane, PeerIdentity } from '../../../src/replication/ports/peer-transport.ts';
import {
  createTcpTransport,
  type TcpTransport,
  type TransportOptions,
} from '../../../src/replication/transport/tcp-transport.ts';

export const key = new Uint8Array(32).fill(7);

export interface Peer {
  readonly transport: TcpTransport;
  readonly frames: { from: PeerIdentity; lane: Lane; text: string }[];
  readonly links: string[];
  readonly wrongKeys: CodedError[];
}

export function peer(
  t: Test,
  ports: readonly number[],
  node: number,
  more: Partial<TransportOptions> = {},
): Peer {
  const found: Peer = {
    frames: [],
    links: [],
    wrongKeys: [],
    transport: createTcpTransport({
      cluster: 'test',
      node,
      incarnation: 1000 + node,
      host: '127.0.0.1',
      port: ports[node - 1] ?? 0,
      peers: ports
        .map((peerPort, at) => ({ id: at + 1, host: '127.0.0.1', peerPort }))
        .filter(({ id }) => id !== node),
      key,
      tls: null,
      random: seededRandom(node),
      logger: silentLogger,
      onWrongKey: (error) => found.wrongKeys.push(error),
      ...more,
    }),
  };
  found.transport.onFrame((from, lane, frame) =>
    found.frames.push({ from, lane, text: Buffer.from(frame).toString() }),
  );
  found.transport.onLink(({ node, incarnation }, up) =>
    found.links.push(`${node}/${incarnation} ${up ? 'up' : 'down'}`),
  );
  t.teardown(() => found.transport.stop());
  return found;
}
