/**
 * Login state of the page, and every action of the user. Independent of the DOM: writes its state to the store, which the views render.
 */

import { errorTable } from '../../base/errors.ts';
import type { Client } from '../../client/client.ts';
import type { Outcome, RegistrationExtras, Session } from '../../client/types.ts';
import type { Reply } from '../../protocol/requests.ts';
import type { Dialog } from '../model/app-state.ts';
import { type AppState, type ComposerMode, initialState } from '../model/app-state.ts';
import type { Destination } from '../model/outbox.ts';
import { ChatSession } from './chat-session.ts';
import { ownershipKey } from './ownership-tracker.ts';
import type { BrowserLogin, KeyValueStore, LoginResult, SessionPorts, SignInProvider } from './ports.ts';
import type { Unsent } from './sender.ts';
import { readSettings, SettingsStore } from './settings-store.ts';
import { type Schedule, Store } from './store.ts';

const sessionKey = 'session';
/** Set while the browser's login still has to end, because its node was unreachable at logout. */
const logoutKey = 'logout-due';
const errorMs = 8_000;
/** Longer than a failover. */
const lateChangeMs = 2_000;
/** Attempts to find out who is logged in when the page opens. */
const maxResumeAttempts = 3;
const resumeRetryMs = 1_000;
/** Further attempts, while the login form is shown, come after one to two times this long. */
const lateResumeMs = 5_000;
/** A session that ends sooner is not renewed, to avoid a loop. */
const shortSessionMs = 60_000;

interface StoredSession extends Session {
  readonly user: string;
}

export interface AppOptions {
  /** See `Store`. */
  readonly schedule?: Schedule;
  /** Shows the login page even if the user is logged in. */
  readonly startsAtLogin?: boolean;
}

export class App {
  readonly store: Store<AppState>;
  readonly settings: SettingsStore;
  readonly #ports: SessionPorts;
  #chat: ChatSession | null = null;
  /** From the loss of a session until the next login. */
  #unsent: Unsent | null = null;
  #awaitedChanges = 0;
  #loginAttempts = 0;
  #isLoggingOut = false;
  #sessionStartedMs = Number.NEGATIVE_INFINITY;

  private constructor(ports: SessionPorts, schedule: Schedule | undefined) {
    this.#ports = ports;
    this.store = new Store(initialState(readSettings(ports.browser)), schedule);
    this.settings = new SettingsStore(this.store, ports.browser);
  }

  /** Resumes the session that this tab had before a reload, or starts one for the user logged in to this browser. */
  static open(ports: SessionPorts, { schedule, startsAtLogin = false }: AppOptions = {}): App {
    const app = new App(ports, schedule);
    if (startsAtLogin) app.store.set({ phase: 'login' });
    else void app.#start();
    return app;
  }

  async #start(): Promise<void> {
    const logout = this.#finishLogout();
    const stored = readSession(this.#ports.tab);
    // A duplicated tab must not share the session of the original.
    if (stored !== null && (await this.#ports.claim(stored.id))) {
      this.#startChat(stored, stored.user);
      return;
    }
    this.#removeSession();
    const isLogoutPending = (await logout) === 'unreachable';
    const result = isLogoutPending ? null : await this.#resume();
    if (result?.kind === 'logged-in') this.#startChat(result.session, result.user);
    else this.store.set({ phase: 'login' });
    if (isTemporary(result)) await this.#resumeLater();
  }

  // ——— login and logout

  async login(user: string, password: string): Promise<Reply> {
    this.#loginAttempts += 1;
    await this.#finishLogout();
    const result = await this.#ports.browserLogin.logIn(user, password);
    // The node is down, or the browser blocks cookies.
    if (result.kind === 'unreachable' || result.kind === 'logged-out') {
      return this.#loginWithoutCookie(user, password);
    }
    return this.#acceptLogin(result);
  }

  async register(user: string, password: string, extras: RegistrationExtras): Promise<Reply> {
    this.#loginAttempts += 1;
    const result = await this.#ports.browserLogin.register(user, password, extras);
    if (result.kind === 'logged-out') return this.#loginWithoutCookie(user, password);
    if (result.kind !== 'unreachable') return this.#acceptLogin(result);
    const chat = this.#createChat(null);
    const outcome = await chat.client.register(user, password, extras);
    chat.close();
    return outcome.kind === 'receipt' ? this.#loginWithoutCookie(user, password) : outcome;
  }

  /** Sets a new password with a code from an administrator, and logs in with it. */
  async resetPassword(code: string, password: string): Promise<Reply> {
    const chat = this.#createChat(null);
    const reply = await chat.client.request({ op: 'reset-password', code, password });
    chat.close();
    if (reply.kind !== 'receipt' || reply.value.op !== 'reset-password') return reply;
    return this.login(reply.value.user, password);
  }

  /** Other ways to log in. Asks until the node answers, since some people have no password. */
  async signInProviders(isWanted: () => boolean): Promise<readonly SignInProvider[]> {
    for (let attempt = 1; isWanted(); attempt++) {
      const providers = await this.#ports.browserLogin.providers();
      if (providers !== null) return providers;
      await (attempt < maxResumeAttempts ? this.#pause(resumeRetryMs) : this.#pauseLong());
    }
    return [];
  }

  async logout(): Promise<void> {
    const chat = this.chat;
    // Ending the browser's login ends this session too; do not report it as lost.
    this.#isLoggingOut = true;
    await chat.notifier.endPush();
    await this.#endLogin();
    // This tab may have logged in without the cookie.
    if (chat.client.user !== null) await chat.client.logout();
    chat.sender.clearStorage();
    chat.close();
    this.#showLogin(null);
    this.#isLoggingOut = false;
  }

  async deleteAccount(): Promise<Outcome<'delete'>> {
    const chat = this.chat;
    const outcome = await chat.client.deleteAccount(this.store.state.me);
    if (outcome.kind === 'receipt') {
      chat.sender.clearStorage();
      chat.close();
      this.#showLogin(null);
    }
    return outcome;
  }

  // ——— conversations

  showDialog(dialog: Dialog): void {
    this.store.set({ dialog });
  }

  setComposerMode(composerMode: ComposerMode): void {
    this.store.set({ composerMode });
  }

  // ——— messages

  /** `followsFiles`: after the files that were sent to this address. False: the outbox is full. */
  sendText(destination: Destination, text: string, followsFiles = false): boolean {
    const { composerMode } = this.store.state;
    const isQuoting = composerMode.kind === 'reply' && destination.thread === undefined;
    const isAccepted = this.chat.sender.sendText(
      destination,
      text,
      isQuoting ? composerMode.sequence : null,
      followsFiles,
    );
    if (isAccepted && isQuoting) this.setComposerMode({ kind: 'new' });
    return isAccepted;
  }

  /** Whether the page can be closed without losing anything. */
  get isIdle(): boolean {
    return this.#awaitedChanges === 0 && (this.#chat?.sender.isEmpty ?? true);
  }

  /** For a change that no view shows as pending, such as an edit. Unlike a message, it does not survive a reload. */
  awaitChange<T>(change: Promise<T>, lateNotice: string): Promise<T> {
    this.#awaitedChanges += 1;
    const timer = this.#ports.clock.after(lateChangeMs, () => this.showError(lateNotice));
    return change.finally(() => {
      this.#awaitedChanges -= 1;
      timer.cancel();
      if (this.#awaitedChanges === 0 && this.store.state.error === lateNotice)
        this.store.set({ error: null });
    });
  }

  /** Shows the error for a few seconds. */
  showError(error: string): void {
    this.store.set({ error });
    this.#ports.clock.after(errorMs, () => {
      if (this.store.state.error === error) this.store.set({ error: null });
    });
  }

  // ——— parts of the active session

  /** For views, which may render or handle a reply once more after the session has ended. */
  lookUp(user: string): void {
    void this.#chat?.people.lookUp(user);
  }

  get client(): Client {
    return this.chat.client;
  }

  get chat(): ChatSession {
    if (this.#chat === null) throw new Error('not logged in');
    return this.#chat;
  }

  #createChat(session: Session | null): ChatSession {
    const chat: ChatSession = new ChatSession(this.#ports, this.store, session, {
      onLoggedIn: (user) => this.#loggedIn(chat, user),
      onSessionLost: () => void this.#sessionLost(chat),
      onRenamed: (renames) => this.settings.moveDrafts(renames),
    });
    chat.sender.inherit(this.#unsent);
    return chat;
  }

  /** The session is expected to be logged in; the cluster confirms it in its welcome. */
  #startChat(session: Session, user: string): void {
    this.#sessionStartedMs = this.#ports.clock.monotonicMs();
    this.#chat?.close();
    const { phase } = this.store.state;
    this.store.set({ me: user, phase: phase === 'login' ? 'starting' : phase });
    this.#chat = this.#createChat(session);
    this.#chat.sender.restore(user);
  }

  #acceptLogin(result: Extract<LoginResult, { readonly kind: 'logged-in' | 'refused' }>): Reply {
    if (result.kind === 'refused') {
      return { kind: 'rejection', code: result.code, text: result.text };
    }
    // The login that had to end is replaced, or its user is back.
    this.#ports.browser.set(logoutKey, null);
    this.#startChat(result.session, result.user);
    return { kind: 'receipt', value: { op: 'login', user: result.user } };
  }

  /** Ends the browser's login, or schedules that for the next time the page reaches its node. */
  async #endLogin(): ReturnType<BrowserLogin['logOut']> {
    const outcome = await this.#ports.browserLogin.logOut();
    this.#ports.browser.set(logoutKey, outcome === 'unreachable' ? 'yes' : null);
    return outcome;
  }

  /** Null if no logout is pending. */
  #finishLogout(): ReturnType<BrowserLogin['logOut']> | null {
    return this.#ports.browser.get(logoutKey) === null ? null : this.#endLogin();
  }

  /** Logs in this tab only, on any node: the page's own node, which would set the cookie, is unreachable. */
  async #loginWithoutCookie(user: string, password: string): Promise<Reply> {
    const chat = this.#createChat(null);
    this.#chat = chat;
    const outcome = await chat.client.login(user, password);
    if (outcome.kind === 'receipt') this.#loggedIn(chat, outcome.value.user);
    else {
      chat.close();
      this.#chat = null;
    }
    return outcome;
  }

  #loggedIn(chat: ChatSession, user: string): void {
    if (chat !== this.#chat) return;
    this.#unsent = null;
    const { session } = chat.client;
    const isNew = this.store.state.phase !== 'chat';
    if (readSession(this.#ports.tab)?.id !== session.id) void this.#ports.claim(session.id);
    this.#storeSession({ ...session, user });
    this.store.set({ phase: 'chat', me: user, loginReason: null });
    chat.start(user);
    if (isNew) void chat.notifier.updatePush();
  }

  /** The session of this tab ended. Starts another one if the browser is still logged in. */
  async #sessionLost(chat: ChatSession): Promise<void> {
    if (chat !== this.#chat || this.#isLoggingOut) return;
    chat.sender.sessionLost();
    chat.close();
    this.#removeSession();
    const { me } = this.store.state;
    const isShort = this.#ports.clock.monotonicMs() - this.#sessionStartedMs < shortSessionMs;
    const result = isShort && this.store.state.phase === 'chat' ? null : await this.#resume();
    this.#unsent = chat.sender.unsent;
    if (result?.kind === 'logged-in' && result.user === me) this.#startChat(result.session, me);
    else this.#showLogin('session-lost');
    if (isTemporary(result)) await this.#resumeLater();
  }

  async #resume(): Promise<LoginResult> {
    for (let attempt = 1; ; attempt++) {
      const result = await this.#ports.browserLogin.resume();
      if (!isTemporary(result) || attempt === maxResumeAttempts) return result;
      await this.#pause(resumeRetryMs);
    }
  }

  /** During an outage, the browser's login cannot be checked. Leaves the form when it can, unless the user has submitted it. */
  async #resumeLater(): Promise<void> {
    const attempts = this.#loginAttempts;
    const isWanted = (): boolean =>
      attempts === this.#loginAttempts && this.#ports.browser.get(logoutKey) === null;
    let result: LoginResult | null;
    do {
      await this.#pauseLong();
      result = isWanted() ? await this.#ports.browserLogin.resume() : null;
    } while (isTemporary(result));
    if (result?.kind === 'logged-in' && isWanted()) this.#startChat(result.session, result.user);
  }

  #pause(ms: number): Promise<void> {
    return new Promise((resolve) => void this.#ports.clock.after(ms, resolve));
  }

  #pauseLong(): Promise<void> {
    return this.#pause(lateResumeMs + this.#ports.random.below(lateResumeMs));
  }

  #showLogin(reason: AppState['loginReason']): void {
    this.#chat = null;
    this.#removeSession();
    // The next user of this browser must not get the messages of this one.
    void this.#ports.push.unsubscribe();
    const { settings, me } = this.store.state;
    // Logging out removes the user's data from the browser.
    if (reason === null) {
      this.settings.removeDrafts();
      this.#ports.browser.set(ownershipKey(me), null);
    }
    this.store.set({ ...initialState(settings), phase: 'login', loginReason: reason });
    // The views of the chat must not render again without a session.
    this.store.flush();
  }

  #storeSession(session: StoredSession): void {
    this.#ports.tab.set(sessionKey, JSON.stringify(session));
  }

  #removeSession(): void {
    this.#ports.tab.set(sessionKey, null);
  }
}

function isTemporary(result: LoginResult | null): boolean {
  return result?.kind === 'refused' ? errorTable[result.code].retry : result?.kind === 'unreachable';
}

function readSession(tab: KeyValueStore): StoredSession | null {
  try {
    const stored = JSON.parse(tab.get(sessionKey) ?? '{}') as Partial<StoredSession>;
    const { id, secret, user } = stored;
    return id !== undefined && secret !== undefined && user !== undefined ? { id, secret, user } : null;
  } catch {
    return null;
  }
}
