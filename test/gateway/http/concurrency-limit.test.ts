import { once } from 'node:events';
import { createServer, request, type ServerResponse } from 'node:http';
import { connect } from 'node:net';
import t from 'tap';
import { listen } from '../../../src/gateway/connections/listen.ts';
import { ConcurrencyLimit } from '../../../src/gateway/http/concurrency-limit.ts';

t.test(
  'concurrency: is limited per node and per account, and a finished request frees its slot',
  async (t) => {
    const concurrency = new ConcurrencyLimit(3, 2);
    const release = concurrency.acquire(1);
    t.ok(concurrency.acquire(1));
    t.equal(concurrency.acquire(1), null, 'limit per account');
    t.ok(concurrency.acquire(2));
    t.equal(concurrency.acquire(2), null, 'limit per node');
    release?.();
    t.ok(concurrency.acquire(2));
  },
);

t.test(
  'concurrency: a client that disconnected takes no slot, and one that disconnects later frees its slot',
  async (t) => {
    const responses: ServerResponse[] = [];
    const server = createServer((_request, response) => {
      responses.push(response);
    });
    t.teardown(() => server.close());
    const port = await listen(server, '127.0.0.1', 0, 'test');
    const ask = async (): Promise<{
      readonly response: ServerResponse;
      readonly leave: () => Promise<void>;
    }> => {
      const asked = request({ host: '127.0.0.1', port });
      asked.on('error', () => undefined);
      asked.end();
      await once(server, 'request');
      const response = responses.shift();
      if (response === undefined) throw new Error('no request arrived');
      const leave = async (): Promise<void> => {
        const closed = once(response, 'close');
        asked.destroy();
        await closed;
      };
      return { response, leave };
    };
    const concurrency = new ConcurrencyLimit(1, 1);
    const gone = await ask();
    await gone.leave();
    concurrency.acquireFor(1, gone.response);
    t.equal(concurrency.count, 0);
    const here = await ask();
    t.ok(concurrency.acquireFor(1, here.response));
    t.equal(concurrency.count, 1);
    t.notOk(concurrency.acquireFor(2, here.response));
    await here.leave();
    t.equal(concurrency.count, 0);
  },
);

t.test('concurrency: a client that stops reading loses its slot', async (t) => {
  const server = createServer();
  t.teardown(() => server.close());
  const client = connect(await listen(server, '127.0.0.1', 0, 'test'), '127.0.0.1');
  t.teardown(() => client.destroy());
  client.write('GET / HTTP/1.1\r\nhost: test\r\n\r\n');
  const [, response] = await once(server, 'request');
  const concurrency = new ConcurrencyLimit(1, 1);
  t.ok(concurrency.acquireFor(1, response, 20));
  // More than the socket buffers of both sides hold.
  response.write(Buffer.alloc(16 * 1024 * 1024));
  await once(response, 'close');
  t.equal(concurrency.count, 0);
});
