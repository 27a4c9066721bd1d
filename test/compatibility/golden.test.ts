/** Log entries, stored rows and answers have exactly the bytes of the released versions while a cluster uses their format. */

import { readFile } from 'node:fs/promises';
import t from 'tap';
import { ByteWriter } from '../../src/chat/codecs/bytes.ts';
import { writeResult } from '../../src/chat/codecs/receipt-codec.ts';
import { decodeProposal, encodeProposal } from '../../src/chat/commands/proposal-codec.ts';
import { fingerprintCommand } from '../../src/chat/commands/registry.ts';
import { ChatMachine } from '../../src/chat/machine.ts';
import { commandsOf, type Golden, goldenOf } from './golden.ts';
import { releases } from './released.ts';

const code = { encodeProposal, writeResult, fingerprintCommand, ByteWriter, ChatMachine };

for (const format of Object.keys(releases).map(Number)) {
  const path = new URL(`format-${format}.golden.json`, import.meta.url);
  const golden: Golden = JSON.parse(await readFile(path, 'utf8'));

  t.test(`golden: this version writes the same bytes for format ${format}`, async (t) => {
    const now = goldenOf(code, format);
    for (const part of [
      'commands',
      'proposals',
      'receipts',
      'rejections',
      'answers',
      'rows',
      'records',
    ] as const) {
      t.same(now[part], golden[part], part);
    }
  });

  t.test(`golden: this version reads the bytes of format ${format}`, async (t) => {
    for (const [kind, samples] of Object.entries(commandsOf(format))) {
      const read = golden.commands[kind]?.map(
        ([bytes]) => decodeProposal(Buffer.from(bytes, 'hex'))?.command,
      );
      t.same(read, samples, kind);
    }
    const machine = new ChatMachine();
    const rows = Object.entries(golden.rows).sort(([a], [b]) => (a < b ? -1 : 1));
    await machine.load(
      (async function* () {
        yield rows.map(([key, value]) => [key, Buffer.from(value, 'hex')] as const);
      })(),
      0,
    );
    t.match(machine.accountByName('ann'), { id: 1, email: 'ann@example.org' });
    t.match(machine.groupByName('team'), { id: 'g:7', listenerPort: 5555, memberCount: 2 });
  });
}
