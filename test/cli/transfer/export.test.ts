/** Export followed by import yields the same state, whatever the account ids. */
import t from 'tap';
import { systemClock } from '../../../src/base/system-clock.ts';
import { Exporter } from '../../../src/gateway/transfer/exporter.ts';
import type { ExportLine } from '../../../src/gateway/transfer/file-exporter.ts';
import { retentionDue, said, textTo, World } from '../../chat/support/world.ts';
import { exported, importInto, storeOf } from '../../harness/transfer.ts';
import { RandomHistory } from './support/random-history.ts';

/** Contains every kind of exported record, with two deleted accounts. */
function populatedWorld(): World {
  const world = new World();
  const [ann, bob, cat, dan] = ['ann', 'bob', 'cat', 'dan'].map((name) => world.register(name));
  if (ann === undefined || bob === undefined || cat === undefined || dan === undefined)
    throw new Error('four');
  const eve = world.register('eve');
  world.raw({ kind: 'create-group', name: 'team', passwordHash: 'hash' }, ann);
  world.raw({ kind: 'announce-group', name: 'far', address: { host: '10.0.0.1', port: 5555 } });
  world.raw({ kind: 'create-group', name: 'open', passwordHash: null }, bob);
  for (const who of [cat, dan]) {
    const seen = null;
    world.raw({ kind: 'join-group', name: 'open', seen, create: false, passwordHash: null }, who);
    world.raw(
      {
        kind: 'join-group',
        name: 'open',
        seen: { group: world.machine.groupByName('open')?.id ?? '', credential: 1 },
        create: false,
        passwordHash: null,
      },
      who,
    );
  }
  for (let at = 0; at < 5; at++) {
    world.raw(textTo('#open', `to all ${at}`), at % 2 === 0 ? bob : dan);
    world.raw(textTo('bob', `one ${at}`), ann);
    world.raw(textTo('ann', `two ${at}`), bob);
    world.raw(textTo('cat', `from eve ${at}`), eve);
    world.raw(textTo('cat', `from dan ${at}`), dan);
    world.raw(textTo('#lobby', `said ${at}`), cat);
    world.clusterMs += 1_000;
  }
  world.raw({ ...textTo('cat', 'with a receipt'), wantsReceipt: true }, ann);
  world.raw({ ...textTo('bob', 'another'), wantsReceipt: true, replyTo: 1 }, ann);
  const annBob = world.machine.directConversation(ann, bob);
  world.raw({
    kind: 'advance-cursors',
    cursors: [{ account: bob, conversation: annBob, delivered: 5, read: 3 }],
  });
  world.raw({
    kind: 'acknowledge',
    messages: [
      { account: bob, conversation: annBob, sequence: 9 },
      { account: bob, conversation: annBob, sequence: 11 },
    ],
    receipts: [],
  });
  amendSome(world, annBob, dan);
  world.raw({ kind: 'delete-account', name: 'eve' }, eve);
  world.raw({ kind: 'delete-account', name: 'dan' }, dan);
  return world;
}

/** The first message between ann and bob is edited, the second deleted; the first of the group gets reactions. */
function amendSome(world: World, direct: string, dan: number): void {
  const open = world.machine.groupByName('open')?.id ?? '';
  const [first, second] = world.history(direct);
  const [inGroup] = world.history(open);
  if (first === undefined || second === undefined || inGroup === undefined) throw new Error('three messages');
  world.raw({ kind: 'edit-message', message: first, text: 'edited once' }, first.from);
  world.raw({ kind: 'edit-message', message: first, text: 'edited twice' }, first.from);
  world.raw({ kind: 'delete-message', message: second }, second.from);
  for (const account of [inGroup.from, dan]) {
    world.raw({ kind: 'react', message: inGroup, reaction: '👍', present: true }, account);
  }
}

t.test('export: contains the current text of edited messages and no deleted messages', async (t) => {
  const lines = await exported(populatedWorld());
  const text = JSON.stringify(lines);
  t.notMatch(text, /one 0|two 0|edited once/);
  t.match(text, /edited twice/);
  const amended = lines.filter(({ kind }) => kind === 'amended');
  t.match(amended, [
    { conversation: '#open', sequence: 1, deleted: false, editedMs: 0, reactions: [{ reaction: '👍' }] },
    { sequence: 1, deleted: false, editedMs: Number, reactions: [] },
    { sequence: 2, deleted: true, editedMs: 0, reactions: [] },
  ]);
  const reacted = Object(amended[0]).reactions[0].accounts;
  t.equal(reacted[1], 'deleted-1', 'includes the reaction of a deleted account');
  const world = new World();
  await importInto(world, lines);
  const annBob = world.machine.directConversation(
    world.machine.accountByName('ann')?.id ?? 0,
    world.machine.accountByName('bob')?.id ?? 0,
  );
  t.match(world.machine.amended(annBob, 2), { isDeleted: true });
  const [, second] = world.history(annBob);
  if (second === undefined) throw new Error('two messages');
  t.equal(
    said(world.raw({ kind: 'edit-message', message: second, text: 'x' }, second.from)),
    'UNKNOWN_MESSAGE',
  );
});

t.test('export: what changes while it is written is not part of it', async (t) => {
  const kinds = new Set<unknown>();
  for (let seed = 1; seed <= 10; seed++) {
    const history = new RandomHistory(seed);
    const { world } = history;
    for (let step = 0; step < 600; step++) history.step(true);
    const before = await exported(world);
    const writing = new Exporter(world.machine, storeOf(world), null, systemClock).lines();
    for (let step = 0; step < 100; step++) history.step(false);
    const lines: ExportLine[] = [];
    for await (const line of writing) {
      lines.push(line);
      kinds.add(line.kind);
      history.step(false);
    }
    t.equal(JSON.stringify(lines), JSON.stringify(before), `seed ${seed}`);
    t.not(JSON.stringify(await exported(world)), JSON.stringify(before));
  }
  const rare = [
    'receipt',
    'preferences',
    'pin',
    'thread',
    'amended',
    'details',
    'kept',
    'profile',
    'deleted-account',
  ];
  t.strictSame(
    rare.filter((kind) => !kinds.has(kind)),
    [],
    'the histories have all kinds of lines',
  );
});

t.test(
  'export: import preserves retention settings and the first kept message of each conversation',
  async (t) => {
    const world = populatedWorld();
    const owner = world.machine.groupByName('open')?.owner ?? 0;
    const dayMs = 24 * 3_600_000;
    world.raw({ kind: 'set-group-retention', name: 'open', ageMs: 0 }, owner);
    const retain = (): void => {
      for (const conversation of retentionDue(world.machine, dayMs, world.clusterMs)) {
        world.raw({ kind: 'retain', conversation, defaultMs: dayMs });
      }
    };
    retain();
    world.clusterMs += dayMs;
    const cat = world.machine.accountByName('cat')?.id ?? 0;
    world.raw(textTo('#lobby', 'what is left'), cat);
    world.raw(textTo('ann', 'new'), cat);
    retain();
    const before = await exported(world);
    t.notMatch(JSON.stringify(before), /said 0|one 4/);
    t.match(
      before.filter(({ kind, conversation }) => kind === 'kept' && typeof conversation === 'string'),
      [
        { conversation: '#open', ageMs: 0, first: 1 },
        { conversation: '#lobby', ageMs: null, first: 6 },
      ],
    );
    const other = new World();
    const report = await importInto(other, before);
    t.equal(report.refused, 0, JSON.stringify(report));
    t.strictSame(await exported(other), before);
    t.equal(other.machine.conversation('lobby')?.firstSequence, 6);
    await other.reload();
    await importInto(other, before);
    t.strictSame(await exported(other), before, 'a second import changes nothing');
  },
);

t.test('export: an empty cluster that imports it exports the same', async (t) => {
  const before = await exported(populatedWorld());
  t.ok(before.length > 40, 'the export has enough records to compare');
  t.ok(before.some(({ kind }) => kind === 'deleted-account'));
  t.ok(before.some(({ kind, due }) => kind === 'receipt' && due === true));
  t.ok(before.some(({ kind, due }) => kind === 'receipt' && due === false));
  const world = new World();
  for (let at = 0; at < 7; at++) world.raw({ kind: 'logout' });
  const report = await importInto(world, before);
  t.equal(report.refused, 0, report.problems.join('; '));
  t.same(await exported(world), before);
});

t.test('export: imported data survives a restart, and its conversations continue', async (t) => {
  const before = await exported(populatedWorld());
  const world = new World();
  await importInto(world, before);
  await world.reload();
  t.same(await exported(world), before);
  const ann = world.machine.accountByName('ann')?.id ?? 0;
  const { result } = world.raw(textTo('bob', 'and on'), ann);
  t.match(result, { ok: true, receipt: { kind: 'sent', sequence: 12, number: 8 } });
});

t.test('export: import keeps the webhook name of a message', async (t) => {
  const sent = (await exported(populatedWorld())).map((line) =>
    line.kind === 'message' && line.conversation === '#open'
      ? { ...line, body: { ...Object(line.body), via: 'CI' } }
      : line,
  );
  const world = new World();
  t.equal((await importInto(world, sent)).refused, 0);
  t.same(await exported(world), sent);
});

t.test('export: repeating an interrupted import completes it without duplicates', async (t) => {
  const before = await exported(populatedWorld());
  for (const cut of [3, 10, 30, before.length - 2]) {
    const world = new World();
    await importInto(world, before.slice(0, cut));
    const report = await importInto(world, before);
    t.equal(report.refused, 0, report.problems.join('; '));
    t.same(await exported(world), before, `interrupted after ${cut} lines`);
  }
});

t.test('export: treats guests as deleted accounts, and keeps the data of other users', async (t) => {
  const world = populatedWorld();
  world.raw({ kind: 'enter-guest', name: 'guest', uuid: '00000000-0000-4000-8000-000000000001' });
  const guest = world.machine.accountByName('guest')?.id ?? 0;
  world.raw({ kind: 'create-group', name: 'theirs', passwordHash: null }, guest);
  const ann = world.machine.accountByName('ann')?.id ?? 0;
  const seen = { group: world.machine.groupByName('theirs')?.id ?? '', credential: 1 };
  const join = { kind: 'join-group', name: 'theirs', seen, create: false, passwordHash: null } as const;
  world.raw(join, ann);
  world.raw(textTo('#theirs', 'among us'), guest);
  world.raw(textTo('ann', 'hi ann'), guest);
  world.raw(textTo('guest', 'hi guest'), ann);
  world.raw(textTo('#lobby', 'hi all'), guest);
  const before = await exported(world);
  const into = new World();
  const report = await importInto(into, before);
  t.equal(report.refused, 0, report.problems.join('; '));
  t.same(await exported(into), before);
  t.equal(into.machine.groupByName('theirs')?.owner, into.machine.accountByName('ann')?.id);
  t.notOk(into.machine.accountByName('guest'));
});

t.test(
  'export: import rejects and reports taken names and unknown records, and imports the rest',
  async (t) => {
    const world = new World();
    world.register('bob');
    const before = await exported(populatedWorld());
    const report = await importInto(world, [
      ...before.slice(0, -1),
      ...Array(1_001).fill({ kind: 'nonsense', name: 'x' }),
    ]);
    t.ok(report.refused > 0);
    t.ok(report.problems.includes('line 3: account bob: This name is taken.'), report.problems.join('; '));
    t.equal(report.problems.length, 1_000, 'only the first problems are reported');
    t.equal(
      world.machine.accountByName('bob')?.passwordHash,
      'hash of bob',
      'the existing account is unchanged',
    );
    t.ok(world.machine.accountByName('cat'), 'the other accounts are imported');
  },
);

t.test('import: a receipt must refer to an existing message that has no other receipt', async (t) => {
  const world = new World();
  const [ann, bob] = [world.register('ann'), world.register('bob')];
  world.raw(textTo('bob', 'one'), ann);
  world.raw(textTo('bob', 'two'), ann);
  const conversation = world.machine.directConversation(ann, bob);
  const receipt = { kind: 'receipt', from: ann, number: 1, to: bob, conversation, sequence: 1 } as const;
  const load = (changed: object): string => {
    const record = { ...receipt, due: false, ...changed };
    return said(world.raw({ kind: 'import', record }));
  };
  t.equal(load({ sequence: 3 }), 'STALE_SEQUENCE');
  t.equal(load({ number: 3 }), 'BAD_REQUEST', 'fewer messages were sent');
  t.equal(load({}), 'imported');
  t.equal(load({}), 'imported', 'repeated');
  t.equal(load({ number: 2 }), 'BAD_REQUEST', 'another receipt for the same message');
  t.equal(load({ number: 2, sequence: 2 }), 'imported');
  const messages = [2, 1].map((sequence) => ({ account: bob, conversation, sequence }));
  const { events } = world.raw({ kind: 'acknowledge', messages, receipts: [] });
  t.same(
    events.map((event) => (event.kind === 'receipt' ? event.receipt.number : event.kind)),
    [2, 1],
  );
  const receipts = [1, 2].map((number) => ({ account: ann, number }));
  world.raw({ kind: 'acknowledge', messages: [], receipts });
  t.equal(load({}), 'imported');
  t.same(world.machine.frozen().receiptsOf(ann), [], 'an acknowledged receipt does not become pending again');
});

/** Four exports of one cluster: the first, and one after each of ann, the guest and zoe is deleted. */
async function successiveExports(): Promise<readonly (readonly ExportLine[])[]> {
  const world = new World();
  const [zoe, ann, bob] = ['zoe', 'ann', 'bob'].map((name) => world.register(name));
  if (zoe === undefined || ann === undefined || bob === undefined) throw new Error('three');
  world.raw({ kind: 'enter-guest', name: 'guest', uuid: '00000000-0000-4000-8000-000000000001' });
  const guest = world.machine.accountByName('guest')?.id ?? 0;
  for (const from of [guest, ann, zoe]) world.raw(textTo('bob', `from ${from}`), from);
  const exports = [await exported(world)];
  for (const [name, id] of [
    ['ann', ann],
    ['guest', guest],
    ['zoe', zoe],
  ] as const) {
    world.raw({ kind: 'delete-account', name }, id);
    await world.reload();
    world.register(`after${name}`);
    exports.push(await exported(world));
  }
  return exports;
}

t.test('export: a deleted account has the same UUID in every later export', async (t) => {
  const exports = await successiveExports();
  const deletedUuidsIn = (lines: readonly ExportLine[] = []): readonly unknown[] =>
    lines.flatMap(({ kind, uuid }) => (kind === 'deleted-account' ? [uuid] : []));
  const [guest] = deletedUuidsIn(exports[0]);
  const [ann, zoe] = ['ann', 'zoe'].map((name) => exports[0]?.find((line) => line.name === name)?.account);
  t.same(new Set(deletedUuidsIn(exports[1])), new Set([guest, ann]));
  t.same(new Set(deletedUuidsIn(exports[2])), new Set([guest, ann]));
  t.same(new Set(deletedUuidsIn(exports[3])), new Set([guest, ann, zoe]));
});

t.test('export: importing older and newer exports in any order creates no duplicates', async (t) => {
  const exports = await successiveExports();
  for (const order of [exports, [...exports].reverse()]) {
    const world = new World();
    for (const lines of order) {
      const { refused, problems } = await importInto(world, lines);
      t.equal(refused, 0, problems.join('; '));
      await world.reload();
    }
    const bob = world.machine.accountByName('bob')?.id ?? 0;
    const own = [...world.machine.conversationsOf(bob)];
    t.equal(own.length, 3, 'with ann, zoe and the guest');
    t.ok(own.every(({ lastSequence }) => lastSequence === 1));
    const ann = world.machine.accountByName('ann')?.id ?? 0;
    t.equal(said(world.raw(textTo('bob', 'here again'), ann)), 'sent');
    t.match(world.history(world.machine.directConversation(ann, bob)), [{ from: ann }, { from: ann }]);
    t.same(
      [...world.machine.conversationsOf(ann)].map(({ id }) => id),
      [world.machine.directConversation(ann, bob)],
    );
  }
});

t.test('export: importing an older export after a newer one does not reset message numbers', async (t) => {
  const source = new World();
  const [ann] = [source.register('ann'), source.register('bob')];
  source.raw(textTo('bob', 'one'), ann);
  const older = await exported(source);
  source.raw({ ...textTo('bob', 'two'), wantsReceipt: true }, ann);
  const newer = await exported(source);
  const world = new World();
  for (const lines of [older, newer, older]) {
    const { refused, problems } = await importInto(world, lines);
    t.equal(refused, 0, problems.join('; '));
  }
  t.same(await exported(world), newer);
  const { id = 0 } = world.machine.accountByName('ann') ?? {};
  t.match(world.raw(textTo('bob', 'three'), id).result, { ok: true, receipt: { number: 3 } });
});

t.test('export: the import command is denied to clients', async (t) => {
  const world = new World();
  const ann = world.register('ann');
  const command = {
    kind: 'import',
    record: { kind: 'deleted-account', uuid: '00000000-0000-4000-8000-000000000000' },
  } as const;
  t.match(world.raw(command, ann).result, { ok: false, code: 'DENIED' });
  t.match(world.numbered(1, 1, command).result, { ok: false });
  t.equal(world.machine.accountNames().length, 1);
});
