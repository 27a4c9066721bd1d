import t from 'tap';
import { limits } from '../../../src/base/limits.ts';
import { metric, startNodes, until } from '../../harness/gateway.ts';
import { NativeClient, newSession } from '../../harness/native-client.ts';

const { nodes, stop } = await startNodes(2);
t.teardown(stop);
const [one, two] = nodes;
if (one === undefined || two === undefined) throw new Error('expected two nodes');

t.test('native: a client resumes after its cursor on another node without gaps or duplicates', async (t) => {
  const credentials = newSession();
  const fay = await NativeClient.join(one.httpPort, 'fay', credentials);
  const gus = await NativeClient.join(one.httpPort, 'gus');
  for (const text of ['1', '2', '3']) await gus.change({ op: 'send', to: 'fay', text });
  await until(() => fay.messages().length === 3);
  fay.close();
  for (const text of ['4', '5']) await gus.change({ op: 'send', to: 'fay', text });
  const seen = fay.messages()[1];
  const again = await NativeClient.greet(two.httpPort, credentials, Number(seen?.index));
  await again.next((frame) => frame.ev === 'caught-up');
  await gus.change({ op: 'send', to: 'fay', text: '6' });
  await until(() => again.messages().length >= 4);
  t.same(again.texts(), ['3', '4', '5', '6']);
  again.close();
  gus.close();
});

t.test('native: without a cursor, delivery starts after the last acknowledged message', async (t) => {
  const hal = await NativeClient.join(one.httpPort, 'hal');
  const ida = await NativeClient.join(one.httpPort, 'ida');
  for (const text of ['a', 'b', 'c']) await hal.change({ op: 'send', to: 'ida', text });
  await until(() => ida.messages().length === 3);
  ida.send({ op: 'ack', index: ida.messages()[1]?.index });
  await hal.next((frame) => frame.ev === 'delivered' && frame.sequence === 2);
  ida.close();
  const later = await NativeClient.greet(two.httpPort, newSession());
  await later.change({ op: 'login', user: 'ida', password: 'pw' });
  await later.next((frame) => frame.ev === 'caught-up');
  t.same(later.texts(), ['c']);
  later.close();
  hal.close();
});

t.test('native: disconnects a client that stops reading, which then resumes from its cursor', async (t) => {
  const credentials = newSession();
  const ray = await NativeClient.join(two.httpPort, 'ray', credentials);
  const sue = await NativeClient.join(one.httpPort, 'sue');
  await sue.change({ op: 'send', to: 'ray', text: 'first' });
  await ray.next((frame) => frame.ev === 'message');
  ray.stall();
  const text = 'y'.repeat(limits.messageBytes);
  // More than the socket buffers of both sides hold.
  const count = 2_000;
  for (let from = 0; from < count; from += 100) {
    await Promise.all(Array.from({ length: 100 }, () => sue.change({ op: 'send', to: 'ray', text })));
  }
  await sue.next((frame) => frame.n === count + 3);
  while ((await metric(two, 'conclave_slow_readers_total')) === 0) await until(() => true);
  ray.resume();
  await ray.closed();
  const last = Number(ray.messages().at(-1)?.index ?? 0);
  const again = await NativeClient.greet(one.httpPort, credentials, last);
  await until(() => ray.messages().length + again.messages().length === count + 1);
  t.same(
    [...ray.messages(), ...again.messages()].map((frame) => frame.sequence),
    Array.from({ length: count + 1 }, (_, at) => at + 1),
  );
  again.close();
  sue.close();
});

t.test(
  'native: delivers edits, deletions and reactions once, also to a client that was offline',
  async (t) => {
    const credentials = newSession();
    const hal = await NativeClient.join(one.httpPort, 'hal');
    const ivy = await NativeClient.join(two.httpPort, 'ivy', credentials);
    const messages: { readonly conversation: unknown; readonly sequence: unknown }[] = [];
    for (const text of ['first', 'second', 'third']) {
      const { value } = await hal.change({ op: 'send', to: 'ivy', text });
      const { conversation, sequence } = Object(value);
      messages.push({ conversation, sequence });
    }
    const [first, second, third] = messages;
    await ivy.next((frame) => frame.ev === 'message' && frame.text === 'third');
    const edited = await hal.change({ op: 'edit', ...first, text: 'first, mended' });
    t.match(edited, { ok: true, value: { op: 'edit', ...first, revision: 1 } });
    const told = await ivy.next((frame) => frame.ev === 'amended');
    t.match(told, {
      ...first,
      revision: 1,
      by: 'hal',
      text: 'first, mended',
      index: Object(edited.value).index,
    });
    ivy.close();
    await hal.change({ op: 'react', ...second, reaction: '👍' });
    await hal.change({ op: 'edit', ...first, text: 'first, mended twice' });
    await hal.change({ op: 'delete-message', ...third });
    await hal.change({ op: 'send', to: 'ivy', text: 'fourth' });

    const back = await NativeClient.greet(one.httpPort, credentials, Number(told.index));
    await back.next((frame) => frame.ev === 'message' && frame.text === 'fourth');
    const heard = back.received.filter(({ ev }) => ev === 'amended' || ev === 'message');
    t.match(heard, [
      { ev: 'amended', ...second, revision: 2, reactions: [{ reaction: '👍', users: ['hal'] }] },
      { ev: 'amended', ...first, revision: 3, text: 'first, mended twice' },
      { ev: 'amended', ...third, revision: 4, deleted: true },
      { ev: 'message', text: 'fourth' },
    ]);
    t.equal(heard.length, 4);
    const history = await back.query({ op: 'history', with: 'hal', limit: 10 });
    t.match(Object(history.value).messages, [
      { text: 'first, mended twice', revision: 3, editedMs: Number },
      { text: 'second', reactions: [{ reaction: '👍', users: ['hal'] }] },
      { text: '(deleted)', deleted: true },
      { text: 'fourth' },
    ]);
    t.notMatch(JSON.stringify(history), /third/);
    const later = await back.query({
      op: 'amendments',
      conversation: first?.conversation,
      after: 1,
      limit: 2,
    });
    t.match(Object(later.value).amendments, [{ revision: 2 }, { revision: 3 }]);
    hal.close();
    back.close();
  },
);

t.test('native: sends presence and typing events from all nodes, only to clients that watch', async (t) => {
  const jan = await NativeClient.join(one.httpPort, 'jan');
  const kim = await NativeClient.join(two.httpPort, 'kim');
  await jan.change({ op: 'send', to: 'kim', text: 'hello' });
  t.match(await jan.query({ op: 'watch' }), { ok: true, value: { op: 'watch', on: true } });
  const all = await jan.next((frame) => frame.ev === 'presence');
  t.match(all, { complete: true, users: [{ name: 'jan', online: true }, { name: 'kim' }] });
  const { conversation } = Object(await kim.next((frame) => frame.ev === 'message'));
  t.match(await kim.query({ op: 'typing', with: 'jan' }), { ok: true, value: { op: 'typing' } });
  t.same(await jan.next((frame) => frame.ev === 'typing'), { ev: 'typing', conversation, user: 'kim' });
  t.match(await kim.query({ op: 'typing', with: 'nobody' }), { ok: false, code: 'UNKNOWN_USER' });
  kim.close();
  await jan.next(
    ({ ev, users }) => ev === 'presence' && JSON.stringify(users).includes('"kim","online":false'),
  );
  t.match(await jan.query({ op: 'watch', on: false }), { ok: true, value: { on: false } });
  t.notOk(kim.received.some(({ ev }) => ev === 'presence' || ev === 'typing'));
  jan.close();
});

t.test('unsubscribe: the connection gets no more messages, but replies and other events', async (t) => {
  const { nodes, stop } = await startNodes(1);
  t.teardown(stop);
  const client = await NativeClient.join(nodes[0]?.httpPort ?? 0, 'ann');
  await client.next((frame) => frame.ev === 'caught-up');
  await client.change({ op: 'send', to: 'ann', text: 'one' });
  client.send({ op: 'unsubscribe' });
  await client.change({ op: 'send', to: 'ann', text: 'two' });
  await client.change({ op: 'create-group', group: 'team' });
  await client.next((frame) => frame.ev === 'group');
  t.strictSame(client.texts(), ['one']);
});
