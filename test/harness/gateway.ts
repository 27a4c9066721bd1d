/** Gateways with real sockets on a fake cluster. */
import { type ClusterConfig, parseConfig } from '../../src/base/config.ts';
import { silentLogger } from '../../src/base/logger.ts';
import { seededRandom } from '../../src/base/prng.ts';
import { systemClock } from '../../src/base/system-clock.ts';
import { type Files, openFiles } from '../../src/files/files.ts';
import { filePeers } from '../../src/gateway/files/file-peers.ts';
import { Gateway } from '../../src/gateway/gateway.ts';
import type { GatewayOptions } from '../../src/gateway/gateway-options.ts';
import type { Hasher } from '../../src/gateway/secrets/hasher.ts';
import { FakeCluster, type FakeEngine } from './fake-engine.ts';
import { MemoryDisk } from './memory-disk.ts';

/** Does not hash, for tests about other things. */
export class PlainHasher implements Hasher {
  readonly load = 0;
  verifications = 0;
  hashes = 0;

  async hash(password: string): Promise<string> {
    this.hashes += 1;
    return `plain ${password}`;
  }

  async verify(hash: string | null, password: string): Promise<boolean> {
    this.verifications += 1;
    return hash === `plain ${password}`;
  }

  async stop(): Promise<void> {
    await Promise.resolve();
  }
}

export const testOperatorKey = new Uint8Array(32).fill(5);

export interface TestNode {
  readonly id: number;
  readonly engine: FakeEngine;
  readonly files: Files;
  readonly disk: MemoryDisk;
  readonly gateway: Gateway;
  readonly hasher: PlainHasher;
  readonly chatPort: number;
  readonly httpPort: number;
  readonly listenerPorts: readonly number[];
}

/** The limits of the `loopback-demo` profile. */
export const noAddressBounds = {
  connectionsPerAddress: 0,
  newConnectionsPerAddress: 0,
  registrationsPerAddress: 0,
} as const;

type Overrides = Partial<Omit<ClusterConfig, 'cluster' | 'nodes'>>;

/** Stores chunks in memory. `filesByNode` contains the other nodes' files, from which chunks are fetched. */
export async function openTestFiles(
  engine: FakeEngine,
  disk = new MemoryDisk(),
  filesByNode = new Map<number, Files>(),
): Promise<Files> {
  const open = async (to: number, request: Uint8Array): Promise<AsyncIterable<Uint8Array>> => {
    const peer = filesByNode.get(to);
    if (peer === undefined) throw new Error('no such node');
    return peer.answer(request.slice());
  };
  const files = await openFiles({
    disk,
    roots: engine.machine.files,
    peers: filePeers(engine, { open }),
    clock: systemClock,
    random: seededRandom(engine.node),
    logger: silentLogger,
  });
  filesByNode.set(engine.node, files);
  return files;
}

/** Nodes 1 … `count` on free ports, all on one log. */
export async function startNodes(
  count: number,
  overrides: Overrides = {},
  more: Partial<GatewayOptions> | ((engine: FakeEngine) => Partial<GatewayOptions>) = {},
  listeners: readonly { readonly dialect: string; readonly port: number; readonly dialBack: boolean }[] = [],
): Promise<{ readonly cluster: FakeCluster; readonly nodes: readonly TestNode[]; stop(): Promise<void> }> {
  const cluster = new FakeCluster();
  const ids = Array.from({ length: count }, (_, at) => at + 1);
  const text = JSON.stringify({
    profile: 'loopback-demo',
    // The links in tests must not be fetched.
    previews: { enabled: false },
    nodes: ids.map((id) => ({ id, host: '127.0.0.1', peerPort: id, chatPort: id + 10, httpPort: id + 20 })),
  });
  const parsed = parseConfig(text);
  const config = {
    ...parsed,
    plainText: ['chat', 'http'] as ('chat' | 'http')[],
    ...overrides,
    nodes: parsed.nodes.map((node) => ({ ...node, chatPort: 0, httpPort: 0, listeners: [...listeners] })),
  };
  const engines = ids.map((id) => cluster.node(id));
  const nodes: TestNode[] = [];
  const filesByNode = new Map<number, Files>();
  for (const engine of engines) {
    const disk = new MemoryDisk();
    const files = await openTestFiles(engine, disk, filesByNode);
    const hasher = new PlainHasher();
    const gateway = new Gateway({
      config,
      node: engine.node,
      engine,
      bus: engine.bus,
      view: engine.machine,
      store: engine.store,
      files,
      clock: systemClock,
      random: seededRandom(engine.node),
      logger: silentLogger,
      hasher,
      operatorKey: testOperatorKey,
      ...(typeof more === 'function' ? more(engine) : more),
    });
    nodes.push({ id: engine.node, engine, files, disk, gateway, hasher, ...(await gateway.listen()) });
  }
  const stop = async (): Promise<void> => {
    await Promise.all(nodes.map((node) => node.gateway.stop()));
  };
  return { cluster, nodes, stop };
}

/** Publishes the nodes' actual ports in the member list, so that clients can reconnect. */
export function tellAddresses(nodes: readonly TestNode[]): void {
  for (const { engine } of nodes) {
    engine.setMembers(
      engine.status().members.map((member) => {
        const { httpPort = 0, chatPort = 0 } = nodes.find(({ id }) => id === member.id) ?? {};
        return { ...member, httpPort, chatPort };
      }),
    );
  }
}

/** Reads one metric from a node's /metrics. */
export async function metric(node: Pick<TestNode, 'httpPort'>, name: string): Promise<number> {
  const text = await (await fetch(`http://127.0.0.1:${node.httpPort}/metrics`)).text();
  const line = text.split('\n').find((candidate) => candidate.startsWith(`${name} `));
  return Number(line?.split(' ').at(-1));
}

/** Waits for the condition, without a deadline: the test's own timeout applies. */
export async function until(condition: () => boolean): Promise<void> {
  while (!condition()) await new Promise((resolve) => setTimeout(resolve, 1));
}
