import t from 'tap';
import { seededRandom } from '../../src/base/prng.ts';
import { Client } from '../../src/client/client.ts';
import { VirtualClock } from '../harness/virtual-clock.ts';
import { countingSecrets, FakeCluster } from './fake-cluster.ts';

t.test('client: the next login finds out that one which was given up has taken effect', async (t) => {
  const clock = new VirtualClock();
  const cluster = new FakeCluster(clock);
  cluster.accounts.set('ann', 'secret');
  const resumed: string[] = [];
  const client = new Client({
    nodes: cluster.addresses,
    clock,
    random: seededRandom(7),
    dialer: cluster,
    secrets: countingSecrets(),
    giveUpMs: 200,
    onStatus: (status) => void (status.kind === 'resumed' && resumed.push(status.user)),
  });
  t.teardown(() => client.close());
  const logIn = async () => {
    const outcome = client.login('ann', 'secret');
    await clock.advance(400);
    return await outcome;
  };
  await clock.advance(100);
  cluster.losesReplies = 1;
  t.match([await logIn(), client.user], [{ kind: 'unknown' }, null]);
  t.match(await logIn(), { code: 'ALREADY_LOGGED_IN' });
  t.strictSame([client.user, resumed], ['ann', ['ann']]);
  t.match(await logIn(), { code: 'ALREADY_LOGGED_IN' });
  t.strictSame(resumed, ['ann'], 'a client that knows its user keeps its connection');
});
