import { parseConfig } from '../../src/base/config.ts';
import { silentLogger } from '../../src/base/logger.ts';
import { seededRandom } from '../../src/base/prng.ts';
import { Edge } from '../../src/gateway/edge.ts';
import type { FakeCluster } from './fake-engine.ts';
import { openTestFiles, PlainHasher } from './gateway.ts';
import { VirtualClock } from './virtual-clock.ts';

/** A node of a fake cluster, without sockets. */
export async function createEdge(
  cluster: FakeCluster,
  id: number,
  clock = new VirtualClock(),
  config: object = {},
  turn: (action: () => void) => void = setImmediate,
): Promise<Edge> {
  const engine = cluster.node(id);
  const address = { host: '127.0.0.1', peerPort: 1, chatPort: 2, httpPort: 3 };
  const random = seededRandom(id);
  return new Edge({
    config: parseConfig(JSON.stringify({ ...config, profile: 'loopback-demo', nodes: [{ id, ...address }] })),
    node: id,
    engine,
    bus: engine.bus,
    view: engine.machine,
    store: engine.store,
    idleMs: () => 0,
    files: await openTestFiles(engine),
    clock,
    random,
    logger: silentLogger,
    turn,
    hasher: new PlainHasher(),
    secureBytes: (count) => Uint8Array.from({ length: count }, () => random.below(256)),
  });
}
