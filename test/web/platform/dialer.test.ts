import { setImmediate as settled } from 'node:timers/promises';
import t, { type Test } from 'tap';
import { createDialer } from '../../../src/web/platform/dialer.ts';

/** A dialer in a browser whose sockets and requests end when the test says so. */
function setUp(t: Test) {
  const log: string[] = [];
  const sockets: FakeSocket[] = [];
  const requests: ((answer: Response | Promise<Response>) => void)[] = [];
  class FakeSocket {
    onopen = (): void => undefined;
    onclose = (_event: { code: number }): void => undefined;
    constructor(url: string) {
      log.push(url);
      sockets.push(this);
    }
    close(): void {
      this.onclose({ code: 1006 });
    }
  }
  const fetch = (url: string): Promise<Response> => {
    log.push(url);
    return new Promise((resolve) => requests.push(resolve));
  };
  const globals: Record<string, unknown> = globalThis;
  t.intercept(globals, 'WebSocket', { value: FakeSocket });
  t.intercept(globals, 'fetch', { value: fetch });
  const dialer = createDialer(true);
  const listener = {
    opened: () => log.push('opened'),
    received: () => undefined,
    closed: () => log.push('closed'),
  };
  return {
    dial: (host = 'a') => dialer.dial({ host, port: 1 }, listener),
    open: () => sockets.at(-1)?.onopen(),
    fail: () => sockets.at(-1)?.close(),
    async answer(status: number | 'nothing'): Promise<void> {
      requests.at(-1)?.(
        status === 'nothing' ? Promise.reject(new TypeError()) : new Response(null, { status }),
      );
      await settled();
    },
    /** What has happened since the last call. */
    news: () => log.splice(0),
  };
}

const socket = 'wss://a:1/ws?faults';
const request = 'https://a:1/';

t.test('dialer: an outage costs one failed WebSocket, however long it lasts', async (t) => {
  const { dial, open, fail, answer, news } = setUp(t);
  dial();
  fail();
  t.same(news(), [socket, 'closed']);
  for (const status of ['nothing', 502, 503, 504, 'nothing'] as const) {
    dial();
    await answer(status);
    t.same(news(), [request, 'closed'], String(status));
  }
  dial('::1');
  t.same(news(), ['wss://[::1]:1/ws?faults'], 'another address is dialled at once');
  dial();
  await answer(404);
  open();
  t.same(news(), [request, socket, 'opened']);
});

t.test('dialer: it asks nothing first after a lost connection or a timeout', async (t) => {
  const { dial, open, fail, news } = setUp(t);
  dial();
  open();
  fail();
  dial().close();
  dial();
  t.same(news(), [socket, 'opened', 'closed', socket, 'closed', socket]);
});

t.test(
  'dialer: a request that was given up opens nothing, and the next attempt is a WebSocket',
  async (t) => {
    const { dial, fail, answer, news } = setUp(t);
    dial();
    fail();
    dial().close();
    await answer(200);
    dial();
    t.same(news(), [socket, 'closed', request, 'closed', socket]);
  },
);
