import { execFileSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import t from 'tap';
import { connect } from '../../src/client/index.ts';
import { crowdConnections } from '../../src/gateway/native/load-notice.ts';
import { NativeClient } from '../harness/native-client.ts';
import { RealCluster } from '../harness/real-cluster.ts';
import { until } from '../harness/until.ts';
import { releases } from './released.ts';

async function releasedConnect(format: string, root: string): Promise<typeof connect> {
  const directory = join(root, `client-${format}`);
  mkdirSync(directory);
  const archive = fileURLToPath(new URL(`./format-${format}.tar.gz`, import.meta.url));
  execFileSync('tar', ['-xzf', archive, '-C', directory]);
  return (await import(pathToFileURL(join(directory, 'client.js')).href)).connect;
}

t.test('a crowded node that gets SIGTERM moves the clients of every release while they talk', async (t) => {
  const cluster = await RealCluster.start({ label: 'crowd-stop', nodes: 3 });
  t.teardown(() => cluster.dispose({ keep: !t.passing() }));
  const older = await Promise.all(
    Object.keys(releases).map((format) => releasedConnect(format, cluster.root)),
  );
  const people = await Promise.all(
    [connect, ...older].map(async (open, at) => {
      const client = open({ nodes: cluster.httpAddresses });
      t.teardown(() => client.close());
      const name = `user${at}`;
      const received: string[] = [];
      client.onMessage(({ text }) => void received.push(text));
      await client.register(name, 'password');
      await client.login(name, 'password');
      return { name, client, received };
    }),
  );
  const { id } = await until('all are on the leader', 20_000, async () => {
    const leader = await cluster.leader();
    return people.every(({ client }) => client.node === leader.id) && leader;
  });
  for (let count = 0; count < crowdConnections; count++) await NativeClient.open(cluster.node(id).httpPort);

  const talks = people.map(async ({ name, client, received }) => {
    const sent: string[] = [];
    const outcomes = new Set<string>();
    do {
      sent.push(`line ${sent.length}`);
      outcomes.add((await client.send(name, sent.at(-1) ?? '')).kind);
    } while (cluster.runningIds.includes(id));
    await until(`${name} has all lines`, 20_000, () => received.length >= sent.length);
    t.strictSame([[...outcomes], received], [['receipt'], sent], name);
  });
  await until('all talk', 20_000, () => people.every(({ received }) => received.length > 0));
  t.match(await cluster.end(id, 'SIGTERM'), { code: 0 });
  await Promise.all(talks);
  t.match(cluster.report(id, 50), /"remaining":0\b/, 'all left before the node closed its connections');
});
