/** What the steps of one import share. */
import { foldName } from '../../../chat/names/names.ts';
import type { Origin } from '../../../chat/vocabulary/import-types.ts';
import type { AccountId, ConversationId } from '../../../chat/vocabulary/types.ts';
import type { NameRule } from '../../../gateway/requests/name-preparation.ts';
import type { DirectoryLine, KnownAccount, KnownGroup } from '../../../gateway/transfer/inventory.ts';
import type { Input } from '../input/input.ts';
import type { Outcome, RecordQueue } from '../record-queue.ts';
import type { Report } from '../report.ts';
import type { Target } from '../target.ts';
import type { NameOverrides } from './names.ts';
import type { Spool } from './spool.ts';

/** The operator's answers to what an export leaves open. */
export interface Choices {
  readonly names: NameOverrides;
  /** Whether a person is the account of the same name. */
  readonly sameNames: 'merge' | 'separate' | undefined;
  /** For groups whose visibility the export does not state. */
  readonly isPublic: boolean;
}

export interface Job {
  readonly system: string;
  readonly choices: Choices;
  readonly input: Input;
  readonly spool: Spool;
  readonly directory: Directory;
  readonly target: Target;
  readonly queue: RecordQueue;
  readonly report: Report;
  readonly nowMs: number;
}

/** The cluster's accounts and groups when the import began. Names and addresses are folded. */
export class Directory {
  readonly nameRule: NameRule = 'ascii';
  readonly accounts = new Map<AccountId, KnownAccount>();
  readonly accountsByName = new Map<string, KnownAccount>();
  readonly accountsByEmail = new Map<string, KnownAccount>();
  /** Includes deleted accounts. */
  readonly idsByUuid = new Map<string, AccountId>();
  readonly groups = new Map<ConversationId, KnownGroup>();
  readonly groupsByName = new Map<string, KnownGroup>();
  readonly origins = new Map<string, Origin>();

  constructor(lines: readonly DirectoryLine[]) {
    for (const line of lines) {
      switch (line.kind) {
        case 'rules':
          this.nameRule = line.names;
          break;
        case 'account':
          this.accounts.set(line.id, line);
          this.accountsByName.set(foldName(line.name), line);
          this.idsByUuid.set(line.uuid, line.id);
          if (line.email !== null) this.accountsByEmail.set(foldName(line.email), line);
          break;
        case 'deleted-account':
          if (!this.idsByUuid.has(line.uuid)) this.idsByUuid.set(line.uuid, line.account);
          break;
        case 'group':
          this.groups.set(line.id, line);
          for (const name of [line.name, line.alias ?? line.name])
            this.groupsByName.set(foldName(name), line);
          break;
        case 'origin':
          this.origins.set(line.origin, line);
      }
    }
  }
}

/** Sends a record, and reports its refusal under `subject`. */
export function submit(
  { queue, report }: Job,
  subject: string,
  record: Parameters<RecordQueue['add']>[0],
  done?: (ids: Extract<Outcome, { kind: 'done' }>) => void,
): Promise<void> {
  return queue.add(record, (outcome) => {
    if (outcome.kind === 'done') done?.(outcome);
    else report.refuse(subject, outcome.text);
  });
}

/** The node hashes a plain password. */
export function secretOf(
  password: string,
): { readonly password: string } | { readonly passwordHash: string } {
  return password === '' || password.startsWith('$argon2') ? { passwordHash: password } : { password };
}
