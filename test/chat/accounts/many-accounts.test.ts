import * as fc from 'fast-check';
import t from 'tap';
import { Accounts, decodedAccounts } from '../../../src/chat/accounts/accounts.ts';
import { EmailIndex } from '../../../src/chat/accounts/email-index.ts';
import { isName } from '../../../src/chat/names/names.ts';
import { skeletonOf } from '../../../src/chat/names/skeleton.ts';
import { ChangeSet } from '../../../src/chat/rows/changes.ts';
import type { Account } from '../../../src/chat/vocabulary/types.ts';
import { said, World } from '../support/world.ts';

function accountOf(id: number, name: string, uuid = `uuid of ${name}`): Account {
  const details = { passwordHash: 'h', credential: 1, createdMs: 5, displayName: null };
  return { id, kind: 'member', name, uuid, email: `${name}@Example.org`, ...details };
}

t.test('more accounts than stay decoded are found by id, name and address, also after changes', async (t) => {
  const accounts = new Accounts(new ChangeSet());
  const all = Array.from({ length: decodedAccounts + 100 }, (_, at) => accountOf(at + 1, `Person${at}`));
  for (const account of all) accounts.add(account);
  const first = accounts.byId(1);
  t.equal(accounts.byName('person0'), first, 'an account in use is decoded once');
  for (const { id } of all) accounts.byId(id);
  for (const account of all) {
    if (account.id % 3 === 0) accounts.remove(account.id);
    if (account.id % 3 === 2) accounts.replace({ ...account, credential: 2, email: null });
  }
  const wrong = all.filter(({ id, name }) => {
    const credential = id % 3 || undefined;
    return (
      accounts.byName(name.toUpperCase())?.credential !== credential ||
      accounts.byId(id)?.credential !== credential ||
      accounts.byEmail(`${name}@example.org`)?.id !== (id % 3 === 1 ? id : undefined)
    );
  });
  t.same(wrong, []);
  t.same(accounts.byId(1), first);
  t.not(accounts.byId(1), first, 'the decoded accounts are bounded');
});

/** Two addresses with the same hash. */
function collidingEmails(): [string, string] {
  const [index, emailOf] = [new EmailIndex(), (number: number) => `person${number}@example.org`];
  for (let number = 0; ; number++) {
    const earlier = index.candidateFor(emailOf(number));
    if (earlier !== undefined) return [emailOf(earlier), emailOf(number)];
    index.add(emailOf(number), number);
  }
}

t.test('addresses with the same hash are told apart, also after changes and restarts', async (t) => {
  const emails = collidingEmails();
  const change = fc.tuple(fc.nat(2), fc.constantFrom(...emails, emails[1].toUpperCase(), null));
  await fc.assert(
    fc.asyncProperty(fc.array(fc.option(change), { size: 'medium' }), async (steps) => {
      const world = new World();
      const ids = ['ann', 'bob', 'cy'].map((name) => world.register(name));
      const held = new Map();
      const holderOf = (email: string) => ids.find((id) => held.get(id) === email.toLowerCase());
      for (const step of steps) {
        if (step === null) await world.reload();
        else {
          const [id, email] = [ids[step[0]], step[1]];
          if (email === null || holderOf(email) === undefined) held.set(id, email?.toLowerCase());
          world.raw({ kind: 'set-profile', email }, id);
        }
        if (emails.some((email) => world.machine.accountByEmail(email)?.id !== holderOf(email))) return false;
      }
      return true;
    }),
    { seed: 1, numRuns: 50 },
  );
  t.not(emails[0], emails[1]);
});

t.test('a frozen list is sorted by name, and later changes do not affect it', async (t) => {
  const accounts = new Accounts(new ChangeSet());
  const [cy, ann, bob] = [accountOf(1, 'cy'), accountOf(2, 'ann'), accountOf(3, 'Bob')];
  for (const account of [cy, ann, bob]) accounts.add(account);
  const frozen = accounts.frozen();
  accounts.remove(ann.id);
  accounts.replace({ ...bob, passwordHash: 'new' });
  accounts.add(accountOf(4, 'al'));
  t.same([...frozen], [ann, bob, cy]);
});

t.test('of several accounts with one UUID, the first by name is found', async (t) => {
  const accounts = new Accounts(new ChangeSet());
  accounts.add(accountOf(1, 'cy', 'same'));
  accounts.add(accountOf(2, 'bob', 'same'));
  t.equal(accounts.idOfUuid('same'), 2);
  accounts.add(accountOf(3, 'Dan', 'same'));
  t.equal(accounts.idOfUuid('same'), 2);
  accounts.add(accountOf(4, 'ann', 'same'));
  t.equal(accounts.idOfUuid('same'), 4);
  accounts.remove(4);
  t.equal(accounts.idOfUuid('same'), 2);
});

t.test('a command gives the same result when its accounts are decoded anew while it runs', async (t) => {
  const world = new World();
  const ids = Array.from({ length: decodedAccounts + 1 }, (_, at) => world.register(`person${at}`));
  await world.reload();
  for (const id of ids.slice(0, -1)) world.machine.accountById(id);
  const users = [`person${decodedAccounts}`, 'person0'];
  t.equal(said(world.raw({ kind: 'open-conversation', users }, ids[0])), 'BAD_REQUEST', 'two people only');
});

t.test('a name is confusable exactly if another looks like it and one of the two is not ASCII', async (t) => {
  const letters = fc.constantFrom(...'mrnvwl1o0R-', '\u043c', '\u043e', '\u0461', '\u00fc');
  const anyName = fc.string({ unit: letters, minLength: 2, maxLength: 4 });
  const disguised = (name: string) =>
    skeletonOf(name).replace('m', '\u043c').replace('w', '\u0461').replace('l', '\u04cf');
  const answers = new Set<boolean>();
  await fc.assert(
    fc.property(
      fc.uniqueArray(anyName, { selector: (name) => name.toLowerCase(), size: 'medium' }),
      (all) => {
        const accounts = new Accounts(new ChangeSet());
        for (const [id, name] of all.entries()) accounts.add(accountOf(id, name));
        for (let id = 0; id < all.length; id += 3) accounts.remove(id);
        const kept = all.filter((_, id) => id % 3 > 0);
        return [...all, ...all.map(disguised), ...all.map(skeletonOf)].every((name) => {
          const alike = kept.filter((other) => skeletonOf(other) === skeletonOf(name));
          const expected = alike.some((other) => !isName(name) || !isName(other));
          answers.add(expected);
          return accounts.names.isConfusable(name) === expected;
        });
      },
    ),
    { seed: 1, numRuns: 100 },
  );
  t.equal(answers.size, 2);
});

t.test('few accounts and many are sorted by name alike, and many without decoding them', async (t) => {
  const accounts = new Accounts(new ChangeSet());
  for (let id = 0; id < 1_000; id++) accounts.add(accountOf(id, `${id % 2 === 0 ? 'P' : 'p'}${1_999 - id}`));
  const decodings = t.capture(accounts, 'byId', accounts.byId);
  for (const count of [5, 500]) {
    const ids = Array.from({ length: count }, (_, id) => id);
    const sorted = accounts.namesAmong({ size: count, has: (id) => id < count, accounts: () => ids });
    t.same(
      sorted.map(({ id }) => id),
      ids.toReversed(),
    );
    t.equal(decodings().length, count === 5 ? 5 : 0);
  }
});
