/** The packed program on a machine with systemd: installed with npm, then with an archive from `conclave keys --bundle`. */
import { spawnSync } from 'node:child_process';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import t from 'tap';
import { fileTimeoutMs } from '../cluster/support/file-timeout.ts';
import { checkout } from '../harness/built-programs.ts';
import { LineClient } from '../harness/line-client.ts';
import { freePorts } from '../harness/ports.ts';
import { bootMachine, skip } from './support/machine.ts';

t.setTimeout(fileTimeoutMs);

t.test('install: a node runs after npm install and one command', { skip }, async (t) => {
  const shared = t.testdir({});
  const { NODE_OPTIONS: _hooks, ...env } = process.env;
  // The programs are built; other tests use them meanwhile.
  const pack = ['pack', '--silent', '--ignore-scripts', '--pack-destination', shared];
  const packed = spawnSync('npm', pack, { cwd: checkout, encoding: 'utf8', env });
  t.equal(packed.status, 0, packed.stderr);
  const [peerPort, chatPort, httpPort] = await freePorts(3);
  const nodes = [{ id: 1, host: '127.0.0.1', peerPort, chatPort, httpPort }];
  await writeFile(
    join(shared, 'cluster.config.json'),
    JSON.stringify({ nodes, registration: 'open', plainText: ['chat'] }),
  );
  const { files, inside } = await bootMachine(t, shared);
  inside(`[ -x /usr/local/bin/node ] || ln -s '${process.execPath}' /usr/local/bin/node`);
  inside(`npm install --global --offline --no-audit --no-fund /opt/conclave/${packed.stdout.trim()}`);
  inside('cd /opt/conclave && conclave keys --bundle');

  const guide = await readFile(join(checkout, 'docs', 'installation.md'), 'utf8');
  const byHand = [...(guide.split('\n## By hand\n')[1]?.split('\n## ')[0] ?? '').matchAll(/^# (.+)$/gm)];
  t.ok(byHand.length > 3, 'the guide has commands for an installation by hand');
  inside(['cd /opt/conclave', ...byHand.map(([, command]) => command)].join('\n'));
  t.equal(inside('systemctl is-active conclave'), 'active');

  const install = 'cd /opt/conclave && conclave install node-1.tar';
  t.match(inside(`${install} --backup-to /var/backups/conclave`), /Node 1 runs\. Next: conclave doctor/);
  t.equal(inside('systemctl is-enabled conclave conclave-backup.timer'), 'enabled\nenabled');
  t.equal(
    inside('stat -c "%U %a" /etc/conclave/cluster.key /var/lib/conclave/data'),
    'conclave 600\nconclave 700',
  );
  const ann = await LineClient.open(chatPort ?? 0);
  t.match(await ann.ask('1|ann|correct horse battery'), /^New account created/);
  ann.close();

  const pid = inside('systemctl show conclave --property MainPID');
  t.match(inside(install), /^Everything is installed already\.\nNode 1 runs/);
  t.equal(inside('systemctl show conclave --property MainPID'), pid, 'the node was not restarted');

  inside('systemctl start conclave-backup');
  t.match(inside('ls /var/backups/conclave'), /^conclave-\d{4}-\d\d-\d\dT\d\d-\d\d-\d\dZ\.backup$/);
  inside(`
    cd /
    conclave backup verify /var/backups/conclave/*
    systemctl stop conclave
    rm -r /var/lib/conclave/data
    conclave restore /var/backups/conclave/*
  `);
  t.match(inside(install), /Node 1 runs/);
  const again = await LineClient.open(chatPort ?? 0);
  t.match(await again.ask('2|ann|correct horse battery'), /^Login successful/, 'the backup is restored');
  again.close();

  await writeFile(`${files}/etc/conclave/node.env`, 'CONCLAVE_ID=2\n');
  const refused = 'Nothing was changed:\n- ';
  t.match(inside(`${install} 2>&1 || true`), `${refused}/etc/conclave belongs to node 2. --force replaces`);
  t.equal(await readFile(`${files}/etc/conclave/node.env`, 'utf8'), 'CONCLAVE_ID=2\n');
  t.match(inside(`${install} --force`), /^Installed \/etc\/conclave\/node\.env\nNode 1 runs/);

  inside(`
    mkdir /root/other
    sed 's/{/{"cluster":"other",/' /opt/conclave/cluster.config.json >/root/other/cluster.config.json
    cd /root/other && conclave keys --bundle
  `);
  t.match(
    inside('conclave install /root/other/node-1.tar --force 2>&1 || true'),
    `${refused}/var/lib/conclave/data holds the data of node 1 of the cluster "conclave".`,
  );

  inside('echo CONCLAVE_LOG_LEVEL=loud >>/etc/conclave/node.env && systemctl stop conclave');
  t.match(inside(`${install} 2>&1 || true`), /^Everything is installed already\.\nNode 1 does not start\./);
});
