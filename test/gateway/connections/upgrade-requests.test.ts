/** Requests for an upgrade to a protocol other than WebSocket: RFC 9110, section 7.8. */
import { readFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { join } from 'node:path';
import type { Duplex } from 'node:stream';
import { connect as connectTls } from 'node:tls';
import t from 'tap';
import { startNodes } from '../../harness/gateway.ts';
import { testKeys } from '../../harness/keys.ts';

const asksForHttp2 =
  'connection: Upgrade, HTTP2-Settings\r\nupgrade: h2c\r\nhttp2-settings: AAEAAEAAAAIAAAAB\r\n';

/** Sends a request and returns the response, which the node writes in one piece. */
function ask(socket: Duplex, request: string): Promise<string> {
  socket.write(request);
  return new Promise((resolve) => socket.once('data', (data) => resolve(String(data))));
}

function register(user: string, more = ''): string {
  const body = JSON.stringify({ user, password: 'pw' });
  return `POST /api/v1/accounts HTTP/1.1\r\nhost: x\r\n${more}content-type: application/json\r\ncontent-length: ${body.length}\r\n\r\n${body}`;
}

t.test(
  'http: a request for an unsupported upgrade is answered without it, and the connection stays open',
  async (t) => {
    const { nodes, stop } = await startNodes(1);
    t.teardown(stop);
    const port = nodes[0]?.httpPort ?? 0;
    const socket = connect(port, '127.0.0.1');
    t.teardown(() => socket.destroy());
    const chunked = `POST /api/v1/accounts HTTP/1.1\r\nhost: x\r\n${asksForHttp2}content-type: application/json\r\ntransfer-encoding: chunked\r\n\r\n`;
    const body = '{"user":"bob","password":"pw"}';
    t.match(await ask(socket, register('ann', asksForHttp2)), /^HTTP\/1\.1 201 .*\{"user":"ann"\}$/s);
    const pieces = `${body.length.toString(16)}\r\n${body}\r\n0\r\n\r\n`;
    t.match(await ask(socket, chunked + pieces), /^HTTP\/1\.1 201 .*\{"user":"bob"\}$/s);
    const [head, late = ''] = register('dora', `${asksForHttp2}expect: 100-continue\r\n`).split('\r\n\r\n');
    t.match(await ask(socket, `${head}\r\n\r\n`), /^HTTP\/1\.1 100 /);
    t.match(await ask(socket, late), /^HTTP\/1\.1 201 .*\{"user":"dora"\}$/s, 'a body that comes later');
    t.match(await ask(socket, register('carl')), /^HTTP\/1\.1 201 .*\{"user":"carl"\}$/s);
  },
);

t.test('http: a request for an unsupported upgrade is also answered over TLS', async (t) => {
  const { securityOf, directory } = await testKeys(t, { ids: [1] });
  const security = await securityOf(1);
  const { nodes, stop } = await startNodes(1, { plainText: [] }, { security });
  t.teardown(stop);
  const ca = await readFile(join(directory, 'ca.pem'), 'utf8');
  const socket = connectTls({ host: '127.0.0.1', port: nodes[0]?.httpPort ?? 0, ca });
  t.teardown(() => socket.destroy());
  t.match(await ask(socket, register('ann', asksForHttp2)), /^HTTP\/1\.1 201 .*\{"user":"ann"\}$/s);
});
