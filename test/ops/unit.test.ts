import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import t from 'tap';
import { exitCodeFor } from '../../src/base/exit-codes.ts';
import { mallocEnvironment } from '../../src/base/malloc-settings.ts';
import { youngGenerationFlag } from '../../src/base/v8-settings.ts';
import { findPrograms, unitNames, unitText } from '../../src/cli/install/units.ts';

const read = (file: string): string => readFileSync(new URL(`../../${file}`, import.meta.url), 'utf8');
const unit = read('ops/conclave.service');

t.test('unit: systemd restarts the node only after failures that may be temporary', async (t) => {
  const [, listed = ''] = /^RestartPreventExitStatus=(.+)$/m.exec(unit) ?? [];
  const prevented = new Set(listed.split(' ').map(Number));
  for (const code of [
    'USAGE',
    'DATA_DAMAGED',
    'DATA_NEWER',
    'KEY_MISSING',
    'KEY_WRONG',
    'CONFIG_INVALID',
    'TLS_INVALID',
    'DATA_FOREIGN',
    'MEMBER_REMOVED',
  ] as const) {
    t.ok(prevented.has(exitCodeFor(code)), code);
  }
  for (const code of ['DISK_FAILED', 'PORT_IN_USE', 'DATA_LOCKED', 'STATE_DIVERGED'] as const) {
    t.notOk(prevented.has(exitCodeFor(code)), code);
  }
});

t.test('unit: the program knows every variable that the unit sets', async (t) => {
  const program = read('src/main.ts');
  for (const [, name = ''] of unit.matchAll(/CONCLAVE_([A-Z_]+)=/g)) {
    const flag = name.toLowerCase().replaceAll('_', '-');
    t.ok(flag === 'config' || program.includes(`name: '${flag}'`), flag);
  }
  t.match(unit, /^ExecStart=conclave node$/m);
});

t.test('unit: it sizes the young generation like the other ways to start a node', async (t) => {
  t.match(unit, `\nEnvironment=NODE_OPTIONS=${youngGenerationFlag}\n`);
  t.match(read('Dockerfile'), `\nENV NODE_OPTIONS=${youngGenerationFlag}\n`);
  t.match(JSON.parse(read('package.json')).scripts.node, `node ${youngGenerationFlag} `);
});

t.test('unit: it sets up malloc like the other ways to start a node', async (t) => {
  const setting = `MALLOC_ARENA_MAX=${mallocEnvironment.MALLOC_ARENA_MAX}`;
  t.match(unit, `\nEnvironment=${setting}\n`);
  t.match(read('Dockerfile'), `\nENV ${setting}\n`);
  t.match(JSON.parse(read('package.json')).scripts.node, `${setting} node `);
});

t.test('unit: `conclave install` names Node.js and the program by absolute paths', async (t) => {
  const programs = {
    runtime: '/usr/bin/node',
    node: ['/opt/my chat/conclave.js', 'node'],
    admin: ['/opt/c.js'],
  };
  const [service, backup] = [unitText(unitNames.node, programs), unitText(unitNames.backup, programs)];
  t.match(service, /^ExecStart=\/usr\/bin\/node "\/opt\/my chat\/conclave\.js" node$/m);
  t.match(backup, /^ExecStart=\/usr\/bin\/node \/opt\/c\.js backup$/m);
  const [, page = ''] = /^Documentation=file:\/\/(.+)$/m.exec(service) ?? [];
  t.ok(existsSync(page), page);
});

const hasSystemd = spawnSync('systemd-analyze', ['--version']).status === 0;
t.test(
  'unit: systemd accepts them without warnings',
  { skip: hasSystemd ? false : 'systemd-analyze is not installed (Debian package systemd)' },
  async (t) => {
    const directory = t.testdir({});
    const paths = Object.values(unitNames).map((name) => join(directory, name));
    for (const path of paths) writeFileSync(path, unitText(basename(path), findPrograms()));
    const verified = spawnSync('systemd-analyze', ['verify', ...paths], { encoding: 'utf8' });
    const ours = verified.stderr.split('\n').filter((line) => line.includes('conclave'));
    t.strictSame(ours, []);
    t.equal(verified.status, 0, verified.stderr);
  },
);
