/** Three-node clusters of etcd and NATS JetStream on 127.0.0.1. Unless JetStream is told to sync, they have their default settings. */
import { execFile, execFileSync, spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { delimiter, join } from 'node:path';
import { promisify } from 'node:util';
import { httpGet } from '../../../test/harness/http-get.ts';
import { freePorts } from '../../../test/harness/ports.ts';
import { until } from '../../../test/harness/until.ts';
import { createStream } from './jetstream-driver.ts';
import type { BenchTarget, DriverName, LoadSettings } from './target.ts';

const host = '127.0.0.1';
const startMs = 45_000;
const keptOutputChars = 4_000;

interface PeerNode {
  readonly name: string;
  readonly directory: string;
  readonly port: number;
  readonly peerPort: number;
}

export interface PeerSystem {
  readonly name: DriverName;
  readonly program: string;
  readonly debianPackage: string;
  readonly durability: string;
  /** Settings that have no flag, for the file of `--config`. */
  readonly config?: { readonly text: string; readonly sinceVersion: string };
  flags(self: PeerNode, all: readonly PeerNode[]): Readonly<Record<string, string>>;
  isLeader(node: PeerNode): Promise<boolean>;
}

export interface InstalledPeer {
  readonly system: PeerSystem;
  readonly path: string;
  readonly version: string;
}

const etcd: PeerSystem = {
  name: 'etcd',
  program: 'etcd',
  debianPackage: 'etcd-server',
  durability: 'synced to the disks of a majority, applied',
  flags: (self, all) => ({
    name: self.name,
    'data-dir': self.directory,
    'listen-client-urls': `http://${host}:${self.port}`,
    'advertise-client-urls': `http://${host}:${self.port}`,
    'listen-peer-urls': `http://${host}:${self.peerPort}`,
    'initial-advertise-peer-urls': `http://${host}:${self.peerPort}`,
    'initial-cluster': all.map(({ name, peerPort }) => `${name}=http://${host}:${peerPort}`).join(),
  }),
  isLeader: async ({ port }) =>
    /^etcd_server_is_leader 1$/m.test((await httpGet(port, '/metrics'))?.body ?? ''),
};

const jetStream: PeerSystem = {
  name: 'jetstream',
  program: 'nats-server',
  debianPackage: 'nats-server',
  durability: 'received by a majority, not synced',
  flags: (self, all) => ({
    name: self.name,
    jetstream: 'true',
    store_dir: self.directory,
    addr: host,
    port: `${self.port}`,
    cluster_name: 'bench',
    cluster: `nats://${host}:${self.peerPort}`,
    routes: all.map(({ peerPort }) => `nats://${host}:${peerPort}`).join(),
  }),
  isLeader: async ({ name, port }) => (await createStream({ host, port })) === name,
};

const syncingJetStream: PeerSystem = {
  ...jetStream,
  durability: 'synced to the disks of a majority (sync_interval: always)',
  config: { text: 'jetstream { sync_interval: always }', sinceVersion: '2.10' },
};

export function peerSystems(doesJetStreamSync: boolean): readonly [PeerSystem, PeerSystem] {
  return [etcd, doesJetStreamSync ? syncingJetStream : jetStream];
}

/** Searches PATH, and /usr/sbin, where Debian installs nats-server. Throws if the program is too old for the settings. */
export function findPeer(system: PeerSystem): InstalledPeer | undefined {
  const { program, config } = system;
  const directories = [...(process.env.PATH ?? '').split(delimiter).filter(Boolean), '/usr/sbin'];
  const path = directories.map((directory) => join(directory, program)).find(existsSync);
  if (path === undefined) return undefined;
  const [version = ''] = /\d+\.\d+\.\d+/.exec(execFileSync(path, ['--version'], { encoding: 'utf8' })) ?? [];
  if (config !== undefined && version.localeCompare(config.sinceVersion, 'en', { numeric: true }) < 0)
    throw new Error(
      `${path} is version ${version}, but "${config.text}" needs ${config.sinceVersion} or later.`,
    );
  return { system, path, version };
}

/** The processes of other systems. They end with `stop`, or with this process. */
export class PeerClusters {
  readonly #root: string;
  readonly #abort = new AbortController();
  readonly #exits: Promise<unknown>[] = [];

  constructor(root: string) {
    this.#root = root;
    for (const event of ['exit', 'SIGINT', 'SIGTERM']) process.once(event, () => this.#abort.abort());
  }

  /** The load goes to the leader, as that of Conclave's client library does. */
  async start({ system, path, version }: InstalledPeer, load: LoadSettings): Promise<BenchTarget> {
    const nodes = await Promise.all([1, 2, 3].map((id) => this.#allocate(`${system.name}-${id}`)));
    const configFlags = await this.#writeConfig(system);
    let output = '';
    const keep = (text: unknown): void => {
      output = `${output}${text}`.slice(-keptOutputChars);
    };
    const children = nodes.map((node) => {
      const flags = Object.entries(system.flags(node, nodes)).map(([name, value]) => `--${name}=${value}`);
      const { signal } = this.#abort;
      const child = spawn(path, [...configFlags, ...flags], {
        stdio: ['ignore', 'ignore', 'pipe'],
        signal,
        killSignal: 'SIGKILL',
      });
      child.on('error', keep).stderr.on('data', keep);
      this.#exits.push(new Promise((resolve) => child.once('close', resolve)));
      return child;
    });
    const leader = await until(`${system.program} has a leader`, startMs, async () => {
      if (children.some(({ exitCode }) => exitCode !== null)) throw new Error(`${path} ended:\n${output}`);
      for (const node of nodes) if (await system.isLeader(node)) return node;
      return null;
    });
    return {
      name: `${system.name} ${version}`,
      driver: system.name,
      settings: { ...load, nodes: [{ host, port: leader.port }] },
      pids: () => children.flatMap(({ pid }) => pid ?? []),
      flush: () => promisify(execFile)('sync'),
      durability: system.durability,
    };
  }

  async stop(): Promise<void> {
    this.#abort.abort();
    await Promise.all(this.#exits);
  }

  /** Returns the flags that name the file. */
  async #writeConfig({ name, config }: PeerSystem): Promise<string[]> {
    if (config === undefined) return [];
    const file = join(this.#root, `${name}.conf`);
    await writeFile(file, `${config.text}\n`);
    return [`--config=${file}`];
  }

  async #allocate(name: string): Promise<PeerNode> {
    const [port = 0, peerPort = 0] = await freePorts(2);
    return { name, directory: join(this.#root, name), port, peerPort };
  }
}
