/** An account or group with many rows is deleted over several entries, and looks deleted after the first. */
import t from 'tap';
import { defaultSettings } from '../../../src/base/config.ts';
import { seededRandom } from '../../../src/base/prng.ts';
import type { Command } from '../../../src/chat/commands/registry.ts';
import { defaultPurgeBounds, purgeFormat } from '../../../src/chat/conversations/purges.ts';
import { exported, importInto } from '../../harness/transfer.ts';
import { said, textTo, World } from '../support/world.ts';

const small = { purgedPerEntry: 2 };
const join = (name: string): Command => ({
  kind: 'join-group',
  name,
  seen: null,
  create: true,
  passwordHash: null,
});

function addThread(world: World, account: number, to: string): void {
  const { result } = world.raw(textTo(to, 'root'), account);
  const replyTo = result.ok && result.receipt.kind === 'sent' ? result.receipt.sequence : null;
  world.raw({ ...textTo(to, 'reply'), replyTo, thread: { rootAuthor: account, mentioned: [] } }, account);
}

function addFile(world: World, account: number, to: string): void {
  const manifest = world.index.toString(16).padStart(64, '0');
  const file = { name: 'a.txt', type: 'text/plain', bytes: 1, manifest };
  world.raw({ kind: 'lease-upload', manifest, bytes: 1, quota: defaultSettings.files }, account);
  world.raw({ kind: 'send-file', to, file, replyTo: null, complete: true }, account);
}

/** With each person, the bot has a direct conversation, a thread and a preference, and owes a receipt. It meets them in a random order. */
function withBot(world: World, count: number, seed = 1) {
  const bot = world.register('bot');
  const people = Array.from({ length: count }, (_, at) => ({ name: `p${at}`, id: world.register(`p${at}`) }));
  const random = seededRandom(seed);
  for (const left = [...people]; left.length > 0;) {
    for (const { name, id } of left.splice(random.below(left.length), 1)) {
      addThread(world, bot, name);
      world.raw({ ...textTo('bot', 'thanks'), wantsReceipt: true }, id);
      const conversation = world.machine.directConversation(bot, id);
      world.raw({ kind: 'set-preferences', conversation, change: { favourite: true } }, bot);
    }
  }
  return { bot, people };
}

/** False if there was nothing to do. */
function purgeOnce(world: World): boolean {
  const next = world.machine.purges.next();
  if (next === undefined) return false;
  const answer = world.raw(
    'group' in next ? { kind: 'purge-group', ...next } : { kind: 'purge-account', ...next },
  );
  if (said(answer) !== 'noted') throw new Error(said(answer));
  return true;
}

function changedRows(world: World): number {
  const { puts, deletes } = world.machine.takeChanges();
  return puts.size + deletes.size;
}

t.test('purge: no entry changes many rows, and the last leaves the state of the older format', async (t) => {
  const { purgedPerEntry } = defaultPurgeBounds;
  const count = 4 * purgedPerEntry;
  const [older, newer] = [purgeFormat - 1, purgeFormat].map((format) => {
    const world = new World();
    world.format = format;
    const { bot } = withBot(world, count);
    const owner = world.register('owner');
    world.raw(join('photos'), owner);
    for (let at = 0; at < count; at++) addFile(world, owner, '#photos');
    changedRows(world);
    world.raw({ kind: 'delete-account', name: 'bot' }, bot);
    const rows = [changedRows(world)];
    world.raw({ kind: 'delete-group', name: 'photos' }, owner);
    do rows.push(changedRows(world));
    while (purgeOnce(world));
    return { rows, digest: world.machine.digest(), bytes: world.machine.files.clusterBytes };
  });
  t.equal(older?.rows.length, 2);
  t.ok((older?.rows[0] ?? 0) > 4 * count, 'conversation, thread, preference and receipt');
  t.equal(newer?.rows.length, 8);
  t.ok(Math.max(...(newer?.rows ?? [])) < 4 * purgedPerEntry + 10, `${newer?.rows}`);
  t.equal(newer?.digest, older?.digest);
  t.equal(newer?.bytes, 0);
});

t.test('purge: readers and an export see no trace of the account before it is complete', async (t) => {
  const world = new World(small);
  const { bot, people } = withBot(world, 9);
  world.raw({ kind: 'delete-account', name: 'bot' }, bot);
  t.strictSame(world.machine.purges.next(), { account: bot });
  for (const { id } of people) {
    const view = world.machine.conversation(world.machine.directConversation(bot, id));
    t.strictSame(view?.kind === 'direct' && [view.members, view.includes(bot), view.membership(bot)], [
      [id],
      false,
      undefined,
    ]);
  }
  const during = await exported(world);
  while (purgeOnce(world));
  t.strictSame(during, await exported(world));
});

t.test('purge: a node that restarts at any point removes the same rows with each entry', async (t) => {
  for (let seed = 1; seed <= 20; seed++) {
    const random = seededRandom(seed);
    const [steady, restarted] = [new World(small), new World(small)] as const;
    const differences: number[] = [];
    const step = async (change: (world: World) => unknown): Promise<void> => {
      for (const world of [steady, restarted]) change(world);
      if (random.below(2) === 0) await restarted.reload();
      if (steady.machine.digest() !== restarted.machine.digest()) differences.push(steady.index);
    };
    const { bot, people } = withBot(steady, 9, seed);
    withBot(restarted, 9, seed);
    // Only a node that has not restarted still has the threads of a deleted group in its index.
    for (const name of ['gone', 'kept']) {
      await step((world) => world.raw(join(name), bot));
      for (let at = 0; at < 5; at++) await step((world) => addThread(world, bot, `#${name}`));
      for (let at = 0; at < 5; at++) await step((world) => addFile(world, bot, `#${name}`));
    }
    await step((world) => world.raw(join('kept'), people[0]?.id));
    await step((world) => world.raw({ kind: 'delete-group', name: 'gone' }, bot));
    await step((world) => world.raw({ kind: 'delete-account', name: 'bot' }, bot));
    for (const { name, id } of people) {
      await step((world) => world.raw({ kind: 'delete-account', name }, id));
      if (random.below(3) === 0) await step(purgeOnce);
    }
    while (steady.machine.purges.next() !== undefined) await step(purgeOnce);
    steady.store();
    t.strictSame(differences, [], `seed ${seed}`);
    t.strictSame(
      [...steady.rows.keys(), ...steady.streams.keys()].filter((key) => !key.startsWith('x/')),
      [],
      'nothing is left of conversations without members',
    );
  }
});

t.test('purge: ends when an import restores the account', async (t) => {
  const world = new World(small);
  const { bot, people } = withBot(world, 9);
  const lines = await exported(world);
  world.raw({ kind: 'delete-account', name: 'bot' }, bot);
  await importInto(world, lines);
  t.equal(world.machine.accountByName('bot')?.id, bot);
  t.equal(said(world.raw({ kind: 'purge-account', account: bot })), 'UNKNOWN_USER');
  t.equal([...world.machine.conversationsOf(bot)].filter((own) => own.includes(bot)).length, people.length);
  t.equal([...world.machine.threads.followedBy(bot)].length, people.length);
});

t.test('purge: is refused for an account or group that exists', async (t) => {
  const world = new World(small);
  const { bot } = withBot(world, 3);
  world.raw(join('photos'), bot);
  addFile(world, bot, '#photos');
  const digest = world.machine.digest();
  const group = world.machine.groupByName('photos')?.id ?? '';
  t.equal(said(world.raw({ kind: 'purge-account', account: bot })), 'UNKNOWN_USER');
  t.equal(said(world.raw({ kind: 'purge-group', group })), 'UNKNOWN_GROUP');
  t.equal(world.machine.digest(), digest);
});
