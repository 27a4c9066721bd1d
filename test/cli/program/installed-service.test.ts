import { chmodSync, mkdirSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import t from 'tap';
import { parseConfig } from '../../../src/base/config.ts';
import { backupFlags, restorePlace } from '../../../src/cli/commands/backup.ts';
import { type Arguments, readArguments } from '../../../src/cli/program/arguments.ts';
import { serviceOf } from '../../../src/cli/program/installed-service.ts';
import { systemPlace, usualPlace } from '../../../src/cli/program/places.ts';

const files: Readonly<Record<string, string>> = {
  '/etc/conclave/node.env': '# node 2\nCONCLAVE_ID="2"\nOTHER=a\n',
};
const read = (path: string): string => files[path] ?? '';

t.test(
  'service: reads config, node and data path from the systemd unit; environment files take precedence',
  async (t) => {
    const unit = [
      'LoadState=loaded',
      'WorkingDirectory=/opt/conclave',
      'Environment=NODE_ENV=production CONCLAVE_ID=1 "CONCLAVE_DATA=/srv/all data" CONCLAVE_CONFIG=/etc/conclave/cluster.config.json',
      'EnvironmentFiles=/etc/conclave/node.env (ignore_errors=no)',
    ];
    const configPath = '/etc/conclave/cluster.config.json';
    t.strictSame(serviceOf(unit.join('\n'), read), { configPath, node: 2, data: '/srv/all data' });
    const bare = 'LoadState=loaded\nWorkingDirectory=/opt/conclave\nEnvironment=CONCLAVE_ID=3\n';
    t.strictSame(serviceOf(bare, read), {
      configPath: '/opt/conclave/cluster.config.json',
      node: 3,
      data: '/opt/conclave/data/node-3',
    });
    t.equal(serviceOf('LoadState=not-found\nWorkingDirectory=\n', read), null);
  },
);

t.test(
  'restore: defaults to the data directory of the installed service, and rejects another config or node',
  async (t) => {
    const directory = t.testdir({
      systemctl: [
        '#!/bin/sh',
        'echo LoadState=loaded',
        'echo WorkingDirectory=/opt/conclave',
        'echo Environment=CONCLAVE_ID=2 CONCLAVE_CONFIG=/etc/conclave/a.json CONCLAVE_DATA=/var/lib/conclave/data',
      ].join('\n'),
    });
    chmodSync(join(directory, 'systemctl'), 0o755);
    const path = process.env.PATH ?? '';
    t.teardown(() => {
      process.env.PATH = path;
    });
    const nodes = [1, 2].map((id) => ({ id, host: 'a', peerPort: id, chatPort: 10 + id, httpPort: 20 + id }));
    const config = parseConfig(JSON.stringify({ nodes }));
    const args = (...flags: readonly string[]): Arguments => {
      const read = readArguments({ command: 'restore', summary: '', flags: backupFlags }, flags, {});
      if (typeof read === 'string') throw new Error(read);
      return read;
    };
    process.env.PATH = `${directory}${delimiter}${path}`;
    t.strictSame(restorePlace(args(), '/etc/conclave/a.json', config), {
      node: 2,
      root: '/var/lib/conclave/data',
    });
    t.strictSame(restorePlace(args('--data', '/srv/a'), '/srv/b.json', config), { node: 1, root: '/srv/a' });
    const named = {
      code: 'USAGE',
      message: /reads \/etc\/conclave\/a\.json .* in \/var\/lib\/conclave\/data/,
    };
    t.throws(() => restorePlace(args(), '/srv/b.json', config), named);
    t.throws(() => restorePlace(args('--id', '1'), '/etc/conclave/a.json', config), { message: /is node 2/ });
    process.env.PATH = join(directory, 'none');
    t.match(restorePlace(args(), '/srv/b.json', config), { node: 1, root: /\/data\/node-1$/ });
    mkdirSync(join(directory, 'conclave'));
    writeFileSync(join(directory, 'conclave', 'cluster.config.json'), '');
    Object.assign(process.env, { XDG_CONFIG_HOME: directory, XDG_DATA_HOME: '/home/ann/share' });
    t.chdir(directory);
    const { root } = restorePlace(args(), '/srv/b.json', config);
    // An installed node's configuration wins over the user's.
    const expected =
      usualPlace() === systemPlace ? '/var/lib/conclave/data' : '/home/ann/share/conclave/node-1';
    t.equal(root, expected, 'outside a checkout');
  },
);
