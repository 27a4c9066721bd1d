/** The only node has a sector of zeros among its old messages, and no backup. */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import t from 'tap';
import { lostText } from '../../src/backup/placeholders.ts';
import { connect } from '../../src/client/index.ts';
import { addressOf } from '../../src/files/digest.ts';
import { openDatabase, openLevelOnDisk } from '../../src/store/database.ts';
import { tablesIn } from '../../src/store/table-blocks.ts';
import { nodeDisk } from '../../src/wal/node-disk.ts';
import { RealCluster } from '../harness/real-cluster.ts';
import { runAdmin } from './support/admin.ts';
import { fileTimeoutMs } from './support/file-timeout.ts';

t.setTimeout(fileTimeoutMs);

t.test('damaged table: the other messages are saved, restored and delivered', async (t) => {
  const config = { compaction: { entries: 100, keepEntries: 1 } };
  const cluster = await RealCluster.start({ label: 'damaged-table', nodes: 1, config });
  t.teardown(() => cluster.dispose({ keep: !t.passing() }));
  const ann = connect({ nodes: cluster.httpAddresses });
  for (const name of ['ann', 'bob']) await ann.register(name, 'pw');
  await ann.login('ann', 'pw');
  const texts = Array.from({ length: 2_000 }, (_, n) => addressOf(Buffer.from(`${n}`)));
  for (let at = 0; at < texts.length; at += 100)
    await Promise.all(texts.slice(at, at + 100).map((text) => ann.send('bob', text)));
  await ann.close();
  await cluster.end(1, 'SIGTERM');

  const data = join(cluster.root, 'data', 'node-1');
  // Opening turns the journal of `level` into a table.
  await (await openDatabase(openLevelOnDisk, join(data, 'state-1'), false)).close();
  const path = join(data, (await tablesIn(nodeDisk(data), 'state-1'))[0] ?? '');
  const table = await readFile(path);
  const at = Math.floor(0.8 * table.length);
  await writeFile(path, table.fill(0, at, at + 4_096));

  const file = join(cluster.root, 'backup');
  const saved = await runAdmin(cluster, 'backup', file, '--survivor', data);
  const lost = Number(/messages: (\d+)/.exec(saved.text)?.[1]);
  t.ok(saved.code === 1 && lost > 0 && lost < 1_000, saved.text);
  const verified = await runAdmin(cluster, 'backup', 'verify', file, '--json');
  t.strictSame(JSON.parse(verified.text).damage, { messages: lost, amendments: 0, pictures: 0, log: false });
  await cluster.wipe(1);
  const restored = await runAdmin(cluster, 'restore', file, '--data', data);
  t.match(restored, { code: 0, text: `messages: ${lost};` });
  t.notMatch(saved.text + restored.text, /is whole/);
  await cluster.restart(1);

  const bob = connect({ nodes: cluster.httpAddresses });
  t.teardown(() => bob.close());
  const messages = bob.messages();
  await bob.login('bob', 'pw');
  const changed: string[] = [];
  for await (const { sequence, text } of messages) {
    if (text !== texts[sequence - 1]) changed.push(text);
    if (sequence === texts.length) break;
  }
  t.same(changed, Array(lost).fill(lostText));
});
