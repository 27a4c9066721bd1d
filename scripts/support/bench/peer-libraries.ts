/** The same servers, loaded through their makers' client libraries. Only a checkout has what that needs. */
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { isCheckout, packageFile } from '../../../src/base/package-files.ts';
import type { BenchTarget } from './target.ts';

/** Where Debian installs Go libraries. */
const goPath = '/usr/share/gocode';
/** The client's import path changed in etcd 3.5. Debian 12 has etcd 3.4. */
const etcdClientPaths = { current: 'go.etcd.io/etcd/client/v3', before35: 'go.etcd.io/etcd/clientv3' };

/** Returns the target, or what is missing for it. `directory` takes a compiled program. */
export function withLibrary(target: BenchTarget, directory: string): BenchTarget | string {
  if (!isCheckout) return `the client library of ${target.name} is measured only in a checkout`;
  return target.driver === 'jetstream' ? withNatsLibrary(target) : withEtcdLibrary(target, directory);
}

function withNatsLibrary(target: BenchTarget): BenchTarget | string {
  if (!existsSync(packageFile('node_modules/@nats-io/jetstream')))
    return "NATS's client library is not installed (npm install, without --omit=dev)";
  return { ...target, name: `${target.name}, nats.js`, driver: 'nats-library' };
}

function withEtcdLibrary(target: BenchTarget, directory: string): BenchTarget | string {
  const program = join(directory, 'etcd-load');
  const { status } = spawnSync('go', ['build', '-o', program, writeEtcdLoad(directory)], {
    env: { ...process.env, GO111MODULE: 'off', GOPATH: goPath },
    stdio: ['ignore', 'ignore', 'inherit'],
  });
  if (status !== 0)
    return "etcd's client library cannot be compiled (Debian packages golang-go and golang-etcd-server-dev)";
  const { nodes, connections, valueBytes } = target.settings;
  const addresses = nodes.map(({ host, port }) => `${host}:${port}`);
  return {
    ...target,
    name: `${target.name}, Go client`,
    loadCommand: [program, ...addresses, `${connections}`, `${valueBytes}`],
  };
}

/** Writes the source of the load generator for the installed version of the library, and returns its path. */
function writeEtcdLoad(directory: string): string {
  const { current, before35 } = etcdClientPaths;
  const installed = existsSync(join(goPath, 'src', before35)) ? before35 : current;
  const source = readFileSync(packageFile('scripts/support/bench/etcd-load.go'), 'utf8');
  const file = join(directory, 'etcd-load.go');
  writeFileSync(file, source.replace(current, installed));
  return file;
}
