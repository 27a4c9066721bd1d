/** Bodies that are not UTF-8 are decoded as declared or rejected, and never stored with replacement characters. */
import { createHmac } from 'node:crypto';
import t from 'tap';
import { startNodes, type TestNode } from '../../harness/gateway.ts';
import { call, join, textOf } from '../api/support/http-caller.ts';

const { nodes, stop } = await startNodes(1);
t.teardown(stop);
const [node] = nodes as [TestNode];

type Headers = Readonly<Record<string, string>>;

async function post(path: string, body: Uint8Array, type = 'application/json', headers: Headers = {}) {
  const answer = await fetch(`http://127.0.0.1:${node.httpPort}/api/v1${path}`, {
    method: 'POST',
    headers: { 'content-type': type, ...headers },
    body: Buffer.from(body),
  });
  return { status: answer.status, body: await answer.json() };
}

const latin1 = (text: string): Buffer => Buffer.from(text, 'latin1');
const login = (password: string): string => JSON.stringify({ user: 'latin', password });

t.test('bodies: Latin-1 is decoded if the content type declares it, and rejected otherwise', async (t) => {
  const undeclared = await post('/accounts', latin1(login('grün')));
  t.match(undeclared, { status: 400, body: { code: 'BAD_ENCODING', detail: /charset=iso-8859-1/ } });
  const declared = 'application/json; charset="ISO-8859-1"';
  t.equal((await post('/accounts', latin1(login('grün')), declared)).status, 201);
  t.equal((await post('/sessions', Buffer.from(login('grün')))).status, 201, 'the same password in UTF-8');
  t.equal((await post('/sessions', latin1(login('gr\xf6n')), declared)).status, 401, 'another password');
});

t.test('bodies: UTF-16 and byte order marks are decoded, and an unknown charset is 415', async (t) => {
  const forms = [
    Buffer.from(`\ufeff${login('grün')}`),
    Buffer.from(login('grün'), 'utf16le'),
    Buffer.from(`\ufeff${login('grün')}`, 'utf16le').swap16(),
  ];
  for (const body of forms) t.equal((await post('/sessions', body)).status, 201);
  t.match(await post('/sessions', latin1('{}'), 'application/json; charset=klingon'), {
    status: 415,
    body: { code: 'UNKNOWN_CHARSET', detail: /"klingon"/ },
  });
  t.match(await post('/sessions', latin1(login('gr\xfcn')), 'application/json; charset=utf-8'), {
    status: 400,
    body: { code: 'BAD_ENCODING', detail: /not utf-8, which its content type declares/ },
  });
});

t.test('bodies: parameters of the content type need not follow the grammar', async (t) => {
  const careless = ['; utf-8', '; charset=', ';charset = utf-8', '; a=b c; charset=utf-8 ;', '; a="b'];
  for (const rest of careless)
    t.equal(
      (await post('/sessions', Buffer.from(login('grün')), `application/json${rest}`)).status,
      201,
      rest,
    );
  const declared = 'application/json; odata; charset = latin1';
  t.equal((await post('/sessions', latin1(login('grün')), declared)).status, 201);
});

t.test('bodies: a password with an unpaired surrogate is rejected', async (t) => {
  const half = Buffer.from('{"user":"half","password":"pass \\ud83d"}');
  t.match(await post('/accounts', half), {
    status: 400,
    body: { code: 'BAD_ENCODING', detail: /^body\/password holds half a character/ },
  });
  const whole = Buffer.from('{"user":"half","password":"pass \\ud83d\\ude00 \\\\ud83d"}');
  t.equal((await post('/accounts', whole)).status, 201);
});

t.test('queries: invalid UTF-8 is rejected, and a bare percent sign is taken literally', async (t) => {
  const token = await join(node, 'zoe');
  const search = (text: string) => call(node, 'GET', `/users?pattern=${text}`, undefined, { token });
  t.match(await search('Gr%FC%DFe'), { status: 400, body: { code: 'BAD_ENCODING' } });
  for (const text of ['Gr%C3%BC%c3%9fe', '100%', '100%25'])
    t.match(await search(text), { status: 200 }, text);
});

t.test(
  'bodies: a webhook decodes the declared charset, and its signature covers the raw bytes',
  async (t) => {
    const token = await join(node, 'ann');
    const made = await call(node, 'POST', '/hooks', { to: 'ann', name: 'CI' }, { token });
    const secret = textOf(made, 'secret');
    const path = `/hooks/${Number(made.body?.id)}`;
    const bearer = { authorization: `Bearer ${secret}` };
    const body = latin1('{"text":"Grüße"}');
    t.match(await post(path, body, 'application/json', bearer), {
      status: 400,
      body: { code: 'BAD_ENCODING' },
    });
    t.match(await post(path, Buffer.from('{"text":"cut \\ud83d"}'), 'application/json', bearer), {
      status: 400,
      body: { code: 'BAD_ENCODING' },
    });
    const timestamp = String(Math.floor(Date.now() / 1_000));
    const mac = createHmac('sha256', Buffer.from(secret.replace('whsec_', ''), 'base64'));
    const signature = mac.update(`m1.${timestamp}.`).update(body).digest('base64');
    const signed = {
      'webhook-id': 'm1',
      'webhook-timestamp': timestamp,
      'webhook-signature': `v1,${signature}`,
    };
    t.equal((await post(path, body, 'application/json; charset=iso-8859-1', signed)).status, 201);
    const { body: page } = await call(node, 'GET', '/conversations/ann/messages', undefined, { token });
    t.match(page, { messages: [{ text: 'Grüße' }] });
  },
);
