import t from 'tap';
import { seededRandom } from '../../../src/base/prng.ts';
import { Presence } from '../../../src/delivery/presence.ts';
import { Watchers } from '../../../src/delivery/watchers.ts';
import { NativeWatch } from '../../../src/gateway/native/native-watch.ts';
import { World } from '../../delivery/support/outbox-world.ts';
import { FakeCluster } from '../../harness/fake-engine.ts';
import { VirtualClock } from '../../harness/virtual-clock.ts';

function watchWhileLagging() {
  const { accounts, engine } = new World();
  const [ann = 0, bob = 0] = accounts;
  const clock = new VirtualClock();
  const presence = new Presence(clock, seededRandom(1), new FakeCluster().node(1).bus);
  const watchers = new Watchers({ clock, presence, view: engine.machine });
  const events: unknown[] = [];
  const writer = { lags: true, write: (event: string) => void events.push(JSON.parse(event)) };
  const watch = new NativeWatch(writer, { watchers, clock });
  presence.connect(bob);
  watch.set(ann);
  return { clock, events, writer, watch };
}

t.test('watch: a connection that lagged gets the list once, although nothing changes', async (t) => {
  const { clock, events, writer } = watchWhileLagging();
  await clock.advance(2_000);
  t.same(events, []);
  writer.lags = false;
  await clock.advance(2_000);
  t.same(events, [{ ev: 'presence', users: [{ name: 'bob', online: true }], complete: true }]);
});

t.test('watch: one that has ended gets nothing', async (t) => {
  const { clock, events, writer, watch } = watchWhileLagging();
  watch.set(null);
  writer.lags = false;
  await clock.advance(2_000);
  t.same(events, []);
});
