import t from 'tap';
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
  const starting = new People(client, store, new VirtualClock()).start();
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
