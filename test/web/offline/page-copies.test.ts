/** Answers of the service worker, with a fake node and an in-memory store. */
import t from 'tap';
import { type CopyStore, copyFor, PageCopies } from '../../../src/web/offline/page-copies.ts';

const origin = 'http://node.example:7301';

function address(request: Request | string): string {
  return new URL(typeof request === 'string' ? request : request.url, origin).pathname;
}

function memoryStore(): CopyStore & { readonly all: Map<string, Response> } {
  const all = new Map<string, Response>();
  return {
    all,
    match: async (request) => all.get(address(request))?.clone(),
    put: async (request, response) => void all.set(address(request), response),
    delete: async (request) => all.delete(address(request)),
    keys: async () => [...all.keys()].map((path) => new Request(origin + path)),
  };
}

/** A browser and a node that serves one version of the pages. */
class Browser {
  readonly store = memoryStore();
  readonly copies: PageCopies;
  version = 1;
  state: 'up' | 'down' | 'frozen' | 'behind a proxy' | 'another program' = 'up';
  asked: string[] = [];

  constructor() {
    this.copies = new PageCopies({
      open: async () => this.store,
      fetch: async (request) => this.#serve(address(request)),
      pause: () => (this.state === 'frozen' ? Promise.resolve() : new Promise(() => undefined)),
    });
  }

  async load(path = '/'): Promise<string> {
    const answer = await this.copies.answer(path, new Request(origin + path));
    await this.copies.settled();
    return answer.text();
  }

  #serve(path: string): Promise<Response> | Response {
    this.asked.push(path);
    if (this.state === 'down') throw new TypeError('no connection');
    if (this.state === 'frozen') return new Promise(() => undefined);
    if (this.state === 'behind a proxy') return new Response('bad gateway', { status: 502 });
    if (this.state === 'another program') return new Response('<title>Welcome</title>');
    if (path.startsWith('/assets/')) return new Response(path);
    const links = `<link href="/assets/style-${this.version}.css"><script src="/assets/page-${this.version}.js">`;
    return new Response(`<meta name="conclave-nodes">${links}`);
  }
}

t.test('page copies: a visited page and its assets load while the node is unreachable', async (t) => {
  const browser = new Browser();
  const page = await browser.load();
  for (const state of ['down', 'behind a proxy', 'frozen'] as const) {
    browser.state = state;
    t.equal(await browser.load(), page, state);
    t.equal(await browser.load('/assets/page-1.js'), '/assets/page-1.js', state);
  }
  browser.state = 'down';
  await t.rejects(browser.load('/cluster/ui'), 'a page that was never loaded has no copy');
  browser.state = 'up';
  await browser.copies.refresh();
  browser.state = 'down';
  t.match(await browser.load('/cluster/ui'), 'conclave-nodes');
});

t.test('page copies: a new version from the node replaces the old copy', async (t) => {
  const browser = new Browser();
  await browser.load();
  browser.version = 2;
  t.match(await browser.load(), 'page-2.js');
  t.same([...browser.store.all.keys()].sort(), ['/', '/assets/page-2.js', '/assets/style-2.css']);
  browser.state = 'down';
  t.match(await browser.load(), 'page-2.js');
});

t.test('page copies: a page whose assets cannot be stored does not replace a complete copy', async (t) => {
  const browser = new Browser();
  const page = await browser.load();
  browser.version = 2;
  const store = browser.store;
  const put = store.put;
  store.put = async (request, response) => {
    if (address(request).startsWith('/assets/')) throw new Error('the disk is full');
    await put(request, response);
  };
  t.match(await browser.load(), 'page-2.js', 'the new page itself still loads');
  browser.state = 'down';
  t.equal(await browser.load(), page);
});

t.test('page copies: all copies are deleted when another program answers instead of the node', async (t) => {
  const browser = new Browser();
  await browser.load();
  browser.state = 'another program';
  t.match(await browser.load(), 'Welcome');
  browser.state = 'down';
  await t.rejects(browser.load());
});

t.test('page copies: only pages and their assets are served from copies', async (t) => {
  const kept = (path: string, mode: 'navigate' | 'cors' = 'cors', method = 'GET'): string | null =>
    copyFor({ method, mode, url: new URL(path, origin).href }, origin);
  t.equal(kept('/?from=mail', 'navigate'), '/');
  t.equal(kept('/cluster/ui', 'navigate'), '/cluster/ui');
  t.equal(kept('/assets/page-1.js'), '/assets/page-1.js');
  for (const path of ['/', '/api/v1/sessions/current', '/api/v1/files/1', '/ws', '/cluster', '/metrics']) {
    t.equal(kept(path), null, path);
  }
  t.equal(kept('/api/docs', 'navigate'), null);
  t.equal(kept('/', 'navigate', 'POST'), null);
  t.equal(kept('http://node.example:7302/assets/page-1.js'), null, 'another node');
});

t.test('page copies: the page comes from the node when the storage fails', async (t) => {
  const browser = new Browser();
  browser.store.match = () => Promise.reject(new Error('Unexpected internal error'));
  t.match(await browser.load(), 'conclave-nodes');
  t.equal(await browser.load('/assets/page-1.js'), '/assets/page-1.js');
});
