/** Runs the systemd unit with all its settings, from a checkout: a node starts, stores a message, loads a renewed certificate, and stops. */

import { statSync } from 'node:fs';
import { cp, mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import t from 'tap';
import { loadClusterKey } from '../../src/replication/transport/cluster-key.ts';
import type { SecureTrust } from '../../src/tls/trust.ts';
import { testKeys } from '../harness/keys.ts';
import { LineClient } from '../harness/line-client.ts';
import { freePorts } from '../harness/ports.ts';
import { until } from '../harness/until.ts';
import { bootMachine, skip } from './support/machine.ts';

const patienceMs = 60_000;
const checkout = fileURLToPath(new URL('../..', import.meta.url));
const issuedTo = '/etc/letsencrypt/live/chat.example.org';

t.test('service: a node works with all settings of the systemd unit', { skip }, async (t) => {
  if ((statSync(checkout).mode & 0o005) !== 0o005)
    throw new Error(`the unit's user cannot read the checkout: chmod o+rx ${checkout}`);
  const { files, inside } = await bootMachine(t, checkout);
  const logged = (text: string): Promise<boolean> =>
    until(`"${text}" in the log`, patienceMs, async () =>
      (await readFile(`${files}/run/log`, 'utf8').catch(() => '')).includes(text),
    );

  const [peerPort = 0, chatPort = 0, httpPort = 0] = await freePorts(3);
  const keys = await testKeys(t, { ids: [1] });
  const nodes = [{ id: 1, host: '127.0.0.1', peerPort, chatPort, httpPort }];
  const tls = { key: 'tls/privkey.pem', cert: 'tls/fullchain.pem' };
  await writeFile(keys.configPath, JSON.stringify({ nodes, tls, registration: 'open' }));
  await writeFile(join(keys.root, 'node.env'), 'CONCLAVE_ID=1\n');
  await loadClusterKey(keys.configPath, true);
  await cp(keys.root, `${files}/etc/conclave`, { recursive: true });
  await mkdir(`${files}${issuedTo}`, { recursive: true });
  /** Like certbot: files that only root can read, then the hook. */
  const issue = async (): Promise<SecureTrust> => {
    await keys.make({ mode: 'replace' });
    const [key, certificate, authority] = await Promise.all(
      ['private.pem', 'certificate.pem', 'ca.pem'].map((name) =>
        readFile(join(keys.directory, name), 'utf8'),
      ),
    );
    await writeFile(`${files}${issuedTo}/privkey.pem`, `${key}`, { mode: 0o600 });
    await writeFile(`${files}${issuedTo}/fullchain.pem`, `${certificate}`);
    inside(`RENEWED_LINEAGE=${issuedTo} /opt/conclave/ops/certbot-hook.sh`);
    return { kind: 'authorities', ca: `${authority}` };
  };
  inside(`
    useradd --system --home-dir /var/lib/conclave conclave
    chown -R conclave:conclave /etc/conclave
    cp /opt/conclave/ops/conclave.service /etc/systemd/system
    mkdir /etc/systemd/system/conclave.service.d
    cat >/etc/systemd/system/conclave.service.d/checkout.conf <<'END'
[Service]
StandardOutput=append:/run/log
StandardError=append:/run/log
# As the unit of earlier versions starts it.
WorkingDirectory=/opt/conclave
ExecStart=
ExecStart=/usr/bin/node --import tsx src/main.ts
END
    [ /usr/bin/node -ef '${process.execPath}' ] || ln -sf '${process.execPath}' /usr/bin/node
    systemctl daemon-reload
  `);

  const before = await issue();
  inside('systemctl start conclave');
  await logged('node 1 ready');
  const ann = await LineClient.openSecure(chatPort, before);
  t.match(await ann.ask('1|ann|correct horse battery'), /^New account created/);
  t.match(await ann.ask('2|ann|correct horse battery'), /^Login successful/);
  t.match(await ann.ask('d|ann|hi'), /hi|sent/);

  const after = await issue();
  await logged('certificates reloaded');
  await t.rejects(LineClient.openSecure(chatPort, before));
  const renewed = await LineClient.openSecure(chatPort, after);
  renewed.close();
  ann.close();

  inside('systemctl stop conclave');
  t.equal(inside('systemctl show conclave --property Result,ExecMainStatus --value'), 'success\n0');
  t.equal(inside('stat -c "%U %a" /var/lib/conclave/data'), 'conclave 700');
});
