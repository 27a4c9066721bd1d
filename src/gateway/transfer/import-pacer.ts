import type { Clock } from '../../base/clock.ts';
import type { ChatView, ConversationView } from '../../chat/vocabulary/view.ts';
import type { PresenceView } from '../reads/conversation-reads.ts';
import type { ImportAnswer, WireRecord } from './file-importer.ts';
import type { Importer } from './importer.ts';

/** In the whole cluster. It also limits one request, so that its answer takes about a second. */
export const deliveriesPerSecond = 100_000;

const busy: ImportAnswer = {
  kind: 'refused',
  code: 'BUSY',
  text: 'Many members of a group are online, and each of them gets every imported message.',
};

export interface ImportPacerOptions {
  readonly importer: Pick<Importer, 'run'>;
  readonly view: Pick<ChatView, 'conversation'>;
  readonly presence: PresenceView;
  readonly clock: Clock;
}

/** Slows down an import into groups whose members are online: each of them gets every message, and other messages wait behind those. */
export class ImportPacer {
  readonly #options: ImportPacerOptions;

  constructor(options: ImportPacerOptions) {
    this.#options = options;
  }

  /** Like `Importer.run`, but refuses the records beyond the limit as BUSY. */
  async run(records: readonly WireRecord[]): Promise<readonly ImportAnswer[]> {
    const { importer, clock } = this.#options;
    const startedMs = clock.monotonicMs();
    const admitted = this.#admit(records);
    const answers = await importer.run(records.slice(0, admitted.length));
    const deliveries = admitted.reduce(
      (sum, each, at) => (answers[at]?.kind === 'done' ? sum + each : sum),
      0,
    );
    // Wait after the import, not before it: a message sent meanwhile would take the first record's sequence.
    const waitMs = startedMs + (1_000 * deliveries) / deliveriesPerSecond - clock.monotonicMs();
    if (waitMs > 0) await new Promise<void>((resolve) => clock.after(waitMs, resolve));
    return records.map((_, at) => answers[at] ?? busy);
  }

  /** Returns the deliveries of each record, up to the one that reaches the limit. */
  #admit(records: readonly WireRecord[]): readonly number[] {
    const readers = new Map<ConversationView | undefined, number>();
    const admitted: number[] = [];
    let total = 0;
    for (const record of records) {
      const conversation = this.#deliveredIn(record);
      const count = readers.get(conversation) ?? this.#countReaders(conversation);
      readers.set(conversation, count);
      admitted.push(count);
      total += count;
      if (total >= deliveriesPerSecond) break;
    }
    return admitted;
  }

  /** Undefined unless the record is a new message or an edit. */
  #deliveredIn({ kind, conversation: id, sequence, text }: WireRecord): ConversationView | undefined {
    const isEdit = kind === 'revision' && typeof text === 'string';
    if (typeof id !== 'string' || !(isEdit || kind === 'post' || kind === 'message')) return undefined;
    const conversation = this.#options.view.conversation(id);
    const isNew = typeof sequence === 'number' && sequence > (conversation?.lastSequence ?? 0);
    return isEdit || isNew ? conversation : undefined;
  }

  #countReaders(conversation: ConversationView | undefined): number {
    const { presence } = this.#options;
    if (conversation?.kind === 'lobby') return presence.online().length;
    if (conversation?.kind !== 'group') return 0;
    return conversation.members().filter((account) => presence.isOnline(account)).length;
  }
}
