/** Imports into a cluster that is in use: existing names, newer exports, interruptions, and people who write meanwhile. */
import * as fc from 'fast-check';
import t from 'tap';
import { systemClock } from '../../../src/base/system-clock.ts';
import type { Command } from '../../../src/chat/commands/registry.ts';
import { isGroupName, isName } from '../../../src/chat/names/names.ts';
import { DryTarget } from '../../../src/cli/transfer/target.ts';
import { fitGroupName, fitUserName, NamePool } from '../../../src/cli/transfer/writer/names.ts';
import { HistoryReader } from '../../../src/gateway/reads/history.ts';
import { textOf, textTo, World } from '../../chat/support/world.ts';
import { exported, importInto, storeOf, targetOf } from '../../harness/transfer.ts';
import { type Files, importFiles, transcript, transcriptOf } from './support/imports.ts';
import { json, ms, samples, ts } from './support/samples.ts';
import { act, groupOf, idOf, messageOf } from './support/state.ts';

function workspace(messages: readonly object[], channel: object = {}): Files {
  return {
    'users.json': json([
      { id: 'U1', name: 'ida', profile: { email: 'Ida@example.org' } },
      { id: 'U2', name: 'jo' },
      { id: 'U3', name: 'kim' },
    ]),
    'channels.json': json([{ id: 'C1', name: 'general', members: ['U1', 'U2'], ...channel }]),
    'general/2024-03-25.json': json(messages),
  };
}

const post = (second: number, more: object = {}): object => ({
  user: 'U1',
  ts: ts(second),
  text: `m${second}`,
  ...more,
});
const secret = workspace([post(1)], { is_private: true });

function worldWithGeneral(owner: string): World {
  const world = new World();
  world.register(owner);
  act(
    world,
    owner,
    { kind: 'create-group', name: 'general', passwordHash: null },
    textTo('#general', 'here'),
  );
  return world;
}

async function brief(world: World): Promise<readonly string[]> {
  return (await transcript(world)).map((line) => line.replace(/ \S+ \d\d:\d\d:\d\d/, ''));
}

t.test('import: joins the existing #general and its people, and its history is not news', async (t) => {
  const world = worldWithGeneral('Jo');
  act(world, null, { kind: 'register', name: 'boss', passwordHash: 'own', email: 'ida@example.org' });
  const files = workspace([post(1), post(2, { user: 'U2', thread_ts: ts(1), text: '<@U1>' })]);
  const index = world.index;
  const dry = await importFiles(world, files, { target: new DryTarget(targetOf(world)) });
  t.equal(world.index, index, 'a dry run writes nothing');
  t.same(await importFiles(world, files), dry, 'and foretells the report');
  t.same(await brief(world), ['#general group: Jo boss', '1 Jo: here', '2 boss: m1', '3 Jo in 2: @boss']);
  t.same(
    ['Jo', 'boss'].map((name) => groupOf(world, 'general').read(idOf(world, name))),
    [3, 3],
  );
  t.equal(world.machine.accountByName('boss')?.passwordHash, 'own');
});

t.test('import: a message that was unread stays unread, and bots get no old messages', async (t) => {
  const world = worldWithGeneral('jo');
  const ida = world.register('ida');
  act(world, 'jo', { kind: 'add-member', name: 'general', member: 'ida' }, textTo('#general', 'unread'), {
    kind: 'create-hook',
    to: '#general',
    name: 'bot',
    url: 'https://example.org/',
  });
  await importFiles(world, workspace([post(1), post(2)]));
  t.equal(groupOf(world, 'general').read(ida), 1);
  t.match([...world.machine.hooks()], [{ cursor: 4 }]);
});

t.test(
  'import: a private channel reaches neither a public group nor a stranger of the same name',
  async (t) => {
    const world = worldWithGeneral('jo');
    const index = world.index;
    await t.rejects(importFiles(world, secret), { message: /"jo".*--same-names/s });
    await t.rejects(importFiles(world, secret, { names: '#general = #general' }), {
      message: /everybody can read #general/,
    });
    t.equal(world.index, index);
    await importFiles(world, secret, { sameNames: 'separate' });
    await importFiles(world, secret);
    t.same(await brief(world), [
      '#general group: jo',
      '1 jo: here',
      '#general-2 private-group: ida jo-2',
      '1 ida: m1',
    ]);
  },
);

t.test(
  'import: a public channel adds nobody to a private group, and one that became private stops the import',
  async (t) => {
    const world = new World();
    world.register('boss');
    act(world, 'boss', { kind: 'create-group', name: 'general', passwordHash: null, visibility: 'private' });
    await importFiles(world, workspace([]));
    t.same(await brief(world), ['#general private-group: boss', '#general-2 group: ida jo']);
    await t.rejects(importFiles(world, secret), { message: /everybody can read #general-2/ });
  },
);

t.test('import: a newer export adds what is new, and keeps what was changed here', async (t) => {
  const world = new World();
  const older = workspace([post(1), post(2), post(3)], { is_private: true });
  await importFiles(world, older);
  world.clusterMs = 1e11;
  act(
    world,
    'ida',
    { kind: 'delete-message', message: messageOf(world, 'general', 2) },
    { kind: 'edit-message', message: messageOf(world, 'general', 3), text: 'mine' },
    textTo('#general', 'here'),
    { kind: 'remove-member', name: 'general', member: 'jo' },
    { kind: 'rename-group', name: 'general', newName: 'main' },
  );
  const edit = { text: 'theirs', edited: { ts: ts(8) } };
  const newer = workspace(
    [
      post(1, { ...edit, reactions: [{ name: 'tada', users: ['U3'] }] }),
      post(2, edit),
      post(3, edit),
      post(4, { thread_ts: ts(1) }),
    ],
    { is_private: true, members: ['U1', 'U2', 'U3'] },
  );
  t.same((await importFiles(world, newer)).accepted, { message: 1, edit: 1, reaction: 1, member: 1 });
  const result = [
    '#main private-group: ida kim',
    '1 ida: theirs (edited) [🎉 kim]',
    '2 ida: (deleted)',
    '3 ida: mine (edited)',
    '4 ida: here',
    '5 ida in 1: m4',
  ];
  t.same(await brief(world), result);
  const moved = new World();
  await importInto(moved, await exported(world));
  await importFiles(moved, newer);
  t.match((await importFiles(moved, older)).names, [{ why: /members here but not in this export: kim/ }]);
  t.same(await brief(moved), result, 'also after a move to another cluster');
});

t.test('import: an export of later days continues a thread, and a later log the same minute', async (t) => {
  const world = new World();
  for (const files of [workspace([post(1)]), workspace([post(2, { thread_ts: ts(1) })])])
    await importFiles(world, files);
  for (const text of ['a', 'b'])
    await importFiles(world, { '#general.log': `2024-03-25 11:00 <ida> ${text}` });
  t.same((await brief(world)).slice(1), ['1 ida: m1', '2 ida in 1: m2', '3 ida: a', '4 ida: b']);
});

t.test('import: accounts, groups and expired messages that were deleted here do not come back', async (t) => {
  const world = new World();
  await importFiles(world, samples.slack);
  act(world, 'ida', { kind: 'delete-group', name: 'board' }, { kind: 'delete-account', name: 'ida' });
  act(world, 'jorg', { kind: 'set-group-retention', name: 'buro', ageMs: 86_400_000 });
  for (const clusterMs of [1, 1e9]) {
    world.clusterMs = clusterMs;
    act(world, null, { kind: 'retain', conversation: groupOf(world, 'buro').id, defaultMs: null });
  }
  t.equal(groupOf(world, 'buro').firstSequence, 4);
  const { accepted, problems } = await importFiles(world, samples.slack);
  t.same([accepted, problems], [{}, []]);
});

t.test('import: repeating an import that stopped after any entry completes it', async (t) => {
  const whole = new World();
  await importFiles(whole, samples.slack);
  for (let stop = 0; stop < whole.index; stop++) {
    const world = new World();
    const target = targetOf(world, {
      proposeOwn: async (command) =>
        world.index < stop
          ? { kind: 'applied', index: 0, result: world.raw(command).result }
          : { kind: 'unknown' },
    });
    await t.rejects(importFiles(world, samples.slack, { target }), { message: /no progress/ });
    await importFiles(world, samples.slack);
    t.same(await transcript(world), await transcript(whole), `after ${stop} entries`);
  }
});

t.test(
  'import: each message arrives once, in order and in its thread, while entries are lost or late and others write',
  async (t) => {
    const seconds = Array.from({ length: 12 }, (_, second) => second);
    const files = workspace(seconds.map((second) => post(second, { thread_ts: ts(second - (second % 3)) })));
    const faults = fc.array(
      fc.constantFrom('none', 'none', 'none', 'lost', 'unanswered', 'late', 'arrival', 'writer'),
      { maxLength: 80, size: 'max' },
    );
    const property = fc.property(faults, async (given) => {
      const world = worldWithGeneral('boss');
      const [script, late]: [string[], Command[]] = [[...given], []];
      const target = targetOf(world, {
        async proposeOwn(command) {
          const fault = script.shift();
          if (fault === 'writer') act(world, 'boss', textTo('#general', 'meanwhile'));
          if (fault === 'arrival') for (const each of late.splice(0)) world.raw(each);
          if (fault === 'late') late.push(command);
          if (fault === 'late' || fault === 'lost') return { kind: 'unknown' };
          const { result } = world.raw(command);
          return fault === 'unanswered'
            ? { kind: 'unknown' }
            : { kind: 'applied', index: world.index, result };
        },
      });
      const { accepted } = await importFiles(world, files, { target });
      for (const each of late) world.raw(each);
      const history = world
        .history(groupOf(world, 'general').id)
        .filter(({ from }) => from === idOf(world, 'ida'));
      const found = history.map(
        ({ body, sequence, replyTo }) =>
          `${textOf(body)} ${textOf(messageOf(world, 'general', replyTo ?? sequence).body)}`,
      );
      return (
        accepted.message === seconds.length &&
        found.join() === seconds.map((second) => `m${second} m${second - (second % 3)}`).join()
      );
    });
    await t.resolves(fc.assert(property, { seed: 17, numRuns: 60 }));
  },
);

t.test(
  'import: reports messages that follow newer ones, and a log that it cannot read among others',
  async (t) => {
    const world = new World();
    await importFiles(world, { '#a.log': '2024-03-26 11:00 <ida> new' });
    const { notes, problems } = await importFiles(world, {
      '#a.log': '2024-03-25 11:00 <ida> old',
      '#b.log': '???',
    });
    t.match(Object.keys(notes), [/follow newer ones/]);
    t.match(problems, [/#b.log: it does not begin like an IRC log/]);
  },
);

t.test(
  'history: `since` finds the first message that is late enough, whatever imports have appended',
  async (t) => {
    const [world, moved] = [new World(), new World()];
    const runs = [
      [30, 31, 32],
      Array.from({ length: 16 }, (_, at) => 10 + at),
      [5, 40],
      [1, 2, 33, 34],
      [41],
    ];
    for (const run of runs) await importFiles(world, workspace(run.map((second) => post(second))));
    await importInto(moved, await exported(world));
    await moved.reload();
    const seconds = Array.from({ length: 43 }, (_, second) => second);
    for (const each of [world, moved]) {
      const reader = new HistoryReader({ view: each.machine, store: storeOf(each), clock: systemClock });
      const pages = await Promise.all(
        seconds.map((second) =>
          reader.read(idOf(each, 'ida'), { op: 'history', with: '#general', since: ms(second), limit: 1 }),
        ),
      );
      t.same(
        pages.map(([first]) => first?.sequence ?? 0),
        seconds.map((second) => runs.flat().findIndex((sent) => sent >= second) + 1),
      );
    }
  },
);

t.test('import: splits a long text, and names line, value and cause of a refusal', async (t) => {
  const world = new World();
  const text = '🎉'.repeat(40_000);
  const { problems } = await importFiles(world, workspace([post(1, { text }), post(2, { ts: 'soon' })]));
  t.ok(
    world
      .history(groupOf(world, 'general').id)
      .map(({ body }) => textOf(body))
      .join('') === text,
  );
  t.match(problems, [/2024-03-25.json:7: ts is "soon", which is not a time/]);
});

t.test('names: the file renames, unites and leaves out, and a wrong line stops the import', async (t) => {
  const files = workspace([post(1), post(2, { user: 'U2' })]);
  for (const names of [
    '# people\nIDA@example.org = boss\njo = kim\n#general = #old',
    'New,Old,Remark\nboss,ida,"a; b"\nkim,jo,\nold,#general,',
    'old;new\r\n"ida";"boss"\r\n;\r\nU2;kim;\r\n#general\told',
  ]) {
    t.match(await transcriptOf(files, { names }), ['#old group: boss kim', /boss: m1/, /kim: m2/]);
  }
  t.same(await transcriptOf(files, { names: '#general = -' }), []);
  await t.rejects(transcriptOf(files, { names: '\nidda = boss' }), {
    message: 'names:2: the export has no person "idda"',
  });
  await t.rejects(transcriptOf(files, { names: 'ida = a b' }), {
    message: 'names:1: "a b" is not a valid name',
  });
  t.equal((await transcriptOf(samples.discord, { isPublic: true }))[0], '#talk group: jo ida');
});

t.test('names: the rule gives a valid name for every text', async (t) => {
  t.same(
    ['Zoë O’Neil', '李明', '+49 170 1', 'x', '', 'user-0123abcd'].map((name) => fitUserName(name, 'ascii')),
    ['zoe.oneil', 'liming', '49.170.1', 'x.user', 'user', 'user-0123abcd.user'],
  );
  t.equal(fitUserName('Ида', 'unicode'), 'ида');
  const pool = new NamePool([]);
  const fits = (text: string): boolean =>
    isGroupName(fitGroupName(text)) && [1, 2].every(() => isName(pool.take(fitUserName(text, 'ascii'))));
  await t.resolves(
    fc.assert(fc.property(fc.oneof(fc.string({ size: 'medium' }), fc.string({ unit: 'grapheme' })), fits), {
      seed: 17,
      numRuns: 1_000,
    }),
  );
});
