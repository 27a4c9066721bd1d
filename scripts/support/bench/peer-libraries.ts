/** The same servers, loaded through their makers' client libraries. Only a checkout has what that needs. */
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { isCheckout, packageFile } from '../../../src/base/package-files.ts';
import type { BenchTarget } from './target.ts';

/** Where Debian installs Go libraries. */
const goPath = '/usr/share/gocode';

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
  const { status } = spawnSync(
    'go',
    ['build', '-o', program, packageFile('scripts/support/bench/etcd-load.go')],
    {
      env: { ...process.env, GO111MODULE: 'off', GOPATH: goPath },
      stdio: ['ignore', 'ignore', 'inherit'],
    },
  );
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
