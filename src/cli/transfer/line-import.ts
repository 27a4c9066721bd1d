/** Imports the lines of Conclave's own export, and maps their names to the ids of the cluster. */
import { directConversationId } from '../../chat/conversations/conversation.ts';
import type { WireRecord } from '../../gateway/transfer/file-importer.ts';
import { decodeManifest } from '../../protocol/manifest.ts';
import { type Outcome, RecordQueue } from './record-queue.ts';
import type { Report } from './report.ts';
import type { Target } from './target.ts';

export type Line = Readonly<Record<string, unknown>>;

export class LineImport {
  readonly #queue: RecordQueue;
  readonly #report: Report;
  readonly #accounts = new Map<string, number>();
  readonly #groups = new Map<string, string>([['#lobby', 'lobby']]);
  /** Missing chunks by file. */
  readonly #missing = new Map<string, number>();
  #lastMessage: Line = {};

  constructor(target: Pick<Target, 'send' | 'pause'>, report: Report) {
    this.#queue = new RecordQueue(target);
    this.#report = report;
  }

  async add(line: Line, where: string): Promise<void> {
    if (line.kind === 'conclave-export' || line.kind === 'end') return;
    if (line.kind === 'unreadable') {
      this.#report.refuse(
        where,
        `file ${String(line.manifest)}: a part of it could not be read when it was exported`,
      );
      return;
    }
    if (line.kind === 'message') this.#lastMessage = line;
    if (line.kind === 'account' && line.password === '')
      this.#report.note('accounts without a password, to which nobody can log in', where);
    const manifest = manifestOf(line);
    // Earlier records decide whether the content is complete.
    if (manifest !== null && !this.#isWhole(manifest)) await this.flush();
    let record = this.#recordOf(line);
    if (record === null) {
      // Earlier records may resolve its names.
      await this.flush();
      record = this.#recordOf(line);
    }
    if (record === null) this.#refuse(line, where, 'it speaks of something that is not there');
    else await this.#queue.add(record, (outcome) => this.#settle(line, where, outcome));
  }

  flush(): Promise<void> {
    return this.#queue.flush();
  }

  /** Null: a name is not resolved yet. */
  #recordOf(line: Line): WireRecord | null {
    switch (line.kind) {
      case 'account': {
        const { account, ...rest } = line;
        return { ...rest, uuid: account };
      }
      case 'deleted-account':
        return { kind: line.kind, uuid: line.uuid };
      case 'group':
      case 'private-group':
      case 'unnamed-group':
        return this.#replaced(line, { owner: this.#account(line.owner) });
      case 'direct':
        return this.#replaced(line, { ends: this.#each(line.ends), places: this.#places(line.places) });
      case 'member': {
        const { kind, conversation, ...place } = line;
        return this.#replaced(
          { kind },
          { conversation: this.#conversation(conversation), place: this.#place(place) },
        );
      }
      case 'file':
      case 'chunk':
        return line;
      case 'kept':
        return this.#inConversation(line, {});
      case 'amended': {
        // With the time of its message, the node sees whether the sequence means the same message here.
        const { conversation, sequence, sentMs = null } = this.#lastMessage;
        const follows = sequence === line.sequence && nameOf(conversation) === nameOf(line.conversation);
        return this.#inConversation(line, {
          reactions: this.#reactions(line.reactions),
          sentMs: follows ? sentMs : null,
        });
      }
      case 'profile':
        return this.#place(line) ?? null;
      case 'details':
        return this.#inConversation(line, {
          topicBy: this.#account(line.topicBy),
          moderators: this.#each(line.moderators),
        });
      case 'pin':
        return this.#inConversation(line, { by: this.#account(line.by) });
      case 'thread':
        return this.#inConversation(line, { followers: this.#places(line.followers) });
      case 'preferences':
        return this.#inConversation(line, { account: this.#account(line.account) });
      case 'origin':
        return this.#inConversation(line, {
          account: this.#account(line.account),
          members: this.#each(line.members),
        });
      case 'message':
      case 'receipt':
        return this.#inConversation(this.#body(line), {
          from: this.#account(line.from),
          to: this.#account(line.to),
        });
      default:
        return null;
    }
  }

  #inConversation(line: Line, fields: Line): WireRecord | null {
    return this.#replaced(line, { conversation: this.#conversation(line.conversation), ...fields });
  }

  #replaced(line: Line, fields: Readonly<Record<string, unknown>>): WireRecord | null {
    return Object.values(fields).includes(undefined) ? null : { ...line, ...fields };
  }

  /** A file without its content becomes a text message. */
  #body(line: Line): Line {
    const manifest = manifestOf(line);
    return manifest === null || this.#isWhole(manifest) ? line : withText(line);
  }

  #isWhole(manifest: string): boolean {
    return (this.#missing.get(manifest) ?? 1) <= 0;
  }

  /** Undefined: unknown account. */
  #account(name: unknown): number | null | undefined {
    return name === null ? null : this.#accounts.get(String(name));
  }

  /** The id of a direct conversation follows from its ends, so its messages need not wait for an answer. */
  #conversation(name: unknown): string | null | undefined {
    if (!Array.isArray(name)) return name === null ? null : this.#groups.get(String(name));
    const [a, b] = this.#each(name) ?? [];
    return a === undefined || b === undefined ? undefined : directConversationId(a, b);
  }

  #each(names: unknown): readonly number[] | undefined {
    if (!Array.isArray(names)) return undefined;
    const ids = names.map((name: unknown) => this.#accounts.get(String(name)));
    return ids.every((id) => id !== undefined) ? ids : undefined;
  }

  #reactions(reactions: unknown): readonly Line[] | undefined {
    if (!Array.isArray(reactions)) return undefined;
    const found = reactions.map((reaction: Line) => {
      const accounts = this.#each(reaction.accounts);
      return accounts === undefined ? undefined : { ...reaction, accounts };
    });
    return found.every((reaction) => reaction !== undefined) ? found : undefined;
  }

  #place(place: Line): Line | undefined {
    const account = this.#accounts.get(String(place.account));
    return account === undefined ? undefined : { ...place, account };
  }

  #places(places: unknown): readonly Line[] | undefined {
    if (!Array.isArray(places)) return undefined;
    const found = places.map((place: Line) => this.#place(place));
    return found.every((place) => place !== undefined) ? found : undefined;
  }

  #settle(line: Line, where: string, outcome: Outcome): void {
    if (outcome.kind === 'refused') {
      this.#refuse(line, where, outcome.text);
      return;
    }
    const kind = String(line.kind);
    this.#report.accept(kind);
    if (line.kind === 'file') this.#missing.set(String(line.manifest), chunksOf(line));
    if (line.kind === 'chunk') this.#came(String(line.manifest));
    if (kind.endsWith('account') && outcome.account !== null)
      this.#accounts.set(String(line.account), outcome.account);
    if (kind.endsWith('group') && outcome.conversation !== null)
      this.#groups.set(`#${String(line.name)}`, outcome.conversation);
  }

  #came(manifest: string): void {
    const missing = this.#missing.get(manifest);
    if (missing !== undefined) this.#missing.set(manifest, missing - 1);
  }

  #refuse(line: Line, where: string, reason: string): void {
    const about = line.name ?? line.account ?? line.manifest ?? nameOf(line.conversation ?? line.ends ?? '');
    const sequence = typeof line.sequence === 'number' ? ` ${line.sequence}` : '';
    this.#report.refuse(where, `${String(line.kind)} ${String(about)}${sequence}: ${reason}`);
  }
}

function nameOf(conversation: unknown): string {
  return Array.isArray(conversation) ? conversation.join(' ') : String(conversation);
}

/** Null: the message has no file. */
function manifestOf(line: Line): string | null {
  const file = fileOf(line);
  return file === null ? null : String(file.manifest);
}

function fileOf({ kind, body }: Line): Line | null {
  if (kind !== 'message' || typeof body !== 'object' || body === null || !('file' in body)) return null;
  const { file } = body;
  return typeof file === 'object' && file !== null ? { ...file } : null;
}

function chunksOf({ content }: Line): number {
  const described = decodeManifest(Buffer.from(String(content), 'base64'));
  return described?.chunks.length ?? Number.POSITIVE_INFINITY;
}

function withText(line: Line): Line {
  return { ...line, body: { kind: 'text', text: `sent a file: ${String(fileOf(line)?.name ?? '')}` } };
}
