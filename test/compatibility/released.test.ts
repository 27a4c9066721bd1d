/** The data and the client library of a released version work with the current program. */
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import t, { type Test } from 'tap';
import { type Client, connect } from '../../src/client/index.ts';
import { skipOption } from '../../src/protocol/native.ts';
import { runAdmin } from '../cluster/support/admin.ts';
import { fileTimeoutMs } from '../cluster/support/file-timeout.ts';
import { IrcClient } from '../gateway/irc/support/irc-client.ts';
import { RealCluster } from '../harness/real-cluster.ts';
import { missingHistory, released, releasedConfig, releases } from './released.ts';

t.setTimeout(fileTimeoutMs);

async function textsOf(client: Client, address: string): Promise<readonly string[]> {
  const found = await client.history(address, { limit: 100 });
  return found.kind === 'receipt' ? found.value.messages.map(({ text }) => text) : [found.kind];
}

/** Below format 5, IRC works without notices, actions, reasons and topics. */
async function checkIrcFallback(t: Test, port: number): Promise<void> {
  const eli = await IrcClient.open(port);
  await eli.logIn('eli', 'echo-message standard-replies');
  await eli.ask('JOIN #team');
  const lines = await eli.ask(
    'NOTICE #team :note',
    'PRIVMSG #team :\x01ACTION waves\x01',
    'TOPIC #team :new',
    'PART #team :bye',
  );
  eli.lines.close();
  t.match(
    lines.filter((line) => !line.startsWith('PING')),
    [
      /^:eli PRIVMSG #team :note$/,
      /^:eli PRIVMSG #team :\* eli waves$/,
      /^FAIL TOPIC UPGRADE_PENDING /,
      /^:eli PART #team$/,
    ],
  );
}

for (const format of Object.keys(releases)) {
  t.test(`format ${format}: its data opens completely, and its client library works`, async (t) => {
    const cluster = await RealCluster.prepare({ nodes: 1, label: `format-${format}` });
    t.teardown(() => cluster.dispose({ keep: !t.passing() }));
    const archive = fileURLToPath(new URL(`./format-${format}.tar.gz`, import.meta.url));
    const unpacked = spawnSync('tar', ['-xzf', archive, '-C', cluster.root, '--exclude=cluster.config.json']);
    t.equal(unpacked.status, 0);
    cluster.run(1);
    await cluster.ready(1);
    const again = join(cluster.root, 'again.jsonl');
    t.match(await runAdmin(cluster, 'export', again), { code: 0 });
    const before = readFileSync(join(cluster.root, 'export.jsonl'), 'utf8');
    t.equal(readFileSync(again, 'utf8'), before, 'the export is unchanged');

    const client = pathToFileURL(join(cluster.root, 'client.js')).href;
    const library = (await import(client)) as { readonly connect: typeof connect };
    const ann = library.connect({ nodes: cluster.httpAddresses });
    const bob = library.connect({ nodes: cluster.httpAddresses });
    t.match(await ann.login('ann', 'ann’s password'), { kind: 'receipt' });
    t.match(await bob.login('bob', 'grün'), { kind: 'receipt' });
    const received = new Promise((resolve) => {
      bob.onMessage(({ text }) => {
        if (text === 'still here') resolve(text);
      });
    });
    t.match(await ann.send('bob', 'still here'), { kind: 'receipt' });
    t.equal(await received, 'still here');
    t.same(await textsOf(ann, 'bob'), ['Grüße, 你好 👍', 'an answer', 'still here']);
    await ann.close();
    await bob.close();
  });
}

// Two releases share a cluster, since starting the nodes takes most of the time. The older one decides its format.
for (const [at, [format, commit]] of Object.entries(releases).entries()) {
  if (at % 2 === 1) continue;
  const [nextFormat, nextCommit] = Object.entries(releases)[at + 1] ?? [format, commit];
  const [older, newer] = [await released(commit), await released(nextCommit)];
  const lacksHistory = (older === null || newer === null) && missingHistory(commit);
  const formats = format === nextFormat ? `format ${format}` : `formats ${format} and ${nextFormat}`;

  const update = `${formats}: the nodes are updated one after the other while somebody writes`;
  t.test(update, { skip: lacksHistory }, async (t) => {
    const cluster = await RealCluster.prepare({
      label: 'update',
      config: { ...releasedConfig, cluster: 'conclave' },
    });
    t.teardown(() => cluster.dispose({ keep: !t.passing() }));
    const ids = cluster.nodes.map(({ id }) => id);
    // Node 1 is updated first, so nodes 2 and 3 are those that run beside the current version.
    for (const id of ids) {
      cluster.programs.set(id, (id === 2 ? older : newer)?.programs ?? '');
      cluster.run(id);
    }
    await cluster.allReady();
    const ann = connect({ nodes: cluster.httpAddresses, name: `page${skipOption}` });
    await ann.register('ann', 'pw');
    await ann.login('ann', 'pw');
    t.match(
      await ann.ask({ op: 'unread-mention', conversation: 'g:1' }),
      { code: Number(format) < 6 ? 'BAD_REQUEST' : 'UNKNOWN_GROUP' },
      'a newer read',
    );
    const state = { updating: true };
    const sent: string[] = [];
    const writing = (async () => {
      while (state.updating) {
        const text = `message ${sent.length + 1}`;
        const outcome = await ann.send('ann', text);
        if (outcome.kind !== 'receipt') t.fail(text, { outcome });
        sent.push(text);
        await new Promise((resolve) => setTimeout(resolve, 100));
      }
    })();
    for (const id of ids) {
      t.match(await cluster.end(id, 'SIGTERM'), { code: 0 }, `node ${id}`);
      cluster.programs.delete(id);
      await cluster.restart(id);
    }
    state.updating = false;
    await writing;
    const expected = sent.slice(-100);
    t.same(await textsOf(ann, 'ann'), expected, `${sent.length} messages, each once and in order`);
    const ofFormat5 = Number(format) < 5 ? { code: 'UPGRADE_PENDING' } : { kind: 'receipt' };
    t.match(await ann.send('ann', 'reply', { thread: 1 }), ofFormat5);
    t.match(await ann.send('ann', 'plain'), { kind: 'receipt' }, 'a refused request holds up no other');
    const eli = connect({ nodes: cluster.httpAddresses });
    t.match(await eli.register('eli.k', 'pw'), ofFormat5);
    t.match(await eli.register('eli', 'pw'), { kind: 'receipt' });
    if (format === '4') await checkIrcFallback(t, cluster.node(1).chatPort);
    await eli.close();
    await ann.close();
  });
}
