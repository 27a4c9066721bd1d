import t from 'tap';
import { startNodes } from '../../harness/gateway.ts';
import { LineClient } from '../../harness/line-client.ts';

t.test('line ports: the body of a POST, which any web page can send, is not executed', async (t) => {
  const { nodes, stop } = await startNodes(1, {}, {}, [{ dialect: 'slash', port: 0, dialBack: false }]);
  t.teardown(stop);
  const [node] = nodes;
  for (const port of [node?.chatPort, node?.listenerPorts[0]]) {
    const client = await LineClient.open(port ?? 0);
    client.write('POST /?| HTTP/1.1\r\nHost: localhost\r\n\r\n');
    client.send('1|ann|pw', '/register ann pw', 'register ann ann@example.org secret');
    client.finish();
    t.equal(await client.rest(), '');
    t.equal(node?.engine.machine.accountByName('ann'), undefined);
  }
});
