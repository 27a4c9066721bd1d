/** Gives each imported person without a password a link that sets one. */
import { existsSync } from 'node:fs';
import { Readable } from 'node:stream';
import { CodedError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { lifetimeOf, newCode, pageLinks } from '../cluster/codes.ts';
import type { Arguments } from '../program/arguments.ts';
import { writeWhole } from '../program/write-whole.ts';
import { RecordQueue } from './record-queue.ts';
import type { Report } from './report.ts';
import type { Target } from './target.ts';
import type { PlannedAccount } from './writer/account-plan.ts';

export class Invitations {
  readonly #args: Arguments;
  readonly #lifetimeMs: number;

  /** Throws CodedError USAGE. */
  constructor(args: Arguments) {
    this.#args = args;
    this.#lifetimeMs = lifetimeOf(args.text('expires'), limits.resetMs) ?? limits.resetMs;
  }

  /** Resolves to the file with the links, or null. It is written first: a code that nobody has would keep a repetition from making another. */
  async create(accounts: readonly PlannedAccount[], target: Target, report: Report): Promise<string | null> {
    const linkTo = pageLinks(this.#args, 'reset');
    const file = freePath(this.#args.text('invitations') ?? 'invitations.csv');
    const invited: (Pick<PlannedAccount, 'id' | 'name'> & { readonly codeHash: string })[] = [];
    function* rows(): Generator<string> {
      yield 'name,email,link\n';
      for (const { id, name, email } of accounts) {
        const { code, codeHash } = newCode();
        invited.push({ id, name, codeHash });
        yield `${name},${csvCell(email ?? '')},${linkTo(code)}\n`;
      }
    }
    try {
      await writeWhole(file, Readable.from(rows()));
    } catch (error) {
      if (!(error instanceof CodedError)) throw error;
      report.refuse('invitations', `${error.message}; repeat the import with --invitations FILE`);
      return null;
    }
    const queue = new RecordQueue(target);
    for (const { id, name, codeHash } of invited) {
      await queue.add(
        { kind: 'invitation', account: id, codeHash, lifetimeMs: this.#lifetimeMs },
        (outcome) => {
          if (outcome.kind === 'done') report.accept('invitation');
          else report.refuse(`invitation of ${name}`, outcome.text);
        },
      );
    }
    await queue.flush();
    return file;
  }
}

/** The links of an earlier import are still valid. */
function freePath(wanted: string): string {
  let path = wanted;
  for (let number = 2; existsSync(path); number++) path = wanted.replace(/(?:\.\w+)?$/, `-${number}$&`);
  return path;
}

/** A spreadsheet would run a cell that begins like a formula. */
function csvCell(text: string): string {
  const inert = text.replace(/^[=+@-]/, "'$&");
  return /[",;]/.test(inert) ? `"${inert.replaceAll('"', '""')}"` : inert;
}
