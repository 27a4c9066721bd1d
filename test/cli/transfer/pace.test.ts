/** Imports into a group whose members are online. Time passes only while the node waits. */
import t from 'tap';
import { maxAttempts } from '../../../src/cli/transfer/target.ts';
import type { WireRecord } from '../../../src/gateway/transfer/file-importer.ts';
import { deliveriesPerSecond, ImportPacer } from '../../../src/gateway/transfer/import-pacer.ts';
import { textOf, textTo, World } from '../../chat/support/world.ts';
import { exported, importInto, importLines, targetOf } from '../../harness/transfer.ts';
import { importFiles } from './support/imports.ts';
import { json, ts } from './support/samples.ts';
import { act, groupOf } from './support/state.ts';

const texts = Array.from({ length: 500 }, (_, at) => `m${at}`);

/** `onWait` runs during each wait. */
function paced(world: World, online: readonly number[], onWait?: () => void) {
  const waits: number[] = [];
  const after = (ms: number, action: () => void) => {
    waits.push(ms);
    onWait?.();
    action();
    return { cancel: () => undefined };
  };
  const target = targetOf(world);
  const pacer = new ImportPacer({
    importer: { run: target.send },
    view: world.machine,
    presence: {
      isOnline: (account) => online.includes(account),
      online: () => online.map((account) => ({ account, sinceMs: 0 })),
    },
    clock: { after, monotonicMs: () => 0, wallMs: () => 0 },
  });
  return { waits, target: { ...target, send: (records: readonly WireRecord[]) => pacer.run(records) } };
}

function crowdedGeneral() {
  const world = new World();
  const members = Array.from({ length: 600 }, (_, at) => world.register(`person${at}`));
  for (const member of members)
    world.raw({ kind: 'join-group', name: 'general', seen: null, create: true, passwordHash: null }, member);
  return { world, online: members.slice(0, deliveriesPerSecond / 200) };
}

function channel(name: string, more: object = {}) {
  return {
    'users.json': json([{ id: 'U1', name: 'ida' }]),
    'channels.json': json([{ id: 'C1', name, members: ['U1'] }]),
    [`${name}/2024-03-25.json`]: json(texts.map((text, at) => ({ user: 'U1', ts: ts(at), text, ...more }))),
  };
}

t.test('import pace: follows the members who are online, and they can write meanwhile', async (t) => {
  const { world, online } = crowdedGeneral();
  const { waits, target } = paced(world, online, () => act(world, 'person0', textTo('#general', 'live')));
  const { problems } = await importFiles(world, channel('general'), { target });
  t.same([problems, waits], [[], [1_000, 1_000, 500]]);
  t.same(
    world.history(groupOf(world, 'general').id).map(({ body }) => textOf(body)),
    [0, 200, 400].flatMap((from) => [...texts.slice(from, from + 200), 'live']),
  );
});

t.test('import pace: edits count too', async (t) => {
  const { world, online } = crowdedGeneral();
  await importFiles(world, channel('general'));
  const { waits, target } = paced(world, online);
  await importFiles(world, channel('general', { text: 'new', edited: { ts: ts(1_000) } }), { target });
  t.same(waits, [1_000, 1_000, 500]);
});

t.test('import pace: a new group does not wait', async (t) => {
  const { world, online } = crowdedGeneral();
  const { waits, target } = paced(world, online);
  await importFiles(world, channel('archive'), { target });
  t.same([waits, groupOf(world, 'archive').lastSequence], [[], texts.length]);
});

t.test('import pace: a batch may take many requests, and its repetition does not wait', async (t) => {
  const [source, world] = [new World(), new World()];
  source.register('ida');
  await importInto(world, await exported(source));
  act(source, 'ida', ...texts.map((text) => textTo('#lobby', text)));
  const lines = await exported(source);
  const { waits, target } = paced(
    world,
    Array.from({ length: deliveriesPerSecond / 10 }, (_, at) => at),
  );
  t.same((await importLines(lines, target.send)).problems, []);
  t.same(
    world.history('lobby').map(({ body }) => textOf(body)),
    texts,
  );
  t.ok(waits.splice(0).length > 2 * maxAttempts);
  await importLines(lines, target.send);
  t.same(waits, []);
});
