/** An edited export can hold any well-formed records. An exception in `apply` would stop every node, again at each start. */
import t from 'tap';
import { type Random, seededRandom } from '../../../src/base/prng.ts';
import type { Command } from '../../../src/chat/commands/registry.ts';
import type { ImportRecord } from '../../../src/chat/vocabulary/import-types.ts';
import { said, textTo, World } from '../support/world.ts';

const names = ['ann', 'bob', 'cy'];
const uuidOf = (name: string) => `0000000${names.indexOf(name)}-0000-4000-8000-000000000000`;
const placeOf = (account: number) => ({ account, joinedBehind: 0, delivered: 0, read: 0, singles: [] });

function accountRecord(name: string, uuid = uuidOf(name), sent = 0): ImportRecord {
  const details = { displayName: null, email: null, passwordHash: 'h', createdMs: 1 };
  return { kind: 'account', accountKind: 'member', uuid, name, sent, ...details };
}

/** Values come from small sets, so that they often repeat and often fit the state. */
function oddStep({ machine }: World, ids: readonly number[], random: Random): [Command, number | null] {
  const pick = <T>(all: readonly T[]): T => all[random.below(all.length)] as T;
  const some = <T>(make: () => T): T[] => Array.from({ length: random.below(4) }, make);
  const [id, small, flag] = [() => pick(ids), () => random.below(4), () => random.below(2) === 0];
  const conversation = pick([...machine.conversationIds()].sort());
  const last = machine.conversation(conversation)?.lastSequence ?? 0;
  const near = () => pick([0, 1, Math.max(0, last - 1), last, last + 1, last + 1, last + 2]);
  const position = { conversation, sequence: near() };
  const place = () => ({
    account: id(),
    joinedBehind: near(),
    delivered: near(),
    read: near(),
    singles: some(near),
  });
  const reactions = some(() => ({ reaction: pick(['👍', '🎉']), accounts: some(id) }));
  const message = {
    ...position,
    from: id(),
    to: flag() ? id() : null,
    replyTo: near() || null,
    ...(flag() && { inThread: true as const }),
    ...(flag() && { stepsBack: true as const }),
    body: { kind: 'text', text: 'hi' } as const,
    sentMs: small(),
  };
  const delivery = { number: small(), state: pick(['pending', 'due', 'confirmed'] as const) };
  const group = { name: pick(['one', 'two']), passwordHash: null, createdMs: small(), address: null };
  const record = pick<ImportRecord>([
    accountRecord(pick(names), uuidOf(pick(names)), small()),
    { kind: 'deleted-account', uuid: uuidOf(pick(names)) },
    {
      kind: 'group',
      ...group,
      owner: flag() ? id() : null,
      visibility: pick(['public', 'unnamed'] as const),
    },
    { kind: 'direct', ends: [id(), id()], places: some(place) },
    { kind: 'member', conversation, place: place() },
    { kind: 'message', ...message, number: small() },
    { kind: 'post', ...message, ticket: small(), after: 0, delivery },
    { kind: 'kept', conversation, ageMs: flag() ? small() : null, first: small() },
    { kind: 'amended', ...position, deleted: flag(), editedMs: small(), reactions },
    { kind: 'revision', ...position, by: id(), text: flag() ? 'new' : null, editedMs: small(), reactions },
    { kind: 'receipt', ...position, from: id(), to: id(), number: small(), due: flag() },
    { kind: 'pin', ...position, by: id(), pinnedMs: 1 },
    { kind: 'thread', ...position, followers: some(() => ({ account: id(), read: near() })) },
    { kind: 'seen', conversation, first: near(), last: near() },
  ]);
  if (random.below(4) > 0) return [{ kind: 'import', record }, null];
  return pick<[Command, number | null]>([
    [{ ...textTo(pick([...names, '#one', '#lobby']), 'hello'), wantsReceipt: flag() }, id()],
    [{ kind: 'acknowledge', messages: [{ account: id(), ...position }], receipts: [] }, null],
    [
      {
        kind: 'advance-cursors',
        cursors: [{ account: id(), conversation, delivered: near(), read: near() }],
      },
      null,
    ],
    [{ kind: 'leave-group', name: group.name }, id()],
    [{ kind: 'remove-account', account: id() }, null],
  ]);
}

t.test('odd records are answered, and leave a state that a restart reproduces', async (t) => {
  for (let seed = 1; seed <= 30; seed++) {
    const random = seededRandom(seed);
    const [steady, restarted] = [new World({ openDirects: 100 }), new World({ openDirects: 0 })];
    const ids = [1, 2, 3];
    const steps = names.map((name): [Command, number | null] => [
      { kind: 'import', record: accountRecord(name) },
      null,
    ]);
    let wrong: unknown = null;
    for (let at = 0; at < 300 && wrong === null; at++) {
      const step = steps[at] ?? oddStep(steady, ids, random);
      const [one, other] = [steady, restarted].map((world) => JSON.stringify(world.raw(...step).result));
      if (at % 5 === 0) await restarted.reload();
      if (one !== other || steady.machine.digest() !== restarted.machine.digest())
        wrong = { at, step, one, other };
    }
    t.equal(wrong, null, `seed ${seed}`);
  }
});

t.test('a returning account that a direct conversation lists twice becomes a member once', async (t) => {
  const world = new World();
  const load = (record: ImportRecord) => said(world.raw({ kind: 'import', record }));
  const [ann, bob] = [world.register('ann'), world.register('bob')];
  load({ kind: 'direct', ends: [ann, bob], places: [placeOf(ann)] });
  t.equal(load({ kind: 'direct', ends: [ann, bob], places: [placeOf(bob), placeOf(bob)] }), 'imported');
  t.match([...world.machine.conversationsOf(bob)], [{ members: [ann, bob] }]);
});

t.test(
  'delivery in an imported direct conversation begins at the same message after a restart',
  async (t) => {
    const world = new World();
    const [ann, bob] = [world.register('ann'), world.register('bob')];
    const places = [placeOf(ann), { ...placeOf(bob), joinedBehind: 2 }];
    world.raw({ kind: 'import', record: { kind: 'direct', ends: [ann, bob], places } });
    const begins = () => [...world.machine.conversationsOf(bob)].map((own) => own.joinedBehind(bob));
    t.strictSame(begins(), [0]);
    await world.reload();
    t.strictSame(begins(), [0]);
  },
);
