/**
 * A bot whose handlers throw. On exit, it prints the messages received, the uncaught errors and its cursor. With the argument `listens`, it
 * continues after uncaught errors.
 */
import { VirtualClock } from '../harness/virtual-clock.ts';
import { FakeCluster } from './fake-cluster.ts';
import { clientOf } from './world.ts';

const errors: string[] = [];
const got: string[] = [];
const listens = process.argv.includes('listens');
const clock = new VirtualClock();
const cluster = new FakeCluster(clock);
cluster.accounts.set('ann', 'pw').set('bob', 'pw');

function failAt(place: string, failing: string): void {
  if (place === failing) throw new Error(place);
}

const client = clientOf(clock, cluster, { onStatus: ({ kind }) => failAt(kind, listens ? 'connected' : '') });
client.onEvent(({ ev }) => failAt(ev, 'typing'));

if (listens) process.on('uncaughtException', ({ message }) => errors.push(message));
process.on('exit', () => {
  process.stdout.write(JSON.stringify({ errors, got, cursor: client.cursor }));
});

void client.login('ann', 'pw');
await clock.advance(200);
client.onMessage(async ({ text }) => {
  got.push(text);
  failAt(text, 'two');
});
for (const text of ['one', 'two', 'three']) cluster.post('bob', 'ann', text);
await clock.advance(200);
// Synchronous, so that it throws inside the client's call.
client.onMessage(({ text }) => {
  got.push(text);
  failAt(text, 'four');
});
cluster.tellUser('ann', { ev: 'typing', conversation: 'ann:bob', user: 'bob' });
for (const text of ['four', 'five']) cluster.post('bob', 'ann', text);
await clock.advance(200);
process.exit();
