/** Creates the planned accounts, and finds the account of a person. */
import type { AccountId } from '../../../chat/vocabulary/types.ts';
import { uuidFromName } from '../../../gateway/secrets/identifiers.ts';
import type { Person } from '../model.ts';
import { quote } from '../report.ts';
import { type Assignment, isLockedOut, type PlannedAccount } from './account-plan.ts';
import { type Job, secretOf, submit } from './job.ts';
import { fitDisplayName } from './names.ts';

export class People {
  readonly #job: Job;
  readonly #assignments: ReadonlyMap<string, Assignment>;

  constructor(job: Job, assignments: ReadonlyMap<string, Assignment>) {
    this.#job = job;
    this.#assignments = assignments;
  }

  accountOf(person: string): PlannedAccount | undefined {
    return this.#assignments.get(person)?.account;
  }

  /** Each once, without those that were refused. */
  idsOf(
    people: readonly string[],
    isWanted: (account: PlannedAccount) => boolean = () => true,
  ): readonly AccountId[] {
    const accounts = people.flatMap((person) => this.accountOf(person) ?? []);
    return [...new Set(accounts.filter(isWanted).flatMap(({ id }) => id ?? []))];
  }

  /** The accounts of this export to which nobody can log in yet. */
  unclaimed(): readonly PlannedAccount[] {
    const made = [...this.#assignments.values()].filter(
      ({ action }) => action === 'create' || action === 'own',
    );
    return made.map(({ account }) => account).filter(({ id, state }) => id !== null && state === 'unclaimed');
  }

  async write(): Promise<void> {
    const job = this.#job;
    for (const person of job.spool.people.values()) await this.#writeAccount(person);
    await job.queue.flush();
    for (const [id, { account, action }] of this.#assignments) {
      if (action !== 'link' || account.id === null) continue;
      await submit(job, account.name, {
        kind: 'origin',
        origin: uuidFromName(job.system, id),
        account: account.id,
        conversation: null,
        members: [],
      });
    }
    await job.queue.flush();
  }

  async #writeAccount(person: Person): Promise<void> {
    const { system, report, nowMs } = this.#job;
    const assignment = this.#assignments.get(person.id);
    if (assignment === undefined) return;
    const { account, action } = assignment;
    if (action !== 'create') {
      report.findPresent('account');
      if (action !== 'own' || !isLockedOut(person)) return;
      // They have left since the last export, or an import was interrupted before it disabled them.
      if (account.state === 'unclaimed' || (account.state === 'invited' && person.isInactive))
        account.state = 'disabled';
      else {
        if (account.state === 'active' && person.isInactive)
          report.note('accounts that are deactivated in the export and in use here', account.name);
        return;
      }
    }
    const { name, email, state } = account;
    const record = {
      kind: 'account',
      accountKind: 'member',
      uuid: uuidFromName(system, person.id),
      name,
      displayName: displayNameOf(person, name),
      email,
      ...secretOf(state === 'disabled' ? '' : (person.password ?? '')),
      createdMs: nowMs,
      sent: 0,
      disabled: state === 'disabled',
    };
    await submit(this.#job, `account ${quote(person.name)}`, record, (ids) => {
      account.id ??= ids.account;
      if (action === 'create') report.accept('account');
    });
  }
}

/** A name that had to change lives on as the display name. */
function displayNameOf(person: Person, name: string): string | null {
  const shown = fitDisplayName(person.displayName || person.name);
  return shown === name ? null : shown;
}
