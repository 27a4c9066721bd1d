import t from 'tap';
import { derivedUuid } from '../../../src/chat/names/uuid.ts';
import { said, World } from '../support/world.ts';

const issuers = ['https://one.example', 'https://twö.example'];
const people = 300;

function signIn(world: World, issuer: string, person: number, mayRegister: boolean) {
  const name = `person${person}`;
  return world.numbered(world.index + 1, 1, {
    kind: 'enter-identity',
    identity: `${issuer} ${person}`,
    name,
    uuid: derivedUuid(person, name),
    mayRegister,
    // Without it, only the identity can find the account.
    ...(mayRegister && { email: `${name}@example.org` }),
  });
}

for (const isRestored of [false, true]) {
  t.test(`identities: all of a deleted account end, and no others; restored: ${isRestored}`, async (t) => {
    const world = new World();
    const plain = world.register('plain');
    const all = Array.from({ length: people }, (_, person) => person);
    for (const issuer of issuers) for (const person of all) signIn(world, issuer, person, true);
    if (isRestored) await world.reload();
    const ids = all.map((person) => world.machine.accountByName(`person${person}`)?.id ?? 0);
    const isKept = (person: number) => person % 3 > 0;
    for (const person of all)
      if (!isKept(person)) world.raw({ kind: 'delete-account', name: `person${person}` }, ids[person]);

    t.notOk(world.machine.hasIdentity(plain));
    t.same(
      ids.map((id) => world.machine.hasIdentity(id)),
      all.map(isKept),
    );
    world.store();
    const stored = [...world.rows.keys()].filter((key) => key.startsWith('z/'));
    const kept = issuers.flatMap((issuer) => all.filter(isKept).map((person) => `z/${issuer} ${person}`));
    t.same(stored.sort(), kept.sort());
    for (const issuer of issuers) {
      t.equal(said(signIn(world, issuer, 3, false)), 'DENIED');
      t.match(signIn(world, issuer, 4, false).result, { receipt: { account: ids[4] } });
    }
  });
}
