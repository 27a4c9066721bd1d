/** Registration, names and deletion. README.md lists these tests by requirement. */
import t from 'tap';
import { limits } from '../../src/base/limits.ts';
import { rowPrefix, survivesRestore } from '../../src/chat/rows/row-codec.ts';
import { hashSecret } from '../../src/gateway/secrets/identifiers.ts';
import { said, textTo, World } from '../chat/support/world.ts';
import { startNodes } from '../harness/gateway.ts';
import { LineClient } from '../harness/line-client.ts';
import { NativeClient, newSession } from '../harness/native-client.ts';
import { levelOnDisk, mark } from '../store/support/backends.ts';

const code = 'correct-horse-7Q';
const invite = (uses: number, lifetimeMs = 60_000) =>
  ({ kind: 'create-invitation', codeHash: hashSecret(code), uses, lifetimeMs }) as const;
const register = (name: string, invitation?: string) =>
  ({
    kind: 'register',
    name,
    passwordHash: 'h',
    ...(invitation === undefined ? {} : { invitation }),
  }) as const;

t.test(
  'registration: without an invitation it is DENIED, unless the profile or the configuration allows it',
  async (t) => {
    const { nodes, stop } = await startNodes(2, { profile: 'production' });
    t.teardown(stop);
    const [one, two] = nodes;
    if (one === undefined || two === undefined) throw new Error('two nodes');
    const password = 'a good passphrase';
    const client = await NativeClient.greet(one.httpPort, newSession());
    t.match(await client.change({ op: 'register', user: 'ann', password }), {
      code: 'DENIED',
      text: 'Registration is by invitation.',
    });
    t.match(await client.change({ op: 'register', user: 'ann', password, invitation: 'nonsense' }), {
      code: 'INVITATION_INVALID',
    });
    t.equal(one.engine.machine.accountByName('ann'), undefined);
    const line = await LineClient.open(two.chatPort);
    t.same(await line.exchange(`1|bob|${password}`), ['Error DENIED: Registration is by invitation.']);
    t.same(await line.exchange('invite nonsense'), ['OK']);
    t.match(await line.exchange(`1|bob|${password}`), [/^Error INVITATION_INVALID: /]);
    line.close();
  },
);

t.test('registration: when closed, invitations are not accepted either', async (t) => {
  const { nodes, stop } = await startNodes(1, { registration: 'closed' });
  t.teardown(stop);
  const client = await NativeClient.greet(nodes[0]?.httpPort ?? 0, newSession());
  const request = { op: 'register', user: 'ann', password: 'pw', invitation: code };
  t.match(await client.change(request), { code: 'DENIED', text: 'Registration is closed.' });
});

t.test('invitation: one for administrators gives the role, once', async (t) => {
  const world = new World();
  const hash = hashSecret(code);
  t.equal(said(world.raw({ ...invite(1), administrator: 'yes' })), 'noted');
  await world.reload();
  t.equal(said(world.raw(register('ann', hash))), 'registered');
  t.equal(said(world.raw(invite(1))), 'noted', 'the same code again, without the role');
  t.equal(said(world.raw(register('bob', hash))), 'registered');
  const isAdministrator = (name: string): boolean =>
    world.machine.isAdministrator(world.machine.accountByName(name)?.id ?? 0);
  t.same(['ann', 'bob'].map(isAdministrator), [true, false]);
  const { administratorInvitation, invitation } = rowPrefix;
  t.same(
    [administratorInvitation, invitation].map(survivesRestore),
    [false, true],
    'may have been used since',
  );
});

t.test('invitation: a registration uses it up once, however often the request is repeated', async (t) => {
  const world = new World();
  const hash = hashSecret(code);
  t.equal(said(world.raw(register('ann', hash))), 'INVITATION_INVALID');
  t.equal(said(world.raw(invite(2))), 'noted');
  t.equal(said(world.raw(invite(2))), 'noted', 'a repeated request creates no second invitation');
  t.equal(said(world.numbered(1, 1, register('ann', hash))), 'registered');
  t.equal(said(world.numbered(1, 1, register('ann', hash))), 'registered', 'a retry');
  t.equal(
    said(world.raw(register('ANN', hash))),
    'NAME_TAKEN',
    'a failed registration does not use the invitation',
  );
  await world.reload();
  t.equal(said(world.raw(register('bob', hash))), 'registered');
  t.equal(said(world.raw(register('eve', hash))), 'INVITATION_INVALID');
  world.store();
  t.same(
    [...world.rows.keys()].filter((key) => key.startsWith('i/')),
    [],
  );
});

t.test(
  'invitation: it expires by cluster time, is stored as a hash only, and only administrators create it',
  async (t) => {
    const world = new World();
    const hash = hashSecret(code);
    world.raw(invite(5, 1_000));
    world.store();
    for (const [key, row] of world.rows) t.notOk(key.includes(code) || Buffer.from(row).includes(code), key);
    world.clusterMs = 1_000;
    t.equal(said(world.raw(register('ann', hash))), 'INVITATION_INVALID');
    const ann = world.register('ann');
    world.numbered(1, 1, { kind: 'login', account: ann, credential: 1 });
    t.equal(said(world.numbered(1, 2, invite(1))), 'DENIED', 'clients cannot send this command');
    t.equal(said(world.raw(invite(1), ann)), 'DENIED');
    t.equal(said(world.raw(invite(0))), 'BAD_REQUEST');
    t.equal(said(world.raw({ ...invite(1), lifetimeMs: limits.invitationMs + 1 })), 'BAD_REQUEST');
    t.equal(said(world.raw({ ...invite(1), codeHash: code })), 'BAD_REQUEST');
  },
);

t.test('names: control characters, other scripts and confusable names are refused', async (t) => {
  const world = new World();
  world.register('evan');
  for (const name of [
    '\u0435van',
    'ev\u202ean',
    'ev\u001b[1man',
    'ev\u0000an',
    'ev\u200ban',
    'ｅｖａｎ',
    'EVAN',
  ]) {
    const answer = said(world.raw(register(name)));
    t.ok(answer === 'BAD_NAME' || answer === 'NAME_TAKEN', `${JSON.stringify(name)}: ${answer}`);
  }
  t.equal(world.machine.accountNames().length, 1);
});

t.test(
  'deletion: nothing of the account remains in the state once its stored answers have expired',
  async (t) => {
    const world = new World();
    const secrets = { name: 'zelda', displayName: 'Zelda Fitz', email: 'zelda@example.org' };
    const passwordHash = 'argon-of-zelda';
    world.numbered(1, 1, { kind: 'register', passwordHash, ...secrets });
    world.numbered(1, 2, { kind: 'login', account: 1, credential: 1 });
    const bob = world.register('bob');
    world.numbered(1, 3, textTo('bob', 'hello'));
    const attempts = [{ key: 'a:1', failures: 3, cleared: false }];
    world.raw({ kind: 'note-attempts', attempts });
    world.numbered(1, 4, { kind: 'delete-account', name: 'zelda' });
    // After ten minutes of retries and one more entry, the stored answers are gone. The snapshot consists of the rows.
    world.clusterMs += 20 * 60_000;
    world.raw({ kind: 'logout' });
    world.store();
    for (const [key, row] of world.rows) {
      const text = Buffer.from(row).toString('latin1');
      for (const secret of [...Object.values(secrets), passwordHash])
        t.notOk(text.includes(secret), `${key}: ${secret}`);
    }
    t.notOk([...world.rows.keys()].some((key) => key === 'a/1' || key === 't/a:1'));
    t.match(
      world.history('d:1:3'),
      [{ from: 1, body: { text: 'hello' } }],
      'the message stays, with a sender id that has no account',
    );
    t.equal(world.machine.accountById(1), undefined);
    t.equal(world.machine.accountById(bob)?.name, 'bob');
  },
);

t.test('names: еvan in Cyrillic is NAME_CONFUSABLE when evan exists, in every configuration', async (t) => {
  for (const names of ['ascii', 'unicode'] as const) {
    const { nodes, stop } = await startNodes(1, { names });
    const client = await NativeClient.greet(nodes[0]?.httpPort ?? 0, newSession());
    const register = (user: string) => client.change({ op: 'register', user, password: 'pw' });
    t.match(
      await register('\u0435van'),
      { code: 'BAD_NAME' },
      `${names}: refused for mixed scripts, as there is no similar name yet`,
    );
    t.match(await register('evan'), { ok: true });
    for (const user of ['\u0435van', 'ev\u03b1n', '\u0435v\u0430n']) {
      t.match(await register(user), { code: 'NAME_CONFUSABLE' }, `${names}: ${user}`);
    }
    t.match(
      await register('evan1'),
      { ok: true },
      `${names}: ASCII names are never confusable with each other`,
    );
    client.close();
    await stop();
  }
});

t.test(
  'names: other scripts, if configured, follow RFC 8265, without mixed scripts and duplicates',
  async (t) => {
    const { nodes, stop } = await startNodes(1, { names: 'unicode' });
    t.teardown(stop);
    const client = await NativeClient.greet(nodes[0]?.httpPort ?? 0, newSession());
    const register = (user: string) => client.change({ op: 'register', user, password: 'pw' });
    t.match(
      await register('\u0418\u0432\u0430\u043d'),
      { ok: true, value: { user: '\u0438\u0432\u0430\u043d' } },
      'converted to lowercase',
    );
    t.match(await register('\u0438\u0432\u0430\u043d'), { code: 'NAME_TAKEN' });
    t.match(await register('Mu\u0308ller'), { ok: true, value: { user: 'm\u00fcller' } }, 'composed');
    t.match(await register('M\u00dcLLER'), { code: 'NAME_TAKEN' });
    t.match(
      await register('\uff4a\uff4f\uff48\uff4e'),
      { ok: true, value: { user: 'john' } },
      'full-width letters become ASCII',
    );
    t.match(await register('\u5c71\u7530\u592a\u90ce'), { ok: true });
    const bad = [
      '\u0438van',
      'a\u200bb\u00e9',
      '\u00e9\u202e',
      '\u00e9 a',
      '\u00e9|a',
      '\ufb01x\u00e9',
      '\u00e9',
      '\ud83d\ude00\ud83d\ude00',
      '\u0301ab',
    ];
    for (const user of bad) t.match(await register(user), { ok: false }, JSON.stringify(user));
    await client.change({ op: 'login', user: '\u0418\u0412\u0410\u041d', password: 'pw' });
    t.match(await client.change({ op: 'send', to: 'M\u00fcller', text: 'hi' }), {
      ok: true,
      value: { to: 'm\u00fcller' },
    });
    t.match(await client.query({ op: 'history', with: 'M\u00dcLLER', limit: 1 }), {
      value: { messages: [{ text: 'hi' }] },
    });
  },
);

const foreign = (name: string) => ({ ...register(name), names: 'unicode' }) as const;

t.test('names: deleting an account frees its name and all confusable ones', async (t) => {
  const world = new World();
  const id = world.register('evan');
  t.equal(said(world.raw(foreign('\u0435\u0432\u0430\u043d\u0435'))), 'registered');
  t.equal(said(world.raw(foreign('\u0435v\u0430n'))), 'NAME_CONFUSABLE');
  world.raw({ kind: 'delete-account', name: 'evan' }, id);
  await world.reload();
  t.equal(said(world.raw(foreign('\u0435v\u0430n'))), 'registered');
  t.equal(said(world.raw(register('evan'))), 'NAME_CONFUSABLE', 'also for the ASCII name');
});

t.test('deletion: the next snapshot contains nothing of the account', async (t) => {
  const backend = levelOnDisk.make(t);
  const store = await backend.open();
  const world = new World();
  const account = { name: 'zelda', displayName: 'Zelda Fitz', email: 'zelda@example.org' };
  const passwordHash = 'argon-of-zelda';
  const snapshot = async (): Promise<string> => {
    world.raw({ kind: 'logout' });
    store.stage(mark(world.index), world.machine.takeChanges());
    const frames: Uint8Array[] = [];
    for await (const frame of (await store.exportSnapshot()).chunks) frames.push(frame);
    return Buffer.concat(frames).toString('latin1');
  };
  world.register('bob');
  world.numbered(1, 1, { kind: 'register', passwordHash, ...account });
  world.numbered(1, 2, { kind: 'login', account: 2, credential: 1 });
  world.numbered(1, 3, textTo('bob', 'a message that stays'));
  const before = await snapshot();
  for (const text of [...Object.values(account), passwordHash])
    t.ok(before.includes(text), `before: ${text}`);
  world.numbered(1, 4, { kind: 'delete-account', name: 'zelda' });
  world.clusterMs += 20 * 60_000;
  const after = await snapshot();
  for (const text of [...Object.values(account), passwordHash])
    t.notOk(after.includes(text), `after: ${text}`);
  t.ok(after.includes('a message that stays'));
  await store.close();
});
