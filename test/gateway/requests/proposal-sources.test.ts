import t from 'tap';
import { startNodes } from '../../harness/gateway.ts';
import { LineClient } from '../../harness/line-client.ts';
import { NativeClient } from '../../harness/native-client.ts';

t.test('proposal sources: all connections of an account share one, in any protocol', async (t) => {
  const {
    nodes: [node],
    stop,
  } = await startNodes(1);
  t.teardown(stop);
  if (node === undefined) throw new Error('no node');
  const { engine, httpPort, chatPort } = node;
  const clients = [await NativeClient.join(httpPort, 'ann'), await NativeClient.join(httpPort, 'bob')];
  const line = await LineClient.open(chatPort);
  await line.ask('2|ann|pw');
  const calls = t.capture(engine, 'propose', engine.propose);
  await line.ask('d|bob|hello');
  for (const client of clients) await client.change({ op: 'send', to: 'bob', text: 'hello' });
  t.strictSame(
    calls()
      .filter(({ args }) => Buffer.from(args[0]).includes('hello'))
      .map(({ args }) => args.at(2)),
    ['ann', 'ann', 'bob'].map((name) => engine.machine.accountByName(name)?.id),
  );
});
