import t from 'tap';
import { seededRandom } from '../../../src/base/prng.ts';
import type { EventListener } from '../../../src/client/types.ts';
import { defaultSettings, initialState } from '../../../src/web/model/app-state.ts';
import { People } from '../../../src/web/session/people.ts';
import { Store } from '../../../src/web/session/store.ts';
import { settle, VirtualClock } from '../../harness/virtual-clock.ts';

t.test('people: an event wins over an older list, and somebody new is looked up once', async (t) => {
  let tell: EventListener = () => undefined;
  const asked: (string | undefined)[] = [];
  const client = {
    onEvent: (listener: EventListener) => {
      tell = listener;
    },
    watch: async () => undefined,
    ask: async ({ user }: { user?: string }) => {
      asked.push(user);
      return { kind: 'receipt', value: { people: [{ name: user ?? 'Ann', displayName: 'listed' }] } };
    },
  } as unknown as ConstructorParameters<typeof People>[0];
  const store = new Store(initialState(defaultSettings));
  const starting = new People(client, store, { clock: new VirtualClock(), random: seededRandom(1) }).start();
  tell({ ev: 'changed', what: 'person', person: { name: 'Ann', displayName: 'changed' } });
  await starting;
  for (const name of ['Ann', 'bob', 'bob']) tell({ ev: 'presence', users: [{ name, online: true }] });
  await settle();
  t.same(asked, [undefined, 'bob']);
  t.same(
    [...store.state.people.values()].map(({ displayName }) => displayName),
    ['changed', 'listed'],
  );
});

t.test(
  'people: in a large team, watches contacts, and reloads the directory long after a failover',
  async (t) => {
    const asked: string[] = [];
    const people = Array.from({ length: 1_001 }, (_, at) => ({ name: `person${at}` }));
    const client = {
      onEvent: () => undefined,
      watch: async () => asked.push('everybody'),
      ask: async ({ op, contacts }: { op: string; contacts?: boolean }) => {
        asked.push(contacts ? 'contacts' : op);
        return { kind: 'receipt', value: { people } };
      },
    } as unknown as ConstructorParameters<typeof People>[0];
    const clock = new VirtualClock();
    const directory = new People(client, new Store(initialState(defaultSettings)), {
      clock,
      random: seededRandom(1),
    });
    await directory.start();
    await directory.start();
    t.same(asked.splice(0), ['people', 'contacts']);
    await clock.advance(30 * 60_000);
    t.same(asked, ['people']);
  },
);
