import { seededRandom } from '../../../src/base/prng.ts';
import { systemDigest } from '../../../src/client/http-caller.ts';
import type { Dialer, Socket } from '../../../src/client/ports.ts';
import { App } from '../../../src/web/session/app.ts';
import type { BrowserLogin, KeyValueStore, LoginResult } from '../../../src/web/session/ports.ts';
import { countingSecrets, FakeCluster } from '../../client/fake-cluster.ts';
import { VirtualClock } from '../../harness/virtual-clock.ts';

function memoryStore(): KeyValueStore & { readonly all: Map<string, string> } {
  const all = new Map<string, string>();
  return {
    all,
    get: (name) => all.get(name) ?? null,
    set: (name, value) => void (value === null ? all.delete(name) : all.set(name, value)),
    names: (prefix) => [...all.keys()].filter((name) => name.startsWith(prefix)),
  };
}

/** A browser with one tab, in which the page can be reloaded. */
export class Browser {
  readonly clock = new VirtualClock();
  readonly cluster = new FakeCluster(this.clock);
  readonly tab = memoryStore();
  readonly storage = memoryStore();
  readonly secrets = countingSecrets();
  readonly notices: string[] = [];
  /** Answers requests for the browser login, as the node that served the page does. */
  loginResult: () => LoginResult = () => ({ kind: 'logged-out' });
  providers: () => Awaited<ReturnType<BrowserLogin['providers']>> = () => [];
  isClaimed = false;
  readonly claims: string[] = [];
  /** Result of logging the browser out. */
  logoutResult: Awaited<ReturnType<BrowserLogin['logOut']>> = 'logged-out';
  readonly logouts: string[] = [];
  #sockets: Socket[] = [];
  /** Counts page loads; an unloaded page cannot open connections. */
  #page = 0;

  constructor() {
    this.cluster.accounts.set('ann', 'pw').set('bob', 'pw');
  }

  load(): App {
    const page = this.#page;
    const dialer: Dialer = {
      dial: (address, listener) => {
        if (page !== this.#page) return { send: () => undefined, close: () => undefined };
        const socket = this.cluster.dial(address, listener);
        this.#sockets.push(socket);
        return socket;
      },
    };
    return App.open(
      {
        nodes: this.cluster.addresses,
        clock: this.clock,
        random: seededRandom(3),
        dialer,
        secrets: this.secrets,
        digest: systemDigest,
        browserLogin: this.#browserLogin(),
        tab: this.tab,
        browser: this.storage,
        claim: async (session) => {
          this.claims.push(session);
          return !this.isClaimed;
        },
        push: { subscribe: async () => null, unsubscribe: async () => null },
        notifications: {
          show: ({ title, text }) => this.notices.push(`${title}: ${text}`),
          close: () => undefined,
        },
      },
      { schedule: (action) => action() },
    );
  }

  /** Closes the page without a logout. */
  unload(): void {
    for (const socket of this.#sockets) socket.close();
    this.#sockets = [];
    this.#page++;
  }

  async loggedIn(): Promise<App> {
    const app = this.load();
    await this.clock.advance(50);
    this.loginResult = () => ({ kind: 'unreachable' });
    void app.login('ann', 'pw');
    await this.clock.advance(500);
    return app;
  }

  /** From now on the browser is logged in as ann, and derives this session. */
  offerSession() {
    const session = { id: 'd'.repeat(32), secret: 'e'.repeat(64) };
    this.cluster.sessions.set(session.id, { user: 'ann', ended: false, highest: 0, answers: new Map() });
    this.loginResult = () => ({ kind: 'logged-in', user: 'ann', session });
    return session;
  }

  #browserLogin(): BrowserLogin {
    const answer = async (): Promise<LoginResult> => this.loginResult();
    return {
      register: answer,
      logIn: answer,
      resume: answer,
      logOut: async () => {
        this.logouts.push(this.logoutResult);
        return this.logoutResult;
      },
      providers: async () => this.providers(),
    };
  }
}

export function messageTexts(app: App): string[] {
  return [...app.store.state.conversations.values()].flatMap(({ window }) =>
    window.messages.map(({ text }) => text),
  );
}

export function outboxStates(app: App): string[] {
  return app.store.state.outbox.map(({ state }) => state.kind);
}
