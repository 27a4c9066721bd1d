import t from 'tap';
import { textTo, World } from '../support/world.ts';

/** People join two groups in an order that is neither that of their ids nor that of their rows. */
function team() {
  const world = new World();
  const people = Array.from({ length: 12 }, (_, at) => world.register(`person${at}`));
  const joined = people.map((_, at) => people[(5 * at + 7) % people.length] ?? 0);
  for (const account of joined) {
    for (const name of ['one', 'two']) {
      world.raw({ kind: 'join-group', name, seen: null, create: true, passwordHash: null }, account);
      world.raw(textTo(`#${name}`, 'hello'), account);
    }
  }
  return { world, joined };
}

t.test('members: a loaded state behaves as one that was never stored', async (t) => {
  const [loaded, live] = [team(), team()];
  await loaded.world.reload();
  t.strictSame([...(loaded.world.machine.groupByName('one')?.members() ?? [])], loaded.joined);
  for (const { world, joined } of [loaded, live]) {
    const [owner, , writer, removed] = joined;
    world.raw(textTo('#one', 'again'), writer);
    for (const account of [owner, removed]) world.raw({ kind: 'remove-account', account: account ?? 0 });
  }
  t.equal(loaded.world.machine.groupByName('one')?.owner, loaded.joined[1], 'the longest member follows');
  t.equal(loaded.world.machine.digest(), live.world.machine.digest());
  await loaded.world.reload();
  t.equal(loaded.world.machine.digest(), live.world.machine.digest(), 'the changes were stored');
});

t.test('members: a frozen state has no later change', async (t) => {
  const { world, joined } = team();
  await world.reload();
  world.raw(textTo('#one', 'before'), joined[4]);
  const { groups } = world.machine.frozen();
  for (const account of joined) world.raw(textTo('#one', 'after'), account);
  await world.reload();
  t.strictSame(
    groups.at(0).memberships.map(({ account, joinedBehind, read }) => [account, joinedBehind, read]),
    joined.map((account, at) => [account, at, at === 4 ? 13 : at + 1]),
  );
});

t.test(
  'members: messages acknowledged out of order are stored and frozen, and end with the membership',
  async (t) => {
    const { world, joined } = team();
    const [, account = 0] = joined;
    const conversation = world.machine.groupByName('one')?.id ?? '';
    const acknowledge = (sequence: number) =>
      world.raw({ kind: 'acknowledge', messages: [{ account, conversation, sequence }], receipts: [] });
    const acksIn = ({ groups } = world.machine.frozen()) =>
      groups.at(0).memberships.find((member) => member.account === account)?.outOfOrderAcks;
    acknowledge(9);
    await world.reload();
    const before = world.machine.frozen();
    acknowledge(7);
    t.strictSame([acksIn(before), acksIn()], [[9], [7, 9]]);
    world.raw({ kind: 'leave-group', name: 'one' }, account);
    world.raw({ kind: 'join-group', name: 'one', seen: null, create: true, passwordHash: null }, account);
    t.strictSame(acksIn(), []);
  },
);
