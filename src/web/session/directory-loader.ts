/**
 * Loads the directory of people: a small team whole, and of a large one those whom the page shows or searches for. Whole directories would
 * cost the nodes the square of the team's size.
 */

import { limits } from '../../base/limits.ts';
import type { Client } from '../../client/client.ts';
import type { ClientEvent, Outcome, RequestOf } from '../../client/types.ts';
import { deletedAccountName, type PersonEntry } from '../../protocol/requests.ts';
import type { AppState } from '../model/app-state.ts';
import { withoutPeople, withPeople } from '../model/directory.ts';
import { Reloader } from './reloader.ts';
import type { Store } from './store.ts';
import { isUnsupported } from './unsupported.ts';

export const smallTeamPeople = 1_000;
/** More than a list of suggestions shows. */
const maxFound = 50;
/** The lookup of a person who is up to date. */
const loaded = Promise.resolve();

type DirectoryClient = Pick<Client, 'onEvent' | 'ask'>;

export class DirectoryLoader {
  readonly #client: DirectoryClient;
  readonly #store: Store<AppState>;
  /** Lookups since the last `reload`, by name in lower case. Includes names that nobody has. Events keep their results current. */
  readonly #lookups = new Map<string, Promise<void>>();
  readonly #queued: string[] = [];
  readonly #batches = new Reloader(() => this.#loadQueued());
  readonly #searches = new Reloader(async () => {
    this.#hasSearchFailed = !(await this.#search(this.#typed));
  });
  /** For each running request, the people whom events have changed since it began. */
  readonly #changedDuring = new Set<Set<string>>();
  #typed = '';
  #hasSearchFailed = false;
  #listing = Promise.resolve(true);

  constructor(client: DirectoryClient, store: Store<AppState>) {
    this.#client = client;
    this.#store = store;
    client.onEvent((event) => this.#received(event));
  }

  /** Call on every connection, since events may have been missed. Sets `isLargeTeam`; false if the request failed. */
  reload(): Promise<boolean> {
    const { isLargeTeam, people } = this.#store.state;
    this.#lookups.clear();
    // With a new map the views render again, and look up whom they show.
    if (isLargeTeam) this.#store.set({ people: new Map(people) });
    this.#listing = isLargeTeam ? Promise.resolve(true) : this.#list();
    return this.#listing;
  }

  /** Resolves when the directory has the person, or could not get them. Views call it while they render: calls of one turn share a request. */
  lookUp(user: string): Promise<void> {
    const name = user.toLowerCase();
    let lookup = this.#lookups.get(name);
    if (lookup === undefined) {
      this.#queued.push(name);
      lookup = this.#batches.run();
      this.#lookups.set(name, lookup);
    }
    return lookup;
  }

  /**
   * Adds people with a word in a name that begins so. Of the texts typed during a search, only the last is searched next.
   * False if the search failed.
   */
  async find(text: string): Promise<boolean> {
    const { isLargeTeam, details, online } = this.#store.state;
    if (text.startsWith('#') || (text === '' && !isLargeTeam)) return true;
    this.#typed = text.replace(/^@/, '').slice(0, limits.searchPatternChars);
    // Suggestions rank these first, and they need not be among the node's first matches.
    const members = details.members.slice(0, limits.peoplePerLookup).map(({ name }) => name);
    const likely = isLargeTeam
      ? [this.#typed, ...members, ...[...online].slice(0, limits.peoplePerLookup)]
      : [];
    await Promise.all([this.#searches.run(), ...likely.map((name) => this.lookUp(name))]);
    return !this.#hasSearchFailed;
  }

  /** Adds people of a small team who registered after it was loaded. */
  learn(names: readonly string[]): void {
    if (!this.#store.state.isLargeTeam) this.#addExisting(names);
  }

  #addExisting(names: readonly string[]): void {
    const { people } = this.#store.state;
    const unknown = names.filter((name) => name !== deletedAccountName && !people.has(name.toLowerCase()));
    this.#add(unknown.map((name) => ({ name })));
    for (const name of unknown) {
      // Nobody had the name at an earlier lookup.
      this.#lookups.delete(name.toLowerCase());
      void this.lookUp(name);
    }
  }

  async #list(): Promise<boolean> {
    const known = [...this.#store.state.people.keys()];
    let outcome = await this.#load({ maxAccounts: smallTeamPeople }, known);
    if (isUnsupported(outcome)) outcome = await this.#load({ limit: smallTeamPeople + 1 });
    // A node without the `people` request cannot tell the size: assume a small team.
    if (outcome.kind !== 'receipt') return isUnsupported(outcome);
    const { people } = outcome.value;
    this.#store.set({ isLargeTeam: people.length === 0 || people.length > smallTeamPeople });
    return true;
  }

  async #loadQueued(): Promise<void> {
    await this.#listing;
    const names = this.#queued
      .splice(0)
      .filter((name) => this.#lookups.get(name) !== loaded && mayBeName(name));
    while (names.length > 0) {
      const batch = names.splice(0, limits.peoplePerLookup);
      // The node sends every change after its answer as an event, so a stale one is enough.
      const outcome = await this.#load({ users: batch.join(' '), stale: true }, batch);
      if (isUnsupported(outcome)) await Promise.all(batch.map((user) => this.#load({ user })));
      else if (outcome.kind !== 'receipt') for (const name of batch) this.#lookups.delete(name);
    }
  }

  async #search(match: string): Promise<boolean> {
    const found = await this.#load({ match, limit: maxFound });
    if (!isUnsupported(found)) return found.kind === 'receipt';
    // A node of an earlier version searches user names only.
    const pattern = match.replace(/[*?]/g, '');
    if (pattern === '') return true;
    const outcome = await this.#client.ask({ op: 'search', pattern });
    if (outcome.kind !== 'receipt') return false;
    this.#addExisting(outcome.value.users.slice(0, maxFound).map(({ name }) => name));
    return true;
  }

  /** Of the `expected` names, those that the answer lacks were deleted while the page missed events. */
  async #load(
    filter: Omit<RequestOf<'people'>, 'op'>,
    expected: readonly string[] = [],
  ): Promise<Outcome<'people'>> {
    const changed = new Set<string>();
    this.#changedDuring.add(changed);
    const outcome = await this.#client.ask({ op: 'people', ...filter });
    this.#changedDuring.delete(changed);
    if (outcome.kind !== 'receipt') return outcome;
    // An event that arrived during the request may be newer than the response.
    const { people } = outcome.value;
    this.#addLoaded(people.filter(({ name }) => !changed.has(name)));
    const existing = new Set(
      [...changed, ...people.map(({ name }) => name)].map((name) => name.toLowerCase()),
    );
    this.#remove(expected.filter((name) => !existing.has(name)));
    return outcome;
  }

  #addLoaded(people: readonly PersonEntry[]): void {
    for (const { name } of people) this.#lookups.set(name.toLowerCase(), loaded);
    this.#add(people);
  }

  #add(added: readonly PersonEntry[]): void {
    const people = withPeople(this.#store.state.people, added);
    if (people !== this.#store.state.people) this.#store.set({ people });
  }

  #remove(names: readonly string[]): void {
    // A large team's list is empty and can remove people who were just looked up. They must be looked up again.
    for (const name of names.map((each) => each.toLowerCase()))
      if (this.#lookups.get(name) === loaded) this.#lookups.delete(name);
    const people = withoutPeople(this.#store.state.people, names);
    if (people !== this.#store.state.people) this.#store.set({ people });
  }

  #received(event: ClientEvent): void {
    if (event.ev === 'presence')
      this.learn(event.users.filter(({ online }) => online).map(({ name }) => name));
    if (event.ev !== 'changed') return;
    if (event.what === 'person') {
      for (const changed of this.#changedDuring) changed.add(event.person.name);
      this.#addLoaded([event.person]);
    } else if (event.what === 'deleted-account') {
      for (const changed of this.#changedDuring) changed.add(event.user);
      // The event can be later than news of the name's next owner.
      this.#lookups.delete(event.user.toLowerCase());
      this.#remove([event.user]);
    }
  }
}

/** Typed text and mentions can be anything. */
function mayBeName(text: string): boolean {
  return /^\S+$/.test(text) && [...text].length <= limits.nameMaxChars;
}
