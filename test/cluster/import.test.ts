/** The command `import` against real nodes. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { populate } from '../../scripts/support/bench/population.ts';
import { connect } from '../../src/client/index.ts';
import { deliveriesPerSecond } from '../../src/gateway/transfer/import-pacer.ts';
import { zipOf } from '../cli/transfer/support/archives.ts';
import { writeFiles } from '../cli/transfer/support/imports.ts';
import { ms, samples } from '../cli/transfer/support/samples.ts';
import { programArguments } from '../harness/built-programs.ts';
import { NativeClient } from '../harness/native-client.ts';
import { RealCluster } from '../harness/real-cluster.ts';
import { until } from '../harness/until.ts';
import { fileTimeoutMs } from './support/file-timeout.ts';

t.setTimeout(fileTimeoutMs);
const cluster = await RealCluster.start({ label: 'import' });
t.teardown(() => cluster.dispose());
const crowdSize = 400;
const crowd = await populate(cluster, {
  accounts: crowdSize,
  sessions: crowdSize,
  messages: 0,
  messageBytes: 0,
  lastCommandOf: () => ({ kind: 'join-group', name: 'crowd', seen: null, create: true, passwordHash: null }),
});
const { root } = cluster;
const scratch = join(root, 'scratch');
mkdirSync(scratch);

function conclave(...words: readonly string[]): Promise<{ readonly code: unknown; readonly output: string }> {
  const options = { cwd: root, env: { ...process.env, TMPDIR: scratch }, maxBuffer: 2 ** 26 };
  return new Promise((resolve) => {
    execFile(
      process.execPath,
      [...programArguments('admin'), ...words, '--config', cluster.configPath],
      options,
      (error, stdout, stderr) => resolve({ code: error?.code ?? 0, output: stdout + stderr }),
    );
  });
}

t.test(
  'import: a person follows their invitation and finds their private channel with its file',
  async (t) => {
    const large = Buffer.alloc(1_200_000, 'seven b');
    const zip = writeFiles(root, {
      'slack.zip': zipOf({ ...samples.slack, '__uploads/F1/plan.txt': large }),
    });
    const dry = await conclave('import', zip, '--dry-run');
    const real = await conclave('import', zip);
    t.match(real, {
      code: 0,
      output: /^Found a Slack export.*jörg +jorg.*1 file.*2 invitations; refused: 0/s,
    });
    t.equal(dry.output.split('Would import')[1], real.output.split('Imported')[1]);
    t.match(await conclave('import', zip), { code: 0, output: /Imported: no changes/ });
    const file = join(root, 'invitations.csv');
    t.equal(statSync(file).mode & 0o777, 0o600);
    const code = /^ida,ida@example.org,.*#reset=(.*)$/m.exec(readFileSync(file, 'utf8'))?.[1] ?? '';
    const client = connect({ nodes: cluster.httpAddresses });
    t.teardown(() => client.close());
    t.match(await client.request({ op: 'reset-password', code, password: 'correct horse' }), {
      kind: 'receipt',
    });
    await client.login('ida', 'correct horse');
    t.match(await client.request({ op: 'history', with: '#board', limit: 10 }), {
      value: {
        messages: [{ from: 'ida', file: { name: 'plan.txt', type: 'text/plain', bytes: large.length } }],
      },
    });
    const chunks = (await conclave('export')).output.matchAll(/"kind":"chunk".*"content":"(.*)"/g);
    t.ok(
      Buffer.concat(Array.from(chunks, ([, content = '']) => Buffer.from(content, 'base64'))).equals(large),
    );
  },
);

t.test('import: asks for the folder when attachments lie beside the file', async (t) => {
  writeFiles(join(root, 'telegram'), samples.telegram);
  t.match(await conclave('import', 'telegram/result.json'), { code: 64, output: /import the folder/ });
});

t.test('import: a file without content is an error; a database is found without its extension', async (t) => {
  writeFiles(root, { 'database.json': '{"user_list":[]}' });
  t.match(await conclave('import', 'database', '--json-database'), { code: 1, output: /Imported: nothing/ });
});

t.test('import: says once that it slows down for a group whose members are online', async (t) => {
  for (const { session } of crowd) {
    const client = await NativeClient.greet(cluster.node(1).httpPort, {
      session: session.id,
      secret: session.secret,
    });
    t.teardown(() => client.close());
    client.send({ op: 'unsubscribe' });
  }
  const length = (2 * deliveriesPerSecond) / crowdSize + 1;
  const lines = Array.from({ length }, (_, at) => `${new Date(ms(at)).toISOString()} <lee> old ${at}\n`);
  const log = writeFiles(root, { '#crowd.log': lines.join('') });
  const { code, output } = await conclave('import', log, '--invitations', 'crowd.csv');
  t.same([code, output.match(/more slowly.*Many members/g)?.length], [0, 1]);
  t.match(output, new RegExp(`Imported.* ${length} messages`));
});

t.test('import: two at once, with the leader killed midway, bring each message once', async (t) => {
  const texts = Array.from({ length: 4_000 }, (_, number) => `line ${number}`);
  const log = writeFiles(root, {
    '#long.log': texts.map((text, at) => `${new Date(ms(at)).toISOString()} <lee> ${text}\n`).join(''),
  });
  const leader = await cluster.leader();
  const imports = Promise.all(['a', 'b'].map((name) => conclave('import', log, '--invitations', name)));
  await until(
    'the import is under way',
    60_000,
    async () => ((await cluster.status(leader.id))?.appliedIndex ?? 0) > leader.appliedIndex + 1_000,
  );
  await cluster.end(leader.id);
  t.match(await imports, [{ code: 0 }, { code: 0 }]);
  assert.deepEqual((await conclave('export')).output.match(/line \d+/g), texts);
  t.same(readdirSync(scratch), [], 'no temporary file is left');
});
