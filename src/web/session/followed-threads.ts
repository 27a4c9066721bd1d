/**
 * Keeps the list of followed threads up to date: the latest ones, and the open one however old it is. A node reads each listed thread from
 * its disk, so an event loads only its own thread.
 */

import { limits } from '../../base/limits.ts';
import type { Client } from '../../client/client.ts';
import type { ClientEvent } from '../../client/types.ts';
import type { AppState, MessagePlace } from '../model/app-state.ts';
import { type FollowedThread, findFollowed } from '../model/threads.ts';
import { Reloader } from './reloader.ts';
import type { Store } from './store.ts';
import { isUnsupported } from './unsupported.ts';

const maxSingleLoads = 20;
export const maxListed = limits.historyDefaultMessages;

export class FollowedThreads {
  readonly #client: Pick<Client, 'ask'>;
  readonly #store: Store<AppState>;
  readonly #loads = new Reloader(() => this.#load());
  /** The roots that the next load is for; null: all. */
  #outdated: Map<string, MessagePlace> | null = new Map();

  constructor(client: Pick<Client, 'onEvent' | 'ask'>, store: Store<AppState>) {
    this.#client = client;
    this.#store = store;
    client.onEvent((event) => this.#received(event));
  }

  reloadAll(): Promise<void> {
    this.#outdated = null;
    return this.#loads.run();
  }

  reload({ conversation, sequence }: MessagePlace): Promise<void> {
    this.#outdated?.set(`${conversation} ${sequence}`, { conversation, sequence });
    return this.#loads.run();
  }

  /** Call when a thread is opened. */
  async includeOpen(): Promise<void> {
    const root = this.#unlistedOpenRoot;
    if (root !== null) await this.reload(root);
  }

  /** Null if the list tells whether the user follows the open thread. */
  get #unlistedOpenRoot(): MessagePlace | null {
    const { thread, followedThreads } = this.#store.state;
    if (thread === null || followedThreads.length < maxListed || this.#openAmong(followedThreads) !== null)
      return null;
    return { conversation: thread.conversation, sequence: thread.root };
  }

  #openAmong(threads: readonly FollowedThread[]): FollowedThread | null {
    const { thread } = this.#store.state;
    return thread === null ? null : findFollowed(threads, thread.conversation, thread.root);
  }

  async #load(): Promise<void> {
    const roots = this.#outdated;
    this.#outdated = new Map();
    if (roots !== null && roots.size <= maxSingleLoads && (await this.#loadSome([...roots.values()]))) return;
    const outcome = await this.#client.ask({ op: 'threads', limit: maxListed });
    if (outcome.kind !== 'receipt') {
      this.#outdated = null;
      if (isUnsupported(outcome)) this.#store.set({ areThreadsLoaded: true });
      return;
    }
    this.#store.set({ followedThreads: outcome.value.threads, areThreadsLoaded: true });
    const open = this.#unlistedOpenRoot;
    if (open !== null) await this.#loadSome([open]);
  }

  /** False if a request failed, as on a node that is too old to answer for one thread, or if an unknown thread may move up into the list. */
  async #loadSome(roots: readonly MessagePlace[]): Promise<boolean> {
    const outcomes = await Promise.all(roots.map((root) => this.#client.ask({ op: 'threads', ...root })));
    const known = this.#store.state.followedThreads;
    const replaced = roots.map(({ conversation, sequence }) => findFollowed(known, conversation, sequence));
    const threads = known.filter((thread) => !replaced.includes(thread));
    for (const outcome of outcomes) {
      if (outcome.kind !== 'receipt') return false;
      threads.push(...outcome.value.threads);
    }
    const last = known[maxListed - 1];
    const listed = threads.filter((thread) => last === undefined || newestFirst(thread, last) <= 0);
    if (last !== undefined && listed.length < maxListed) return false;
    const latest = listed.sort(newestFirst).slice(0, maxListed);
    const open = this.#openAmong(threads);
    this.#store.set({ followedThreads: open === null || latest.includes(open) ? latest : [...latest, open] });
    return true;
  }

  #received(event: ClientEvent): void {
    const { followedThreads, me } = this.#store.state;
    if (event.ev === 'changed' && event.what === 'thread') void this.reload(event);
    if (event.ev === 'amended' && findFollowed(followedThreads, event.conversation, event.sequence) !== null)
      void this.reload(event);
    if (event.ev === 'skipped') void this.reloadAll();
    if (event.ev !== 'group') return;
    const isOwnJoin = event.kind === 'joined' && event.user === me;
    const isOfAnother = 'user' in event && event.user !== me;
    // Who joins a group again follows its threads again.
    if (
      isOwnJoin ||
      (!isOfAnother && followedThreads.some(({ root }) => root.conversation === event.conversation))
    )
      void this.reloadAll();
  }
}

function newestFirst({ root: a }: FollowedThread, { root: b }: FollowedThread): number {
  return (b.replies?.lastMs ?? 0) - (a.replies?.lastMs ?? 0) || b.sequence - a.sequence;
}
