/** Proposes the records of an import, after hashing plain passwords and storing files. `apply` decides about each record. */
import { randomUUID } from 'node:crypto';
import { CodedError, errorTable } from '../../base/errors.ts';
import { toImportRecord } from '../../chat/codecs/import-codec.ts';
import type { Command } from '../../chat/commands/registry.ts';
import type { ImportRecord } from '../../chat/vocabulary/import-types.ts';
import { type ProposeOwn, rejection, settled } from '../requests/replies.ts';
import type { Hasher } from '../secrets/hasher.ts';
import { normalisedPassword } from '../secrets/passwords.ts';
import {
  FileImporter,
  type FileImporterOptions,
  type ImportAnswer,
  type WireRecord,
} from './file-importer.ts';
import type { Claim, Inventory } from './inventory.ts';

export interface ImporterOptions {
  readonly hasher: Pick<Hasher, 'hash'>;
  readonly proposeOwn: ProposeOwn;
  readonly files: FileImporterOptions['files'];
  readonly inventory: Pick<Inventory, 'conflicts'>;
}

export class Importer {
  readonly #options: ImporterOptions;
  readonly #files: FileImporter;

  constructor(options: ImporterOptions) {
    this.#options = options;
    this.#files = new FileImporter({ ...options, propose: (record) => this.#propose(record) });
  }

  /** Imports the records in order and returns an answer for each. */
  async run(wire: readonly WireRecord[]): Promise<readonly ImportAnswer[]> {
    const steps = await Promise.all(wire.map((record) => this.#stepOf(record)));
    const conflicts = await this.#options.inventory.conflicts(steps.flatMap(({ claim }) => claim ?? []));
    const answers: Promise<ImportAnswer>[] = [];
    for (const { alone, claim, start } of steps) {
      if (alone) await Promise.all(answers);
      const answer = claim !== undefined && conflicts.has(claim) ? Promise.resolve(occupied) : start();
      answers.push(answer);
      if (alone) await answer;
    }
    return await Promise.all(answers);
  }

  async #stepOf(wire: WireRecord): Promise<Step> {
    if (wire.kind === 'file') return { alone: true, start: () => this.#files.begin(wire) };
    if (wire.kind === 'chunk') return { alone: true, start: () => this.#files.put(wire) };
    if (wire.kind === 'invitation') return { alone: false, start: () => this.#invite(wire) };
    const prepared = await this.#prepared(wire);
    if ('answer' in prepared) return { alone: false, start: async () => prepared.answer };
    const { record } = prepared;
    if (record.kind === 'account' && wire.disabled === true) {
      return { alone: false, start: async () => this.#disable(await this.#propose(record)) };
    }
    const claim = claimOf(record, wire);
    if (!('body' in record) || record.body.kind !== 'file') {
      return { alone: false, claim, start: () => this.#propose(record) };
    }
    const { manifest } = record.body.file;
    const start = async () => (await this.#files.refusalOf(manifest)) ?? this.#propose(record);
    return { alone: true, claim, start };
  }

  /** Before the answer, so that nobody can log in meanwhile who could not where the export was made. */
  async #disable(imported: ImportAnswer): Promise<ImportAnswer> {
    if (imported.kind !== 'done' || imported.account === null) return imported;
    return await this.#administer({ kind: 'set-access', account: imported.account, disabled: true });
  }

  /** A code with which the person sets their first password. */
  async #invite({ account, codeHash, lifetimeMs }: WireRecord): Promise<ImportAnswer> {
    if (!isNatural(account) || typeof codeHash !== 'string' || !isNatural(lifetimeMs)) return malformed;
    return await this.#administer({ kind: 'create-reset', account, codeHash, lifetimeMs });
  }

  async #administer(
    command: Extract<Command, { kind: 'set-access' | 'create-reset' }>,
  ): Promise<ImportAnswer> {
    const answer = settled(await this.#options.proposeOwn(command));
    if (answer.kind === 'applied') return { kind: 'done', account: command.account, conversation: null };
    return answer.kind === 'unknown'
      ? { kind: 'unknown' }
      : { kind: 'refused', code: answer.code, text: answer.text };
  }

  async #prepared(wire: WireRecord): Promise<Prepared> {
    // These have kinds of their own, which an older node refuses instead of making the group public.
    const visibility = /^(private|unnamed)-group$/.exec(String(wire.kind))?.[1];
    if (visibility !== undefined) return await this.#prepared({ ...wire, kind: 'group', visibility });
    if (wire.password === undefined) return prepared(wire);
    const { password, ...rest } = wire;
    // Short passwords are accepted, since the other system allowed them.
    const normal = typeof password === 'string' ? normalisedPassword(password) : null;
    if (normal === null) return { answer: malformed };
    // Nobody can log in to an account that is imported without a password.
    const secret = wire.kind === 'account' && normal === '' ? randomUUID() : normal;
    try {
      return prepared({ ...rest, passwordHash: await this.#options.hasher.hash(secret) });
    } catch (error) {
      // Logins have filled the hasher's queue; the sender retries.
      if (error instanceof CodedError && errorTable[error.code].retry) return { answer: { kind: 'unknown' } };
      throw error;
    }
  }

  async #propose(record: ImportRecord): Promise<ImportAnswer> {
    const answer = settled(await this.#options.proposeOwn({ kind: 'import', record }));
    if (answer.kind === 'unknown') return { kind: 'unknown' };
    if (answer.kind === 'rejection') return { kind: 'refused', code: answer.code, text: answer.text };
    const { receipt } = answer;
    if (receipt.kind !== 'imported') return malformed;
    return { kind: 'done', account: receipt.account, conversation: receipt.conversation };
  }
}

/** `alone`: runs after all earlier steps and before all later ones. */
interface Step {
  readonly alone: boolean;
  readonly claim?: Claim | undefined;
  readonly start: () => Promise<ImportAnswer>;
}

type Prepared = { readonly record: ImportRecord } | { readonly answer: ImportAnswer };

const timeFields = ['sentMs', 'editedMs', 'createdMs', 'topicMs', 'pinnedMs'];
/** Later times have no RFC 3339 form, and `Date` throws for some. */
const endOfTimeMs = Date.UTC(10_000);

function prepared(wire: WireRecord): Prepared {
  const record = toImportRecord(wire);
  if (record === null) return { answer: malformed };
  const field = timeFields.find((name) => Number(wire[name]) >= endOfTimeMs);
  return field === undefined
    ? { record }
    : {
        answer: { kind: 'refused', code, text: `${field} is ${wire[field]}, which is after the year 9999.` },
      };
}

function claimOf(record: ImportRecord, { sentMs }: WireRecord): Claim | undefined {
  if ((record.kind !== 'message' && record.kind !== 'amended') || typeof sentMs !== 'number')
    return undefined;
  return { conversation: record.conversation, sequence: record.sequence, sentMs };
}

function isNatural(value: unknown): value is number {
  return Number.isSafeInteger(value) && Number(value) >= 0;
}

const occupied: ImportAnswer = {
  kind: 'refused',
  code: 'CONFLICT',
  text: 'Another message has this sequence here.',
};
const { code, text } = rejection('BAD_REQUEST');
const malformed: ImportAnswer = { kind: 'refused', code, text };
