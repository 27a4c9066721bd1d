import t from 'tap';
import { limits } from '../../../src/base/limits.ts';
import { encodeProposal } from '../../../src/chat/commands/proposal-codec.ts';
import { startNodes } from '../../harness/gateway.ts';
import { NativeClient } from '../../harness/native-client.ts';

const { cluster, nodes, stop } = await startNodes(1);
const port = nodes[0]?.httpPort ?? 0;
const [ann, bob] = [await NativeClient.join(port, 'ann'), await NativeClient.join(port, 'Bob')];
t.teardown(() => {
  ann.close();
  bob.close();
  return stop();
});

function register(name: string, more = {}): void {
  const command = { kind: 'register', name, passwordHash: 'plain pw', ...more } as const;
  cluster.append(encodeProposal({ numbering: null, actor: null, command }));
}

async function namesOf(filter: object): Promise<unknown> {
  const { value, code } = await ann.query({ op: 'people', ...filter });
  return (
    code ??
    Object(value)
      .people.map(({ name }: { name: string }) => name)
      .join(' ')
  );
}

t.test(
  'people: are listed by their user names, by the beginning of a word, or only if they are few',
  async (t) => {
    register('z.miller', { displayName: 'Zoë Müller-Annan' });
    register('иван', { names: 'unicode' });
    for (const [filter, expected] of [
      [{ users: 'z.miller nobody bob  ANN ann ' }, 'ann Bob z.miller'],
      [{ users: 'ИВАН Bob' }, 'Bob иван'],
      [{ users: '' }, ''],
      [{ users: 'ann '.repeat(limits.peoplePerLookup) }, 'ann'],
      [{ users: 'ann '.repeat(limits.peoplePerLookup + 1) }, 'TOO_LONG'],
      [{ match: 'ann' }, 'ann z.miller'],
      [{ match: 'ann', limit: 1 }, 'ann'],
      [{ match: 'ann', after: 'ann' }, 'z.miller'],
      [{ match: 'ZOE MÜL' }, 'z.miller'],
      [{ match: 'mill' }, 'z.miller'],
      [{ match: 'iller' }, ''],
      [{ match: 'Ив' }, 'иван'],
      [{ match: 'ann', users: 'bob z.miller' }, 'z.miller'],
      [{ match: 'x'.repeat(limits.searchPatternChars + 1) }, 'TOO_LONG'],
      [{ maxAccounts: 4 }, 'ann Bob z.miller иван'],
      [{ maxAccounts: 3 }, ''],
    ] as const) {
      t.equal(await namesOf(filter), expected, JSON.stringify(filter).slice(0, 60));
    }
  },
);

t.test('people: a search follows changes of a display name', async (t) => {
  await bob.change({ op: 'set-profile', displayName: 'Robert' });
  t.equal(await namesOf({ match: 'rob' }), 'Bob');
  await bob.change({ op: 'set-profile', displayName: 'Bert' });
  t.equal(await namesOf({ match: 'rob' }), '');
  t.match(await ann.query({ op: 'people', match: 'bert' }), { value: { people: [{ displayName: 'Bert' }] } });
});

t.test('people: who watches contacts gets the author before a message of a large conversation', async (t) => {
  const eventsOf = async (to: string): Promise<string> => {
    await ann.query({ op: 'profile' });
    const from = ann.received.length;
    await bob.change({ op: 'send', to, text: `${from}` });
    await ann.next(({ text }) => text === `${from}`);
    const events = ann.received.slice(from).filter(({ ev, what }) => ev === 'message' || what === 'person');
    return events.map(({ ev, person }) => Object(person).displayName ?? ev).join();
  };
  await bob.change({ op: 'create-group', group: 'team' });
  await ann.change({ op: 'join-group', group: 'team' });
  await ann.query({ op: 'watch' });
  t.equal(await eventsOf('#lobby'), 'message');
  await ann.query({ op: 'watch', contacts: true });
  t.equal(await eventsOf('#lobby'), 'Bert,message');
  t.equal(await eventsOf('ann'), 'message');
  t.equal(await eventsOf('#team'), 'message');
  for (let members = 2; members <= limits.contactMembers; members++) {
    register(`member${members}`);
    await bob.change({ op: 'add-member', group: 'team', user: `member${members}` });
  }
  t.equal(await eventsOf('#team'), 'Bert,message');
  await bob.change({ op: 'set-profile', displayName: 'Bertie' });
  t.equal(await eventsOf('#team'), 'Bertie,message');
  await ann.query({ op: 'watch', contacts: true, on: false });
  t.equal(await eventsOf('#lobby'), 'message');
});

t.test(
  'people: consecutive messages that are written together share the event for their author',
  async (t) => {
    await ann.query({ op: 'watch', contacts: true });
    const texts = Array.from({ length: 20 }, (_, at) => `burst ${at}`);
    const cleo = await NativeClient.join(port, 'cleo');
    t.teardown(() => cleo.close());
    const from = ann.received.length;
    cleo.send(texts.map((text, at) => ({ op: 'send', to: '#lobby', text, n: 3 + at, low: 3 })));
    await ann.next(({ text }) => text === texts.at(-1));
    const events = ann.received.slice(from).filter(({ ev, what }) => ev === 'message' || what === 'person');
    t.match(events[0], { person: { name: 'cleo' } });
    t.ok(events.filter(({ what }) => what === 'person').length < texts.length);
  },
);
