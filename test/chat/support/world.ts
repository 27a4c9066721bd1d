import type { StoredRows } from '../../../src/base/changes.ts';
import { decodeMessage } from '../../../src/chat/codecs/message-codec.ts';
import { encodeProposal, type Proposal } from '../../../src/chat/commands/proposal-codec.ts';
import type { Command } from '../../../src/chat/commands/registry.ts';
import { ChatMachine } from '../../../src/chat/machine.ts';
import type { TableBounds } from '../../../src/chat/tables.ts';
import type {
  AccountId,
  ChatEvent,
  Message,
  MessageBody,
  Numbering,
  Result,
} from '../../../src/chat/vocabulary/types.ts';

export interface Answer {
  readonly result: Result;
  readonly events: readonly ChatEvent[];
}

/** The chat state machine with a log index and a store in memory. */
export class World {
  machine: ChatMachine;
  readonly rows = new Map<string, Uint8Array>();
  /** Records of each stream that were not trimmed. */
  readonly streams = new Map<string, Uint8Array[]>();
  /** Sequence of the first record in `streams`, if it is not 1. */
  readonly firsts = new Map<string, number>();
  index = 0;
  clusterMs = 0;
  /** Data format of the cluster, see `EntryMetadata.format`. */
  format = Number.POSITIVE_INFINITY;
  readonly #bounds: TableBounds;

  constructor(bounds: TableBounds = {}) {
    // So that a few direct conversations are enough to close and reopen them.
    this.#bounds = { openDirects: 1, ...bounds };
    this.machine = new ChatMachine(this.#bounds);
  }

  applyBytes(command: Uint8Array): Answer {
    this.index++;
    const time = { wallMs: 1_700_000_000_000 + this.clusterMs, clusterMs: this.clusterMs };
    return this.machine.apply({ index: this.index, time, format: this.format, command });
  }

  apply(proposal: Proposal): Answer {
    return this.applyBytes(encodeProposal(proposal));
  }

  /** Applies a command of a line connection, which has no session and is logged in as `account` or not at all. */
  raw(command: Command, account: AccountId | null = null): Answer {
    const actor = account === null ? null : { account, session: null };
    return this.apply({ numbering: null, actor, command });
  }

  numbered(number: number, sequence: number, command: Command, lowest = 1): Answer {
    return this.apply({ numbering: numbering(number, sequence, lowest), actor: null, command });
  }

  /** Registers an account and returns its id. */
  register(name: string): AccountId {
    const { result } = this.raw({ kind: 'register', name, passwordHash: `hash of ${name}` });
    if (!result.ok || result.receipt.kind !== 'registered') throw new Error(`not registered: ${name}`);
    return result.receipt.account;
  }

  /** Writes the pending changes to `rows` and `streams`, like a store. */
  store(): void {
    const changes = this.machine.takeChanges();
    for (const prefix of changes.dropRows)
      for (const key of this.rows.keys()) if (key.startsWith(prefix)) this.rows.delete(key);
    for (const [key, value] of changes.puts) this.rows.set(key, value.slice());
    for (const key of changes.deletes) this.rows.delete(key);
    // The first record of a new stream may have a sequence above 1.
    for (const { stream, below } of changes.trims) {
      if (this.streams.has(stream)) continue;
      const first = changes.appends.find((append) => append.stream === stream);
      this.firsts.set(stream, first?.sequence ?? below);
    }
    for (const { stream, sequence, record } of changes.appends) {
      const records = this.streams.get(stream) ?? [];
      if (records.length !== sequence - (this.firsts.get(stream) ?? 1))
        throw new Error(`gap in ${stream} before ${sequence}`);
      records.push(record.slice());
      this.streams.set(stream, records);
    }
    for (const stream of changes.dropStreams) {
      this.streams.delete(stream);
      this.firsts.delete(stream);
    }
    for (const { stream, below } of changes.trims) {
      const first = this.firsts.get(stream) ?? 1;
      this.streams.get(stream)?.splice(0, Math.max(0, below - first));
      this.firsts.set(stream, below);
    }
  }

  /** Loads the stored rows into a new machine, like a restart or an installed snapshot. */
  async reload(): Promise<void> {
    this.store();
    this.machine = new ChatMachine(this.#bounds);
    await this.machine.load(inKeyOrder(this.rows), this.clusterMs);
  }

  history(conversation: string): readonly Message[] {
    this.store();
    const records = this.streams.get(conversation) ?? [];
    const first = this.firsts.get(conversation) ?? 1;
    return records.map((record, at) => decodeMessage(conversation, first + at, record));
  }
}

export async function* inKeyOrder(rows: ReadonlyMap<string, Uint8Array>): StoredRows {
  yield [...rows].sort(([a], [b]) => (a < b ? -1 : 1));
}

/** A text message that is no reply and requests no receipt. */
export function retentionDue(view: ChatMachine, defaultMs: number | null, clusterMs: number): string[] {
  return [...view.conversationIds()].filter((id) => view.isRetentionDue(id, defaultMs, clusterMs));
}

export function textTo(to: string, content: string): Extract<Command, { kind: 'send' }> {
  return { kind: 'send', to, body: { kind: 'text', text: content }, replyTo: null, wantsReceipt: false };
}

/** A well-formed session id made from a small number. */
export function sessionId(number: number): string {
  return number.toString(16).padStart(32, '0');
}

export function numbering(number: number, sequence: number, lowest = 1): Numbering {
  return { session: sessionId(number), secretHash: number.toString(16).padStart(64, 'a'), sequence, lowest };
}

/** The code of a rejection, or the kind of a receipt. */
export function said(answer: Answer): string {
  return answer.result.ok ? answer.result.receipt.kind : answer.result.code;
}

/** The text of a message, or the name of its file. */
export function textOf(body: MessageBody): string {
  return body.kind === 'text' ? body.text : body.file.name;
}
