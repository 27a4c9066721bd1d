import t from 'tap';
import { seededRandom } from '../../../src/base/prng.ts';
import { Listeners } from '../../../src/client/listeners.ts';
import type { ClientEvent } from '../../../src/client/types.ts';
import type { GroupEntry } from '../../../src/protocol/requests.ts';
import { defaultSettings, initialState } from '../../../src/web/model/app-state.ts';
import { delayPerMemberMs, ReloadEvents, smallGroupMembers } from '../../../src/web/session/reload-events.ts';
import { Store } from '../../../src/web/session/store.ts';
import { VirtualClock } from '../../harness/virtual-clock.ts';

const sizes = { small: smallGroupMembers, large: 1_000, other: 1_000 };
const longestMs = 1.5 * sizes.large * delayPerMemberMs;

function page() {
  const groups = new Map(Object.entries(sizes).map(([id, members]) => [id, { members } as GroupEntry]));
  const store = new Store({ ...initialState(defaultSettings), me: 'ann', groups });
  const clock = new VirtualClock();
  const client = new Listeners<ClientEvent>();
  const events = new ReloadEvents({ onEvent: (added) => client.add(added) }, store, {
    clock,
    random: seededRandom(1),
  });
  const heard: string[] = [];
  events.onEvent((event) => event.ev === 'group' && heard.push(event.conversation));
  const tell = (conversation: string, kind: 'joined' | 'removed' | 'owner', user = 'bob') =>
    client.emit({ ev: 'group', conversation, group: conversation, kind, user });
  return { clock, events, heard, tell };
}

t.test('reload events: many joins of a large group cause one reload, and a later one another', async (t) => {
  const { clock, events, heard, tell } = page();
  for (let count = 0; count < 500; count++) tell('large', 'joined');
  tell('other', 'removed');
  t.same(heard, []);
  await clock.advance(longestMs);
  t.same(heard.splice(0).sort(), ['large', 'other']);
  tell('large', 'joined');
  await clock.advance(longestMs);
  t.same(heard.splice(0), ['large']);
  tell('large', 'joined');
  events.stop();
  await clock.advance(longestMs);
  t.same(heard, []);
});

t.test('reload events: those of small groups, of the user and of the owner do not wait', async (t) => {
  const { heard, tell } = page();
  tell('large', 'joined');
  tell('small', 'joined');
  tell('large', 'removed', 'ann');
  tell('other', 'owner');
  t.same(heard, ['small', 'large', 'other']);
});
