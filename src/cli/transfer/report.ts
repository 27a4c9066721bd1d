/** Accounts for every record of an import: accepted, present already, left out by a rule, or refused. */

const maxProblems = 1_000;
const maxValueChars = 80;

type Counts = Record<string, number>;

/** Its fields are the output of `import --json`. */
export class Report {
  /** By kind of record. */
  readonly accepted: Counts = {};
  readonly present: Counts = {};
  /** What has no counterpart here or arrives in another form, with the place of its first occurrence. */
  readonly notes: Record<string, { count: number; readonly first: string }> = {};
  /** People and groups that get another name, or become an existing one. */
  readonly names: { readonly from: string; readonly to: string; readonly why: string }[] = [];
  /** The first refusals. */
  readonly problems: string[] = [];
  refused = 0;

  /** Whether the files held nothing that is in the cluster now. */
  get isEmpty(): boolean {
    return Object.keys({ ...this.accepted, ...this.present }).length === 0;
  }

  accept(kind: string, count = 1): void {
    this.accepted[kind] = (this.accepted[kind] ?? 0) + count;
  }

  findPresent(kind: string): void {
    this.present[kind] = (this.present[kind] ?? 0) + 1;
  }

  /** `what`: one of a few fixed texts. */
  note(what: string, where: string): void {
    this.notes[what] ??= { count: 0, first: where };
    this.notes[what].count += 1;
  }

  refuse(where: string, cause: string): void {
    this.refused += 1;
    if (this.problems.length < maxProblems) this.problems.push(`${where}: ${cause}`);
  }
}

/** A value of the file, for a message. */
export function quote(value: string): string {
  return JSON.stringify(value.length > maxValueChars ? `${value.slice(0, maxValueChars)}…` : value);
}

export const systemNotice = 'left out: notices of the system, such as joins';
export const anonymousReaction = 'left out: reactions of people whom the export does not name';
