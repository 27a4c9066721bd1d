import t from 'tap';
import { textTo, World } from '../support/world.ts';

/** Ann has written to each of the others once. No conversation stays an object after its entry. */
function team() {
  const world = new World({ openDirects: 0 });
  const [ann, bob, cy] = [world.register('ann'), world.register('bob'), world.register('cy')];
  for (const to of ['bob', 'cy', 'ann']) world.raw(textTo(to, 'hello'), ann);
  return { world, ann, bob, cy, id: world.machine.directConversation(ann, bob) };
}

t.test('a view that is kept shows what later entries change', async (t) => {
  const { world, ann, bob, id } = team();
  const kept = [world.machine.conversation(id), ...world.machine.conversationsOf(bob)];
  const shown = () => kept.map((view) => [view?.lastSequence, view?.read(bob), view?.includes(ann)].join());
  t.strictSame(shown(), ['1,0,true', '1,0,true']);
  for (const last of [2, 3]) {
    world.raw(textTo('ann', 'again'), bob);
    t.strictSame(shown(), [`${last},${last},true`, `${last},${last},true`]);
    world.raw(textTo('cy', 'elsewhere'), bob);
  }
  world.raw({ kind: 'remove-account', account: ann });
  t.strictSame(shown(), ['3,3,false', '3,3,false']);
  world.raw({ kind: 'remove-account', account: bob });
  t.strictSame(shown(), ['0,0,false', '0,0,false']);
  t.equal(world.machine.conversation(id), undefined);
});

t.test('changes of a conversation that was closed and opened in between are all stored', async (t) => {
  const { world, ann, bob, id } = team();
  world.raw(textTo('ann', 'answer'), bob);
  world.raw(textTo('cy', 'elsewhere'), ann);
  const digest = world.machine.digest();
  await world.reload();
  t.equal(world.machine.digest(), digest);
  t.equal(world.machine.conversation(id)?.lastSequence, 2);
  t.equal([...world.machine.conversationsOf(ann)].length, 3, 'that with herself counts once');
});

t.test('a closed conversation keeps the front that retention has cut off', async (t) => {
  const { world, ann, id } = team();
  for (const clusterMs of [0, 1_000]) {
    world.clusterMs = clusterMs;
    world.raw({ kind: 'retain', conversation: id, defaultMs: 1_000 });
  }
  world.raw(textTo('cy', 'elsewhere'), ann);
  t.equal(world.machine.conversation(id)?.firstSequence, 2);
  t.equal(world.machine.frozen().directs.byId(id).firstSequence, 2);
  await world.reload();
  t.equal(world.machine.conversation(id)?.firstSequence, 2);
});

t.test('a frozen state has the newest entry and none after it', async (t) => {
  const { world, ann, bob, cy, id } = team();
  world.raw(textTo('ann', 'newest'), bob);
  const { directs } = world.machine.frozen();
  world.raw(textTo('ann', 'later'), bob);
  world.raw(textTo('cy', 'new'), bob);
  for (const account of [ann, cy]) world.raw({ kind: 'remove-account', account });
  t.equal(directs.size, 3);
  t.strictSame(Array.from(directs.all(), ({ lastSequence }) => lastSequence).sort(), [1, 1, 2]);
  t.match(directs.byId(id).memberships, [{ account: ann }, { account: bob, read: 2 }]);
});
