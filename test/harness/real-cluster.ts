import { mkdtemp, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { exitCodeFor } from '../../src/base/exit-codes.ts';
import { loadClusterKey } from '../../src/replication/transport/cluster-key.ts';
import { keyFiles } from '../../src/tls/key-directory.ts';
import { makeKeys } from '../../src/tls/key-maker.ts';
import { plainTrust, type Trust, trustKeys } from '../../src/tls/trust.ts';
import { DiskImage, type FileSystem } from './disk-image.ts';
import { preloadArguments } from './hanging-disk.ts';
import { type HttpAnswer, httpGet } from './http-get.ts';
import { type Exit, NodeProcess } from './node-process.ts';
import { PeerProxy } from './peer-proxy.ts';
import { freePorts } from './ports.ts';
import { until } from './until.ts';

export interface RealNode {
  readonly id: number;
  readonly host: string;
  readonly peerPort: number;
  readonly chatPort: number;
  readonly httpPort: number;
  /** Port on which it listens for peers, behind the proxy at `peerPort`. */
  readonly peerListen?: number;
  readonly listeners?: readonly (FixedListener & { readonly port: number })[];
}

/** A port for one dialect only. */
export interface FixedListener {
  readonly dialect: string;
  readonly dialBack?: boolean;
}

export interface RealClusterOptions {
  readonly nodes?: number;
  /** Additional ids for nodes that run only when they are listed and started. */
  readonly spares?: number;
  /** Puts a proxy between all nodes. */
  readonly proxied?: boolean;
  /** Allows `setDiskHanging`. */
  readonly disksCanHang?: boolean;
  /** Gives each node a file system of its own: see `disks`. */
  readonly fileSystem?: FileSystem;
  /** Creates keys and uses TLS on every port. */
  readonly tls?: boolean;
  /** Further keys of the configuration file, such as `compaction`. */
  readonly config?: Readonly<Record<string, unknown>>;
  readonly logLevel?: string;
  /** Listeners of every node, each with its own port. */
  readonly listeners?: readonly FixedListener[];
  /** Part of the directory's name. */
  readonly label?: string;
}

/** The used part of a node's `/cluster`. */
export interface NodeStatus {
  readonly id: number;
  readonly role: string;
  readonly term: number;
  readonly leader: number | null;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  readonly alarms: readonly string[];
}

interface Layout {
  readonly allNodes: readonly RealNode[];
  readonly proxy: PeerProxy | null;
  readonly listed: readonly number[];
  /** The configuration file without its nodes. */
  readonly config: Readonly<Record<string, unknown>>;
  readonly trust: Trust;
  readonly disksCanHang: boolean;
}

const readyMs = 60_000;
const startTries = 5;

/** A cluster of real node processes in a temporary directory. Always call `dispose`. */
export class RealCluster {
  readonly root: string;
  readonly configPath: string;
  /** Includes the spare nodes. */
  readonly allNodes: readonly RealNode[];
  readonly proxy: PeerProxy | null;
  /** How clients authenticate the nodes. */
  readonly trust: Trust;
  readonly #config: Readonly<Record<string, unknown>>;
  #listed: ReadonlySet<number>;
  readonly #logLevel: string;
  readonly #disksCanHang: boolean;
  /** Nodes that run another version, with the directory of its programs. */
  readonly programs = new Map<number, string>();
  /** Empty without the option `fileSystem`. */
  readonly disks: DiskImage[] = [];
  readonly #running = new Map<number, NodeProcess>();
  readonly #onExit = (): void => {
    for (const node of this.#running.values()) node.signal('SIGKILL');
  };

  private constructor(root: string, layout: Layout, logLevel: string) {
    this.root = root;
    this.configPath = join(root, 'cluster.config.json');
    this.allNodes = layout.allNodes;
    this.proxy = layout.proxy;
    this.#config = layout.config;
    this.trust = layout.trust;
    this.#listed = new Set(layout.listed);
    this.#logLevel = logLevel;
    this.#disksCanHang = layout.disksCanHang;
    process.once('exit', this.#onExit);
  }

  /** Creates the directory and the configuration file, but starts nothing. */
  static async prepare(options: RealClusterOptions = {}): Promise<RealCluster> {
    const { nodes = 3, spares = 0, proxied = false, config = {}, logLevel = 'info' } = options;
    const { label = 'cluster', tls = false, listeners = [], disksCanHang = false } = options;
    const allNodes = await allocateNodes(nodes + spares, listeners, proxied);
    const routes = allNodes.map(({ id, peerPort: port, peerListen: target = 0 }) => ({ id, port, target }));
    const proxy = proxied ? await PeerProxy.open(routes) : null;
    const root = await mkdtemp(join(tmpdir(), `conclave-${label}-`));
    const listed = allNodes.slice(0, nodes).map(({ id }) => id);
    const secured = tls ? { plainText: [] } : {};
    // Without previews, since the links in tests must not be fetched.
    const file = {
      cluster: label,
      profile: 'loopback-demo',
      previews: { enabled: false },
      ...secured,
      ...config,
    };
    const trust = tls ? await makeTrust(root, label, allNodes) : plainTrust;
    const cluster = new RealCluster(
      root,
      { allNodes: allNodes, proxy, listed, config: file, trust, disksCanHang },
      logLevel,
    );
    await cluster.list(listed);
    if (options.fileSystem !== undefined) await cluster.#mountDisks(options.fileSystem);
    return cluster;
  }

  /** Starts all nodes and waits until they are ready. Retries with other ports if one was taken in the meantime. */
  static async start(options: RealClusterOptions = {}): Promise<RealCluster> {
    for (let tries = 1; ; tries++) {
      const cluster = await RealCluster.prepare(options);
      try {
        for (const { id } of cluster.nodes) cluster.run(id);
        await cluster.allReady();
        return cluster;
      } catch (error) {
        const clash = cluster.#endedWith(exitCodeFor('PORT_IN_USE'));
        await cluster.dispose();
        if (!clash || tries === startTries) throw error;
      }
    }
  }

  /** The nodes in the configuration file. */
  get nodes(): readonly RealNode[] {
    return this.allNodes.filter(({ id }) => this.#listed.has(id));
  }

  /** Rewrites the configuration file. Running nodes keep the old one. */
  async list(ids: Iterable<number>): Promise<void> {
    this.#listed = new Set(ids);
    const nodes = this.nodes.map(({ peerListen: _own, ...node }) => node);
    // A node that starts in the meantime reads one or the other.
    const unfinished = `${this.configPath}.new`;
    await writeFile(unfinished, JSON.stringify({ ...this.#config, nodes }, null, 2));
    await rename(unfinished, this.configPath);
  }

  node(id: number): RealNode {
    const node = this.allNodes.find((candidate) => candidate.id === id);
    if (node === undefined) throw new Error(`there is no node ${id} in this cluster`);
    return node;
  }

  /** Ids of the running nodes. */
  get runningIds(): number[] {
    return this.allNodes.map((node) => node.id).filter((id) => this.#running.get(id)?.exit === null);
  }

  get httpAddresses(): { readonly host: string; readonly port: number }[] {
    return this.nodes.map((node) => ({ host: node.host, port: node.httpPort }));
  }

  dataPath(id: number): string {
    return join(this.root, 'data', `node-${id}`);
  }

  process(id: number): NodeProcess {
    const found = this.#running.get(id);
    if (found === undefined) throw new Error(`node ${id} was never started`);
    return found;
  }

  /** Starts a node without waiting. */
  run(id: number, wrapper: readonly string[] = []): NodeProcess {
    if (this.#running.get(id)?.exit === null) throw new Error(`node ${id} runs already`);
    const node = new NodeProcess({
      id,
      configPath: this.configPath,
      dataPath: this.dataPath(id),
      logLevel: this.#logLevel,
      peerListen: this.node(id).peerListen,
      programs: this.programs.get(id),
      nodeArguments: this.#disksCanHang ? preloadArguments(this.dataPath(id)) : [],
      wrapper,
    });
    this.#running.set(id, node);
    return node;
  }

  /** Waits until `/readyz` returns 200. Rejects at once when the process ends. */
  async ready(id: number): Promise<void> {
    await until(`node ${id} is ready`, readyMs, async () => {
      const { exit } = this.process(id);
      if (exit !== null) throw new Error(`node ${id} ended: ${describe(exit)}\n${this.report(id)}`);
      return (await this.get(id, '/readyz'))?.status === 200;
    });
  }

  async allReady(): Promise<void> {
    await Promise.all(this.runningIds.map((id) => this.ready(id)));
  }

  /** Null when it does not answer. */
  get(id: number, path: string): Promise<HttpAnswer | null> {
    return httpGet(this.node(id).httpPort, path, undefined, this.trust);
  }

  /** Null when it does not answer. */
  async status(id: number): Promise<NodeStatus | null> {
    const answer = await this.get(id, '/cluster');
    return answer?.status === 200 ? (JSON.parse(answer.body) as NodeStatus) : null;
  }

  /** Status of the node that claims to lead in the highest term; null if none does. */
  async leaderNow(): Promise<NodeStatus | null> {
    const all = await Promise.all(this.runningIds.map((id) => this.status(id)));
    const leaders = all.filter((status) => status?.role === 'leader');
    return leaders.reduce((a, b) => ((a?.term ?? 0) >= (b?.term ?? 0) ? a : b), null);
  }

  /** Waits for a leader, of a term after `afterTerm` if given. */
  async leader(afterTerm = 0, timeoutMs = readyMs): Promise<NodeStatus> {
    return until(`a leader of a term after ${afterTerm}`, timeoutMs, async () => {
      const leader = await this.leaderNow();
      return leader !== null && leader.term > afterTerm ? leader : null;
    });
  }

  /** Waits until every running node has applied what the leader had committed at the time of the call. */
  async converged(timeoutMs = readyMs): Promise<void> {
    const { commitIndex } = await this.leader();
    await until(`all nodes have applied ${commitIndex}`, timeoutMs, async () => {
      const all = await Promise.all(this.runningIds.map((id) => this.status(id)));
      return all.every((status) => (status?.appliedIndex ?? -1) >= commitIndex);
    });
  }

  signal(id: number, signal: NodeJS.Signals): void {
    this.process(id).signal(signal);
  }

  /** Sends the signal and waits for the exit. */
  end(id: number, signal: NodeJS.Signals = 'SIGKILL'): Promise<Exit> {
    return this.process(id).end(signal);
  }

  /** Starts a stopped node and waits until it is ready. */
  async restart(id: number): Promise<void> {
    this.run(id);
    await this.ready(id);
  }

  /** Removes the data of a stopped node. */
  async wipe(id: number): Promise<void> {
    if (this.#running.get(id)?.exit === null) throw new Error(`node ${id} runs`);
    await rm(this.dataPath(id), { recursive: true, force: true });
  }

  /** Newest output of a node, for failure reports. */
  report(id: number, lines = 40): string {
    const output = this.#running.get(id)?.output ?? [];
    return output
      .map((line) => `[node ${id}] ${line}`)
      .slice(-lines)
      .join('\n');
  }

  reportAll(lines = 40): string {
    return this.allNodes.map((node) => this.report(node.id, lines)).join('\n');
  }

  /** Stops all running nodes cleanly. */
  async stopAll(): Promise<Exit[]> {
    for (const id of this.runningIds) this.signal(id, 'SIGCONT');
    return Promise.all(this.runningIds.map((id) => this.end(id, 'SIGTERM')));
  }

  /** Kills every process and removes the directory unless `keep` is true. */
  async dispose(options: { readonly keep?: boolean } = {}): Promise<void> {
    await Promise.all(this.runningIds.map((id) => this.end(id, 'SIGKILL')));
    await this.proxy?.close();
    for (const disk of this.disks) await disk.close();
    process.removeListener('exit', this.#onExit);
    if (options.keep !== true) await rm(this.root, { recursive: true, force: true });
  }

  async #mountDisks(fileSystem: FileSystem): Promise<void> {
    try {
      for (const { id } of this.allNodes)
        this.disks.push(await DiskImage.create(this.dataPath(id), fileSystem));
    } catch (error) {
      await this.dispose();
      throw error;
    }
  }

  #endedWith(code: number): boolean {
    return [...this.#running.values()].some((node) => node.exit?.code === code);
  }
}

async function allocateNodes(
  count: number,
  listeners: readonly FixedListener[],
  proxied: boolean,
): Promise<RealNode[]> {
  const each = 4 + listeners.length;
  const ports = await freePorts(each * count);
  return Array.from({ length: count }, (_, at) => {
    const [peerPort = 0, chatPort = 0, httpPort = 0, peerListen = 0, ...further] = ports.slice(at * each);
    return {
      id: at + 1,
      host: '127.0.0.1',
      peerPort,
      chatPort,
      httpPort,
      ...(proxied ? { peerListen } : {}),
      ...(listeners.length === 0
        ? {}
        : { listeners: listeners.map((listener, of) => ({ ...listener, port: further[of] ?? 0 })) }),
    };
  });
}

function describe(exit: Exit): string {
  return exit.signal === null ? `exit code ${exit.code}` : `signal ${exit.signal}`;
}

/** Clients pin the key of all nodes. */
async function makeTrust(root: string, cluster: string, nodes: readonly RealNode[]): Promise<Trust> {
  const directory = join(root, 'keys');
  await makeKeys({ directory, cluster, nodes, validDays: 365, nowMs: Date.now(), mode: 'new' });
  await loadClusterKey(join(root, 'cluster.config.json'), true);
  return trustKeys(await readFile(join(directory, keyFiles.publicKey), 'utf8'));
}
