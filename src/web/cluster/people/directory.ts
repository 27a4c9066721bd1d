/** The accounts of the cluster, loaded page by page from any node that answers, and the commands of administrators. */
import { type AdminClient, type NodeReply, stringIn } from '../admin-client.ts';
import { postToAny } from '../commands.ts';
import type { ClusterMonitor } from '../monitor.ts';
import { type PeopleCommand, requestFor } from './account-commands.ts';
import { type AccountInfo, readAccountPage } from './accounts.ts';

export interface DirectoryState {
  /** `login`: a login is required. `denied`: the user is not an administrator. `failed`: no node could answer. */
  readonly access: 'loading' | 'open' | 'login' | 'denied' | 'failed';
  /** By name. */
  readonly accounts: readonly AccountInfo[];
  /** Whether there are further accounts that are not loaded. */
  readonly hasMore: boolean;
}

export type PeopleOutcome =
  /** `code`: of an invitation or a reset; shown once. */
  | { readonly kind: 'done'; readonly code: string | null; readonly lifetimeMs: number | null }
  | { readonly kind: 'rejected'; readonly code: string | null; readonly text: string }
  | { readonly kind: 'unknown' };

interface LoadedPage {
  /** The last name of the page before. */
  readonly after: string;
  readonly accounts: readonly AccountInfo[];
}

export class PeopleDirectory {
  onChange: (state: DirectoryState) => void = () => undefined;
  readonly #client: AdminClient;
  readonly #monitor: Pick<ClusterMonitor, 'reachableNodes'>;
  #pages: readonly LoadedPage[] = [];
  #state: DirectoryState = { access: 'loading', accounts: [], hasMore: true };
  #loading: Promise<void> | null = null;

  constructor(client: AdminClient, monitor: Pick<ClusterMonitor, 'reachableNodes'>) {
    this.#client = client;
    this.#monitor = monitor;
  }

  get state(): DirectoryState {
    return this.#state;
  }

  /** Loads the next accounts. */
  loadMore(): Promise<void> {
    this.#loading ??= this.#loadNext().finally(() => {
      this.#loading = null;
    });
    return this.#loading;
  }

  /** Loads all accounts, which a search needs. */
  async loadAll(): Promise<void> {
    do await this.loadMore();
    while (this.#state.hasMore && this.#state.access === 'open');
  }

  /** Also loads the accounts around the changed one again. */
  async run(command: PeopleCommand): Promise<PeopleOutcome> {
    const { path, body } = requestFor(command);
    const reply = await postToAny(this.#monitor, this.#client, path, body);
    const outcome = outcomeOf(reply);
    if (reply?.status === 401) this.#set({ access: 'login' });
    if (command.kind !== 'invite' && outcome.kind !== 'rejected') await this.#reloadPageOf(command.user);
    return outcome;
  }

  async #loadNext(): Promise<void> {
    const after = this.#pages.at(-1)?.accounts.at(-1)?.name ?? '';
    if (!this.#state.hasMore) return;
    const page = await this.#fetch(after);
    if (page === null) return;
    this.#pages = [...this.#pages, { after, accounts: page.users }];
    this.#show(page.more);
  }

  async #reloadPageOf(user: string): Promise<void> {
    const at = this.#pages.findIndex(({ accounts }) => accounts.some(({ name }) => name === user));
    const known = this.#pages[at];
    if (known === undefined) return;
    const lastName = (accounts: readonly AccountInfo[]): string => accounts.at(-1)?.name ?? known.after;
    const accounts: AccountInfo[] = [];
    let hasMore: boolean;
    // With new accounts, the same range of names takes several requests.
    do {
      const page = await this.#fetch(lastName(accounts));
      if (page === null) return;
      accounts.push(...page.users);
      hasMore = page.more && page.users.length > 0;
    } while (hasMore && lastName(accounts).toLowerCase() < lastName(known.accounts).toLowerCase());
    this.#pages = this.#pages.with(at, { after: known.after, accounts });
    this.#show(this.#pages.length === at + 1 ? hasMore : this.#state.hasMore);
  }

  #show(hasMore: boolean): void {
    // A page that is loaded again can reach into the next one.
    const byName = new Map(this.#pages.flatMap(({ accounts }) => accounts.map((each) => [each.name, each])));
    this.#set({ access: 'open', accounts: [...byName.values()], hasMore });
  }

  async #fetch(after: string): Promise<ReturnType<typeof readAccountPage>> {
    let reply: NodeReply | null = null;
    for (const address of this.#monitor.reachableNodes()) {
      reply = await this.#client.get(address, `/api/v1/admin/users?after=${encodeURIComponent(after)}`);
      if (reply !== null && reply.status !== 503) break;
    }
    const page = reply?.status === 200 ? readAccountPage(reply.value) : null;
    if (page === null) {
      const access = reply?.status === 401 ? 'login' : reply?.status === 403 ? 'denied' : 'failed';
      this.#set({ access });
    }
    return page;
  }

  #set(change: Partial<DirectoryState>): void {
    this.#state = { ...this.#state, ...change };
    this.onChange(this.#state);
  }
}

function outcomeOf(reply: NodeReply | null): PeopleOutcome {
  if (reply === null) return { kind: 'unknown' };
  const code = stringIn(reply, 'code');
  if (reply.status >= 300) {
    return { kind: 'rejected', code, text: stringIn(reply, 'detail') ?? `HTTP ${reply.status}` };
  }
  const lifetimeMs = numberIn(reply.value, 'lifetimeMs');
  return { kind: 'done', code, lifetimeMs };
}

function numberIn(value: unknown, key: string): number | null {
  const found: unknown = typeof value === 'object' && value !== null ? Reflect.get(value, key) : null;
  return typeof found === 'number' ? found : null;
}
