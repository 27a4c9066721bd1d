/**
 * Cached copies of the pages and their assets, used while the node does not answer in time. Otherwise the page comes from the node, which
 * updates the copy.
 */
export interface CopyStore {
  match(request: string, options: typeof findByAddress): Promise<Response | undefined>;
  put(request: string, response: Response): Promise<void>;
  delete(request: string | Request, options: typeof findByAddress): Promise<boolean>;
  keys(): Promise<readonly Request[]>;
}

export interface PageCopiesOptions {
  readonly open: () => Promise<CopyStore>;
  readonly fetch: (
    request: Request | string,
    init?: { readonly headers: { accept: string } },
  ) => Promise<Response>;
  readonly pause: (ms: number) => Promise<void>;
}

/** Only pages and assets are cached, never the API or files. */
const pagePaths: readonly string[] = ['/', '/cluster/ui'];
const assetPrefix = '/assets/';
/** The node counts as down after this time. */
const responseTimeoutMs = 3_000;
/** Identifies Conclave's pages; another program may have taken over the address. */
const pageMarker = 'name="conclave-nodes"';
/** A copy serves every request for its path, despite the `Vary` header. */
const findByAddress = { ignoreVary: true } as const;

/** Cache key for the request; null if it must not be cached. */
export function copyFor(request: Pick<Request, 'method' | 'mode' | 'url'>, origin: string): string | null {
  const url = new URL(request.url);
  if (request.method !== 'GET' || url.origin !== origin) return null;
  if (request.mode === 'navigate') return pagePaths.includes(url.pathname) ? url.pathname : null;
  return url.pathname.startsWith(assetPrefix) ? url.pathname : null;
}

export class PageCopies {
  readonly #options: PageCopiesOptions;
  /** Serializes changes, so that a cleanup cannot remove assets of a page that is being stored. */
  #changes: Promise<void> = Promise.resolve();

  constructor(options: PageCopiesOptions) {
    this.#options = options;
  }

  async answer(path: string, request: Request): Promise<Response> {
    // The page must also load when the browser's storage is damaged or blocked.
    const copy = await this.#options
      .open()
      .then((store) => store.match(path, findByAddress))
      .catch(() => undefined);
    // Asset names contain a hash of their content.
    if (path.startsWith(assetPrefix)) return copy ?? this.#options.fetch(request);
    const asked = this.#options.fetch(request);
    if (copy === undefined) return this.#keepAnswer(path, await asked);
    const late = this.#options.pause(responseTimeoutMs).then(() => null);
    const answer = await Promise.race([asked.catch(() => null), late]);
    // A proxy answers 502 to 504 if the node is down.
    return answer === null || answer.status >= 500 ? copy : this.#keepAnswer(path, answer);
  }

  /** Fetches every page again, because its HTML lists the members. Keeps the copy of a page that fails. */
  async refresh(): Promise<void> {
    const pages = pagePaths.map(async (path) => {
      const answer = await this.#options.fetch(path, { headers: { accept: 'text/html' } });
      await this.#keep(path, answer);
    });
    await Promise.allSettled(pages);
  }

  /** Resolves when all pending changes are stored. */
  settled(): Promise<void> {
    return this.#changes;
  }

  #keepAnswer(path: string, answer: Response): Response {
    void this.#keep(path, answer.clone());
    return answer;
  }

  #keep(path: string, answer: Response): Promise<void> {
    // After a failure, such as a full disk, the previous copy stays.
    this.#changes = this.#changes.then(() => this.#replace(path, answer)).catch(() => undefined);
    return this.#changes;
  }

  async #replace(path: string, answer: Response): Promise<void> {
    if (!answer.ok || answer.redirected) return;
    const store = await this.#options.open();
    const html = await answer.clone().text();
    if (!html.includes(pageMarker)) {
      await store.delete(path, findByAddress);
      return;
    }
    // Store the assets first: without them, the page would stay blank.
    await Promise.all(assetsIn(html).map((asset) => this.#keepAsset(store, asset)));
    await store.put(path, answer);
    await removeUnused(store);
  }

  async #keepAsset(store: CopyStore, path: string): Promise<void> {
    if ((await store.match(path, findByAddress)) !== undefined) return;
    const answer = await this.#options.fetch(path);
    if (!answer.ok) throw new Error(`${path}: ${answer.status}`);
    await store.put(path, answer);
  }
}

/** Paths of the assets that the HTML references. */
function assetsIn(html: string): readonly string[] {
  return [...html.matchAll(/(?:href|src)="(\/assets\/[^"]+)"/g)].map(([, path = '']) => path);
}

/** Removes assets of earlier versions. */
async function removeUnused(store: CopyStore): Promise<void> {
  const pages = await Promise.all(pagePaths.map((path) => store.match(path, findByAddress)));
  const texts = await Promise.all(pages.map((page) => page?.text() ?? ''));
  const used = new Set([...pagePaths, ...texts.flatMap(assetsIn)]);
  for (const request of await store.keys()) {
    if (!used.has(new URL(request.url).pathname)) await store.delete(request, findByAddress);
  }
}
