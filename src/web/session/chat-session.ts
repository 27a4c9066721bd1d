/** One session with the cluster: the client, and what sends and receives with it. */

import { limits } from '../../base/limits.ts';
import type { Client } from '../../client/client.ts';
import type { Status } from '../../client/status.ts';
import type { Session } from '../../client/types.ts';
import { skipOption } from '../../protocol/native.ts';
import type { AppState } from '../model/app-state.ts';
import type { Renames } from '../model/conversations.ts';
import { FailoverMonitor } from '../model/failover.ts';
import { AccessTokens } from './access-tokens.ts';
import { DetailsLoader } from './details-loader.ts';
import { DirectoryLoader } from './directory-loader.ts';
import { Groups } from './groups.ts';
import { ListRefresher } from './list-refresher.ts';
import { LoadScheduler } from './load-scheduler.ts';
import { MentionFinder } from './mention-finder.ts';
import { Notifier } from './notifier.ts';
import { Organizer } from './organizer.ts';
import { OwnershipTracker } from './ownership-tracker.ts';
import { PageClient } from './page-client.ts';
import type { SessionPorts } from './ports.ts';
import { Presence } from './presence.ts';
import { type NewMessage, Reader } from './reader.ts';
import { ReloadEvents } from './reload-events.ts';
import { Router } from './router.ts';
import { Sender } from './sender.ts';
import { SkippedMessages } from './skipped-messages.ts';
import type { Store } from './store.ts';
import { ThreadReader } from './thread-reader.ts';

/** How long the result of a failover is shown. */
const resultMs = 8_000;
/** Poll interval for unanswered requests after a failover. */
const pollMs = 20;

export interface ChatSessionHooks {
  /** The session is logged in; called on every connection. */
  readonly onLoggedIn: (user: string) => void;
  /** The session is not logged in, or no longer. */
  readonly onSessionLost: () => void;
  readonly onRenamed: (renames: Renames) => void;
}

export class ChatSession {
  readonly client: Client;
  readonly reader: Reader;
  readonly sender: Sender;
  readonly people: DirectoryLoader;
  readonly presence: Presence;
  readonly groups: Groups;
  readonly tokens: AccessTokens;
  readonly threads: ThreadReader;
  readonly organizer: Organizer;
  readonly router: Router;
  readonly notifier: Notifier;
  readonly details: DetailsLoader;
  readonly #ownership: OwnershipTracker;
  readonly #ports: SessionPorts;
  readonly #store: Store<AppState>;
  readonly #hooks: ChatSessionHooks;
  readonly #failover: FailoverMonitor;
  readonly #refresher: ListRefresher;
  readonly #loads: LoadScheduler;
  readonly #reloadEvents: ReloadEvents;
  readonly #mentions: MentionFinder;
  readonly #skipped: SkippedMessages;
  #isClosed = false;

  /** `session` null: starts a new one, which is not logged in. */
  constructor(ports: SessionPorts, store: Store<AppState>, session: Session | null, hooks: ChatSessionHooks) {
    this.#ports = ports;
    this.#store = store;
    this.#hooks = hooks;
    const { clock, random } = ports;
    this.#failover = new FailoverMonitor(
      () => clock.monotonicMs(),
      () => this.client.pending,
      (failover) => store.set({ failover }),
    );
    const client = new PageClient(
      {
        ...ports,
        ...(session === null ? {} : { session: { id: session.id, secret: session.secret } }),
        name: `conclave web${skipOption}`,
        keepsOrder: true,
        onStatus: (status) => this.#statusChanged(status),
      },
      () => this.#loads.readFailed(),
    );
    this.client = client;
    this.sender = new Sender({ client, store, ports, onUnknown: () => this.#failover.addUnknownOutcome() });
    const reader = new Reader({
      client,
      store,
      onRenamed: (renames) => {
        this.sender.followRenames(renames);
        hooks.onRenamed(renames);
      },
      onExpired: () => void Promise.all([this.threads.list(), this.details.reload()]),
      onNewMessage: (arrived) => void this.#receive(arrived),
      onUnknownGroup: (address) => void this.router.offerToJoin(address),
    });
    this.reader = reader;
    const events = new ReloadEvents(client, store, ports);
    this.#reloadEvents = events;
    this.#refresher = new ListRefresher({ client, events, store, reader, clock, random });
    const mayWait = (): boolean => store.state.isListLoaded;
    this.#loads = new LoadScheduler({ client, clock, random, mayWait, load: () => this.#load() });
    this.threads = new ThreadReader(client, store);
    this.organizer = new Organizer(client, store, reader);
    this.people = new DirectoryLoader(client, store);
    this.notifier = new Notifier({ client, store, people: this.people, reader, ports });
    this.details = new DetailsLoader(client, events, store);
    this.presence = new Presence(client, store, clock);
    this.groups = new Groups({ client, events, store, reader, details: this.details });
    const { threads, organizer, groups } = this;
    this.router = new Router({ store, reader, threads, organizer, groups });
    this.#mentions = new MentionFinder(client, store);
    this.#skipped = new SkippedMessages({ store, reader, mentions: this.#mentions, router: this.router });
    client.onEvent((event) => {
      if (event.ev === 'missed') this.#loads.missedEvents();
      if (event.ev === 'amended' && !('reactions' in event)) this.#mentions.recheckLoaded(event.conversation);
      if (event.ev === 'skipped') void this.#skipped.reload(event.conversation);
    });
    this.tokens = new AccessTokens({ client, secrets: ports.secrets, digest: ports.digest });
    this.#ownership = new OwnershipTracker({ client, store, storage: ports.browser });
  }

  /** Call on every connection: loads what only transient events report. */
  start(user: string): void {
    if (this.#store.state.isListLoaded) void this.reader.marks.awaitBacklog();
    this.#refresher.start();
    this.sender.release(user);
    this.#loads.connected();
  }

  async #load(): Promise<void> {
    const { user } = this.client;
    if (user === null) return;
    await Promise.all([
      this.#loadPeople(),
      this.reader.list(),
      this.groups.list(),
      this.threads.list(),
      this.threads.retry(),
      this.details.reload(),
    ]);
    await Promise.all([this.#ownership.start(user), this.organizer.countUnreadInLobby()]);
    await this.#mentions.search();
  }

  async #loadPeople(): Promise<void> {
    if (await this.people.reload()) await this.presence.watch();
  }

  async #receive(arrived: NewMessage): Promise<void> {
    const { message, isNews } = arrived;
    this.people.learn([message.from]);
    const reply = message.thread === undefined ? null : await this.threads.receive(arrived, message.thread);
    if (isNews) await this.notifier.announce({ ...arrived, ...reply });
  }

  /** Reports nothing afterwards. */
  close(): void {
    this.#isClosed = true;
    this.sender.stop();
    this.#refresher.stop();
    this.#loads.stop();
    this.#reloadEvents.stop();
    this.#skipped.stop();
    this.presence.stop();
    this.details.stop();
    this.notifier.stop();
    void this.client.close();
  }

  #statusChanged(status: Status): void {
    if (this.#isClosed) return;
    this.#failover.update(status);
    if (this.#failover.status?.kind === 'electing') {
      this.#ports.clock.after(limits.operationMs, () => this.#failover.checkElection());
    }
    switch (status.kind) {
      case 'connected':
        this.#store.set({ node: status.node, leader: status.leader });
        // `resumed` follows in the same turn if the session is logged in.
        queueMicrotask(() => this.#welcomed());
        void this.#awaitAnswers();
        return;
      case 'resumed':
        this.#hooks.onLoggedIn(status.user);
        return;
      case 'leader':
        this.#loads.setLeader(status.leader);
        this.#store.set({ leader: status.leader });
        void this.#awaitAnswers();
        return;
      case 'electing':
        this.#loads.setLeader(null);
        this.#store.set({ leader: null });
        return;
      case 'down':
        this.#store.set({ node: null });
        return;
      case 'session-lost':
        this.#hooks.onSessionLost();
        return;
      case 'connecting':
      case 'unreachable':
      case 'closed':
        return;
    }
  }

  #welcomed(): void {
    const isStarting = this.#store.state.phase === 'starting';
    if (!this.#isClosed && isStarting && this.client.user === null) this.#hooks.onSessionLost();
  }

  /** After a failover: waits until every pending request is answered, then reports what was lost. */
  async #awaitAnswers(): Promise<void> {
    if (this.#failover.status?.kind !== 'recovered') return;
    await this.client.caughtUp();
    while (this.client.pending > 0 && this.#store.state.node !== null && !this.#isClosed) {
      await new Promise<void>((resolve) => void this.#ports.clock.after(pollMs, resolve));
    }
    if (this.#failover.status?.kind !== 'recovered' || this.#isClosed) return;
    this.#failover.settled();
    const result = this.#failover.status;
    this.#ports.clock.after(resultMs, () => {
      if (this.#failover.status === result) this.#failover.clear();
    });
  }
}
