/** A browser's tab that runs the chat page's own code without its views. It can be reloaded, and lose its session or its network. */
import { Client } from '../../src/client/client.ts';
import type { Dialer, SocketListener } from '../../src/client/ports.ts';
import type { ClientOptions } from '../../src/client/types.ts';
import { deletedAccountName } from '../../src/protocol/requests.ts';
import { selectOpen } from '../../src/web/model/app-state.ts';
import { isStored } from '../../src/web/model/conversations.ts';
import type { Route } from '../../src/web/model/route.ts';
import { App } from '../../src/web/session/app.ts';
import type { LoginResult, SessionPorts } from '../../src/web/session/ports.ts';
import { headlessPorts } from '../harness/headless-page.ts';
import { digest } from './client-options.ts';

const PASSWORD = 'secret';
/** The longest time without a session, in which a page misses events. */
const RENEWAL_MS = 4_000;
const OFFLINE_MS = 12_000;

type TabOptions = Pick<ClientOptions, 'clock' | 'random' | 'dialer' | 'secrets'> &
  Pick<SessionPorts, 'nodes'>;

export class PageTab {
  app: App;
  readonly #ports: SessionPorts;
  /** The connection that was welcomed last. */
  #connection: SocketListener | null = null;
  /** A page does not renew a session that it has only just resumed. */
  #mayLoseSession = true;
  #isRenewing = false;
  #offlineUntilMs = 0;

  constructor(user: string, options: TabOptions) {
    const browser = headlessPorts({ kind: 'unreachable' });
    this.#ports = {
      ...options,
      ...browser,
      digest,
      dialer: this.#observing(options.dialer),
      browserLogin: { ...browser.browserLogin, resume: () => this.#newSession(user, options) },
    };
    this.app = App.open(this.#ports, { startsAtLogin: true });
    actAsViews(this.app, null);
    void this.#enter(user);
  }

  async #enter(user: string): Promise<void> {
    const { app } = this;
    const reply = await app.register(user, PASSWORD, {});
    if (reply.kind === 'rejection' && reply.code === 'NAME_TAKEN') await app.login(user, PASSWORD);
  }

  reload(): void {
    if (this.#isRenewing) return;
    const { chat, store } = this.app;
    const [address, thread] = [selectOpen(store.state)?.name, store.state.thread?.root];
    chat.close();
    store.set({ phase: 'starting' });
    this.#mayLoseSession = false;
    this.app = App.open(this.#ports);
    actAsViews(this.app, address === undefined ? null : { kind: 'conversation', address, thread });
  }

  /** The cluster keeps the session, so no message may be in flight. */
  loseSession(): void {
    if (!this.#mayLoseSession || !this.app.isIdle) return;
    this.#connection?.received(JSON.stringify({ ev: 'closing', code: 'SESSION_ENDED', text: '' }));
  }

  /** A connection that receives anything meanwhile stays silent for good. */
  goOffline(): void {
    const { clock, random } = this.#ports;
    this.#offlineUntilMs = clock.monotonicMs() + random.below(OFFLINE_MS);
  }

  #observing(dialer: Dialer): Dialer {
    return {
      ...dialer,
      dial: (address, listener, reachMs) => {
        let isBroken = false;
        const received = (text: string): void => {
          isBroken ||= this.#ports.clock.monotonicMs() < this.#offlineUntilMs;
          if (isBroken) return;
          if (text.includes('"ev":"welcome"')) this.#connection = listener;
          listener.received(text);
        };
        return dialer.dial(address, { ...listener, received }, reachMs);
      },
    };
  }

  /** Stands in for the browser's cookie. */
  async #newSession(user: string, options: TabOptions): Promise<LoginResult> {
    this.#mayLoseSession = false;
    this.#isRenewing = true;
    await new Promise<void>((resolve) => options.clock.after(options.random.below(RENEWAL_MS), resolve));
    const client = new Client(options);
    while ((await client.login(user, PASSWORD)).kind !== 'receipt');
    void client.close();
    this.#isRenewing = false;
    return { kind: 'logged-in', user, session: client.session };
  }
}

/** Of the direct conversations, without deleted accounts. */
export function partnersOf({ store }: App): readonly string[] {
  return [...store.state.conversations.values()]
    .filter((each) => each.kind === 'direct' && isStored(each) && each.name !== deletedAccountName)
    .map(({ name }) => name);
}

/** Follows the URL after the login, stays at the end of the open conversation, and looks up the people in the list. */
function actAsViews(app: App, url: Route | null): void {
  const routes = url === null ? [] : [url];
  app.store.subscribe(() => {
    if (app.store.state.phase !== 'chat') return;
    for (const route of routes.splice(0)) void app.chat.router.show(route);
    void app.chat.reader.messages.loadNewer();
    if (app.store.state.isLargeTeam) for (const name of partnersOf(app)) app.lookUp(name);
  });
}
