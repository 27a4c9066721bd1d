/** Incoming webhooks by their URL alone. */
import t from 'tap';
import { largeUploadBytes, uploadsAtOnce } from '../../../src/gateway/bots/large-posts.ts';
import { startNodes, type TestNode } from '../../harness/gateway.ts';
import { call, join, textOf } from '../api/support/http-caller.ts';
import { recordLog } from './support/log-lines.ts';
import { servicePayloads } from './support/service-payloads.ts';

const { logger, lines } = recordLog();
const { nodes, stop } = await startNodes(2, {}, { logger });
t.teardown(stop);
const [first, second] = nodes as [TestNode, TestNode];
const login = { token: await join(first, 'ann') };

async function createHook(group: string) {
  await call(first, 'POST', '/groups', { group }, login);
  const made = await call(first, 'POST', '/hooks', { to: `#${group}`, name: 'CI' }, login);
  const texts = async (): Promise<string[]> => {
    const { body } = await call(first, 'GET', `/conversations/%23${group}/messages`, undefined, login);
    return Object(body).messages.map(({ text }: { text: string }) => text);
  };
  return { id: made.body?.id, path: textOf(made, 'path'), texts };
}

async function post(path: string, value: unknown, headers = {}, node = second): Promise<string> {
  const body = typeof value === 'string' || value instanceof FormData ? value : JSON.stringify(value);
  const response = await fetch(`http://127.0.0.1:${node.httpPort}${path}`, { method: 'POST', body, headers });
  return `${response.status} ${await response.text()}`;
}

t.test('url: answers as the chat that the sender was written for', async (t) => {
  const { path, texts } = await createHook('answers');
  t.equal(await post(path, { text: 'one', username: 'ci' }), '200 ok');
  t.equal(
    await post(`${path}/slack`, { text: 'two' }, { authorization: 'Bearer of-another-chat' }),
    '200 ok',
  );
  t.equal(await post(path, { content: 'three' }), '204 ');
  t.match(await post(`${path}?wait=true`, { content: 'four' }), /^200 \{"id":"\d+"/);
  const form = new FormData();
  form.set('payload_json', '{"content":"five"}');
  form.set('file', new Blob(['x']), 'graph.png');
  t.equal(await post(path, form), '204 ');
  t.match(await post(path, { object_kind: 'build', build_status: 'running' }), /^200 .*no message/);
  t.strictSame(await texts(), ['one', 'two', 'three', 'four', 'five\n(file not stored: graph.png)']);
});

t.test('url: the boundary of a form needs no quotes', async (t) => {
  const { path, texts } = await createHook('boundary');
  const form = '--=_a/b\r\nContent-Disposition: form-data; name="content"\r\n\r\nhi\r\n--=_a/b--\r\n';
  for (const boundary of ['=_a/b', '"=_a/b"; charset=utf-8'])
    t.equal(await post(path, form, { 'content-type': `multipart/form-data; boundary=${boundary}` }), '204 ');
  t.strictSame(await texts(), ['hi', 'hi']);
});

t.test('url: a repeated delivery posts nothing twice, on any node', async (t) => {
  const { path, texts } = await createHook('repeated');
  const push = { ...servicePayloads.github, commits: Array(2_048).fill(servicePayloads.github.commits[0]) };
  for (const node of nodes) {
    t.equal(await post(path, push, { 'x-github-delivery': '1' }, node), '200 ok');
    t.equal(await post(path, 'x'.repeat(20_000), { 'idempotency-key': '2' }, node), '200 ok');
  }
  const [summary, ...parts] = await texts();
  t.match(summary, '2048 commits');
  t.equal(parts.join('').length, 20_000);
});

t.test('url: refusals name their cause, and the token is in no answer, log line or metric', async (t) => {
  const { id, path, texts } = await createHook('refused');
  const token = path.slice(-40);
  const answers = [
    await post(path, '{"text":'),
    await post(path, { title: 'x' }),
    await post(path, ''),
    await post(path, 'x'.repeat(200_000)),
    await post(`${path}0`, 'x'),
    await post(`/hooks/x/${token}`, 'x'),
    await post(`${path}/more`, 'x'),
    await post(`${path}%zz`, 'x'),
  ];
  t.match(answers, [
    /^400.*no JSON/,
    /^400.*no message/,
    /^400.*no message/,
    /TOO_LONG/,
    /^401/,
    /^401/,
    /^404/,
    /^400/,
  ]);
  await call(first, 'DELETE', `/hooks/${id}`, undefined, login);
  t.match(await post(path, 'x'), /^401/);
  t.strictSame(await texts(), []);
  const metrics = await (await fetch(`http://127.0.0.1:${second.httpPort}/metrics`)).text();
  t.match(lines.join(), '/hooks/:id/:token');
  t.notMatch([...answers, ...lines, metrics].join(), token);
});

t.test('url: many large posts at once all arrive', async (t) => {
  const { path, texts } = await createHook('large');
  const names = Array.from({ length: 2 * uploadsAtOnce }, (_, at) => `build ${at}`);
  await Promise.all(names.map((text) => post(path, { text, log: 'x'.repeat(largeUploadBytes) })));
  t.strictSame((await texts()).sort(), names.sort());
});
