import { gzipSync } from 'node:zlib';
import t from 'tap';
import { systemClock } from '../../../src/base/system-clock.ts';
import { GuardedCaller, type OutboundCaller } from '../../../src/gateway/http/outbound-caller.ts';
import { LinkPreviews } from '../../../src/gateway/previews/link-previews.ts';
import { readPageHead } from '../../../src/gateway/previews/page-head.ts';
import { PreviewFetcher } from '../../../src/gateway/previews/preview-fetcher.ts';
import { startNodes, type TestNode, until } from '../../harness/gateway.ts';
import { NativeClient } from '../../harness/native-client.ts';
import { VirtualClock } from '../../harness/virtual-clock.ts';
import { call, join } from '../api/support/http-caller.ts';
import { type MockResponse, mockServer } from '../bots/support/mock-server.ts';

const png = (bytes: number): Buffer => Buffer.concat([Buffer.from('89504e47', 'hex')], bytes);
const pageWith = (image: string) => ({
  body: `<title>Page</title><meta property="og:image" content="${image}">`,
});
const pages: Readonly<Record<string, MockResponse>> = {
  '/moved': { status: 301, headers: { location: '/a/page' } },
  '/a/page': pageWith('picture'),
  '/a/picture': { body: png(100_000) },
  '/with-svg': pageWith('/svg'),
  '/svg': { headers: { 'content-type': 'image/png' }, body: '<svg/>' },
  '/with-large': pageWith('/large'),
  '/large': { body: png(600_000) },
  '/long': { body: `<title>Page</title>${'<div>'.repeat(1_000_000)}` },
  '/gzip': { headers: { 'content-encoding': 'gzip' }, body: gzipSync('<title>Page</title>') },
  '/loop': { status: 302, headers: { location: '/loop' } },
  '/missing': { status: 404, body: '<title>Not found</title>' },
  '/upgrade': { status: 101, headers: { connection: 'upgrade', upgrade: 'other' } },
};
const { origin, requests } = await mockServer(t, ({ path }) => pages[path] ?? null);
const open = { allowPrivate: true };

t.test('head: prefers Open Graph, and reads every usual encoding', async (t) => {
  const html =
    '<TITLE>x</TITLE><META PROPERTY="og:title" CONTENT="Grüße &amp;\r\n mehr"><meta name=Description content=Short>';
  for (const [bytes, type] of [
    [Buffer.from(html), 'text/html'],
    [Buffer.from(`${html}ü`).subarray(0, -1), 'text/html'],
    [Buffer.from(html), 'text/html; charset=none'],
    [Buffer.from(html, 'latin1'), 'text/html'],
    [Buffer.from(html, 'latin1'), 'text/html; charset=ISO-8859-1'],
    [Buffer.from(`\ufeff${html}`, 'utf16le'), 'text/html; charset=utf-8'],
  ] as const) {
    t.strictSame(readPageHead(bytes, type), {
      title: 'Grüße & mehr',
      description: 'Short',
      site: '',
      image: '',
    });
  }
  t.equal(
    readPageHead(Buffer.from('<meta charset=windows-1251><title>\xe4\xe0</title>', 'latin1'), '').title,
    'да',
  );
});

t.test('previews: a node fetches once for all readers, and leaves out what it cannot use', async (t) => {
  const { nodes, stop } = await startNodes(1, { previews: { enabled: true, ...open } });
  t.teardown(stop);
  const [node] = nodes as [TestNode];
  const token = await join(node, 'ann');
  const preview = async (url: string) =>
    (await call(node, 'GET', `/preview?${new URLSearchParams({ url })}`, undefined, { token })).body?.preview;
  const url = `${origin}/moved`;
  const [found] = await Promise.all([preview(url), preview(`${url}#part`)]);
  t.strictSame(found, {
    url,
    title: 'Page',
    image: { type: 'image/png', data: png(100_000).toString('base64') },
  });
  const bob = await NativeClient.join(node.httpPort, 'bob');
  t.strictSame(
    Object((await bob.query({ op: 'preview', url })).value).preview,
    { url, title: 'Page' },
    'fits a frame',
  );
  t.strictSame(
    requests.map(({ path }) => path),
    ['/moved', '/a/page', '/a/picture'],
  );
  for (const path of ['/with-svg', '/with-large', '/long', '/gzip'])
    t.strictSame(await preview(origin + path), { url: origin + path, title: 'Page' });
  for (const path of ['/loop', '/missing', '/svg', '/upgrade']) t.equal(await preview(origin + path), null);
  t.equal(await preview('no address'), null);
});

t.test('previews: are off by default outside the demonstration', async (t) => {
  const { nodes, stop } = await startNodes(1, {
    profile: 'production',
    registration: 'open',
    passwords: { minChars: 1, refuseCommon: false },
    previews: open,
  });
  t.teardown(stop);
  const ann = await NativeClient.join(nodes[0]?.httpPort ?? 0, 'ann');
  t.match(await ann.query({ op: 'preview', url: `${origin}/moved` }), { code: 'NOT_IMPLEMENTED' });
});

t.test('previews: neither a link, a redirect nor a picture leads to a private address', async (t) => {
  const rules = { allowPrivate: false };
  const guarded = new GuardedCaller(systemClock, rules);
  const refusals: unknown[] = [];
  // Stands in for a public site that points to the mock.
  const caller: OutboundCaller = {
    async call(request, signal) {
      if (new URL(request.url).host !== new URL(origin).host) {
        const content = {
          headers: { location: `${origin}/a/page` },
          body: Buffer.from(pageWith(`${origin}/a/picture`).body),
          isComplete: true,
        };
        return { kind: 'answered', status: request.url.endsWith('moved') ? 302 : 200, content };
      }
      const answer = await guarded.call(request, signal);
      refusals.push(answer);
      return answer;
    },
  };
  const previews = new LinkPreviews(new PreviewFetcher(caller, rules), systemClock);
  t.equal(await previews.of(1, `${origin}/a/page`), null);
  t.equal(await previews.of(1, 'https://site.example/moved'), null);
  t.strictSame(await previews.of(1, 'https://site.example/'), {
    url: 'https://site.example/',
    title: 'Page',
  });
  t.match(refusals, Array(3).fill({ fault: /public address/ }));
});

t.test('previews: a silent server meets the deadline', async (t) => {
  const clock = new VirtualClock();
  const preview = new LinkPreviews(new PreviewFetcher(new GuardedCaller(clock, open), open), clock).of(
    1,
    `${origin}/silent`,
  );
  await until(() => requests.at(-1)?.path === '/silent');
  await clock.advance(4_000);
  t.equal(await preview, null);
});

t.test('previews: the cache is limited in size and time, and fetches by account', async (t) => {
  const clock = new VirtualClock();
  let fetches = 0;
  const image = { type: 'image/png', data: 'x'.repeat(200_000) };
  const previews = new LinkPreviews({ fetch: async () => ({ title: String(++fetches), image }) }, clock);
  for (let at = 1; at <= 120; at++) await previews.of(1, `page ${at}`);
  t.equal((await previews.of(1, 'page 119'))?.title, '119');
  await t.rejects(previews.of(1, 'other'), { code: 'RATE_LIMITED' });
  t.equal((await previews.of(2, 'page 1'))?.title, '121');
  await clock.advance(3_600_000);
  t.equal((await previews.of(1, 'page 119'))?.title, '122');
});
