/** Decides which account each person becomes. */
import { CodedError } from '../../../base/errors.ts';
import { foldName } from '../../../chat/names/names.ts';
import { isEmail } from '../../../chat/names/profile-fields.ts';
import type { AccountId } from '../../../chat/vocabulary/types.ts';
import { uuidFromName } from '../../../gateway/secrets/identifiers.ts';
import type { KnownAccount } from '../../../gateway/transfer/inventory.ts';
import type { Person } from '../model.ts';
import { quote } from '../report.ts';
import type { Job } from './job.ts';
import { fitUserName, NamePool } from './names.ts';

/** Several people may share one. */
export interface PlannedAccount {
  /** Null until it is created, and if it is refused. */
  id: AccountId | null;
  readonly name: string;
  readonly email: string | null;
  state: KnownAccount['state'] | 'deleted';
}

export interface Assignment {
  readonly account: PlannedAccount;
  /** `own`: an earlier import has created it. `linked`: an earlier import has chosen it. */
  readonly action: 'create' | 'link' | 'own' | 'linked';
}

export class AccountPlan {
  /** By person. */
  readonly assignments = new Map<string, Assignment>();
  readonly #job: Job;
  /** By folded name. */
  readonly #accounts = new Map<string, PlannedAccount>();
  readonly #emails = new Set<string>();
  readonly #pool: NamePool;

  /** `confidants`: the members of conversations that are not public. Throws CodedError USAGE. */
  constructor(job: Job, confidants: ReadonlySet<string>) {
    this.#job = job;
    this.#pool = new NamePool(job.directory.accountsByName.keys());
    // Stronger claims choose first, so that the order of the export does not matter.
    for (const person of job.spool.people.values()) this.#assignEarlier(person);
    for (const person of this.#unassigned('rule')) this.#assignByEmail(person);
    const unsure = this.#unassigned('rule').filter(
      (person) => this.#assignNamesake(person, confidants) === 'unsure',
    );
    for (const person of this.#unassigned('rule')) {
      if (this.#fit(person) === person.name && !person.isInactive && this.#pool.reserve(person.name))
        this.#create(person, person.name, '');
    }
    for (const person of this.#unassigned('chosen')) this.#assignChosen(person);
    for (const person of this.#unassigned('rule')) this.#assignFreeName(person);
    if (unsure.length > 0) throw namesakeError(unsure);
  }

  /** `chosen`: those with a line in `--names`. */
  #unassigned(by: 'rule' | 'chosen'): readonly Person[] {
    return [...this.#job.spool.people.values()].filter(
      (person) =>
        !this.assignments.has(person.id) && (this.#chosenName(person) === undefined) === (by === 'rule'),
    );
  }

  #fit({ name }: Person): string {
    return fitUserName(name, this.#job.directory.nameRule);
  }

  #chosenName({ id, email = '', name }: Person): string | undefined {
    return this.#job.choices.names.forPerson([id, email, name], this.#job.directory.nameRule);
  }

  #assignEarlier(person: Person): void {
    const { system, directory } = this.#job;
    const uuid = uuidFromName(system, person.id);
    const own = directory.idsByUuid.get(uuid);
    const id = own ?? directory.origins.get(uuid)?.account;
    if (id === undefined) return;
    const [known, chosen] = [directory.accounts.get(id), this.#chosenName(person)];
    if (known !== undefined && chosen !== undefined && foldName(chosen) !== foldName(known.name)) {
      throw new CodedError(
        'USAGE',
        `${quote(person.name)} cannot become ${chosen}: an earlier import has made them ${known.name}`,
      );
    }
    const account: PlannedAccount =
      known === undefined
        ? { id: id || null, name: person.name, email: null, state: 'deleted' }
        : this.#existing(known);
    this.assignments.set(person.id, { account, action: own === undefined ? 'linked' : 'own' });
  }

  #assignByEmail(person: Person): void {
    const known = this.#job.directory.accountsByEmail.get(foldName(emailOf(person) ?? ''));
    if (known === undefined || this.#accounts.has(foldName(known.name))) return;
    this.#link(person, this.#existing(known), 'the account with the same e-mail address');
  }

  /** A name alone is too little to hand over private conversations. */
  #assignNamesake(person: Person, confidants: ReadonlySet<string>): 'unsure' | 'settled' {
    const { directory, choices } = this.#job;
    const known = directory.accountsByName.get(foldName(this.#fit(person)));
    if (known === undefined || known.state === 'guest' || this.#accounts.has(foldName(known.name)))
      return 'settled';
    if (choices.sameNames === 'separate') return 'settled';
    if (choices.sameNames === undefined) {
      const isOther =
        (known.email !== null && emailOf(person) !== null) ||
        isLockedOut(person) !== (known.state === 'disabled');
      if (isOther) return 'settled';
      if (confidants.has(person.id)) return 'unsure';
    }
    this.#link(person, this.#existing(known), 'the account with the same name');
    return 'settled';
  }

  #assignChosen(person: Person): void {
    const chosen = this.#chosenName(person) ?? '';
    const known = this.#job.directory.accountsByName.get(foldName(chosen));
    if (known?.state === 'guest')
      throw new CodedError(
        'USAGE',
        `${quote(person.name)} cannot become ${chosen}: a guest has this name at present`,
      );
    const shared = known === undefined ? this.#accounts.get(foldName(chosen)) : this.#existing(known);
    if (shared === undefined) this.#create(person, this.#pool.take(chosen), '--names');
    else this.#link(person, shared, '--names: the same person');
  }

  #assignFreeName(person: Person): void {
    const wanted = this.#fit(person);
    const name = this.#pool.take(wanted);
    this.#create(person, name, name === wanted ? 'not a valid name' : `${wanted} is somebody else`);
  }

  #existing({ id, name, email, state }: KnownAccount): PlannedAccount {
    const account = this.#accounts.get(foldName(name)) ?? { id, name, email, state };
    this.#accounts.set(foldName(name), account);
    return account;
  }

  #link(person: Person, account: PlannedAccount, why: string): void {
    this.assignments.set(person.id, { account, action: 'link' });
    this.#job.report.names.push({ from: person.name, to: account.name, why });
  }

  #create(person: Person, name: string, why: string): void {
    const { directory, report } = this.#job;
    const given = emailOf(person);
    const isFree =
      given !== null && !this.#emails.has(foldName(given)) && !directory.accountsByEmail.has(foldName(given));
    if (isFree) this.#emails.add(foldName(given));
    else if (person.email)
      report.note('left out: e-mail addresses that are invalid or taken', `${name} ${quote(person.email)}`);
    if (person.isInactive) report.note('disabled accounts for bots and former users', name);
    else if (person.isRestricted)
      report.note('disabled accounts for guests, who could join every public group here', name);
    const state = isLockedOut(person) ? 'disabled' : person.password ? 'active' : 'unclaimed';
    const account: PlannedAccount = { id: null, name, email: isFree ? given : null, state };
    this.#accounts.set(foldName(name), account);
    this.assignments.set(person.id, { account, action: 'create' });
    if (name !== person.name) report.names.push({ from: person.name, to: name, why });
  }
}

export function isLockedOut({ isInactive, isRestricted }: Person): boolean {
  return isInactive === true || isRestricted === true;
}

function emailOf({ email = '' }: Person): string | null {
  return isEmail(email.trim()) ? email.trim() : null;
}

function namesakeError(people: readonly Person[]): CodedError {
  const names =
    people
      .slice(0, 50)
      .map(({ name }) => quote(name))
      .join(', ') + (people.length > 50 ? ' …' : '');
  return new CodedError(
    'USAGE',
    [
      `The cluster has accounts named like these people, who have private conversations in the export: ${names}.`,
      'Nothing was imported. Add --same-names merge if they are the same people, --same-names separate if not, or decide for each in --names FILE',
    ].join('\n'),
  );
}
