import t from 'tap';
import { World } from '../support/world.ts';

/** The first two begin alike. */
const [first, alike, other] = ['a'.repeat(64), `${'a'.repeat(63)}b`, 'c'.repeat(64)] as const;

t.test('resets: a code is found by its whole hash until it is replaced, also after a restart', async (t) => {
  const world = new World();
  const [ann, bob] = [world.register('ann'), world.register('bob')];
  const create = (account: number, codeHash: string) =>
    world.raw({ kind: 'create-reset', account, codeHash, lifetimeMs: 60_000 });
  const owners = () =>
    [first, alike, other, first.slice(0, 6), ''].map((hash) => world.machine.resetByHash(hash)?.account ?? 0);
  create(ann, first);
  create(bob, alike);
  t.strictSame(owners(), [ann, bob, 0, 0, 0]);
  await world.reload();
  t.strictSame(owners(), [ann, bob, 0, 0, 0]);
  create(ann, other);
  t.strictSame(owners(), [0, bob, ann, 0, 0]);
  world.raw({ kind: 'reset-password', account: bob, codeHash: alike, passwordHash: 'new' });
  t.strictSame(owners(), [0, 0, ann, 0, 0]);
  await world.reload();
  t.strictSame(owners(), [0, 0, ann, 0, 0]);
});
