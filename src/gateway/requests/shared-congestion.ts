/** Nodes tell each other when their delivery is behind: a writer's node may have few readers itself. */
import { type Static, Type } from '@sinclair/typebox';
import { Value } from '@sinclair/typebox/value';
import type { Clock, Timer } from '../../base/clock.ts';
import type { ConversationId } from '../../chat/vocabulary/types.ts';
import type { ChatView } from '../../chat/vocabulary/view.ts';
import { hasMembers } from '../../delivery/audience.ts';
import { type Hub, sliceReaders } from '../../delivery/hub.ts';
import type { Presence } from '../../delivery/presence.ts';

export const announceMs = 50;
/** Ends a congestion whose node has died, or whose last note was lost. */
export const noteLifetimeMs = 1_000;

const noteSchema = Type.Object({ node: Type.Integer(), isCongested: Type.Boolean() });
type Note = Static<typeof noteSchema>;

export interface SharedCongestionOptions {
  readonly node: number;
  readonly hub: Pick<Hub, 'congestion' | 'isCongested'>;
  readonly view: Pick<ChatView, 'conversation'>;
  readonly notes: Pick<Presence, 'announceNote' | 'onNote'>;
  readonly clock: Clock;
}

export class SharedCongestion {
  readonly #options: SharedCongestionOptions;
  readonly #unsubscribe: () => void;
  /** The congested nodes, each with the expiry of its note. */
  readonly #others = new Map<number, Timer>();
  /** Resolves when `#others` is empty. */
  #othersEnd: Promise<void> | null = null;
  #resolveOthersEnd = (): void => undefined;
  #nextNote: Timer | null = null;

  constructor(options: SharedCongestionOptions) {
    this.#options = options;
    this.#unsubscribe = options.notes.onNote((note) => {
      if (Value.Check(noteSchema, note)) this.#receive(note);
    });
  }

  /** Call it after each `Hub.publish`. */
  check(): void {
    if (this.#nextNote === null && this.#options.hub.isCongested) this.#announce();
  }

  /** Null unless a writer to this conversation should slow down. Resolves when it may continue. */
  of(conversation: ConversationId): Promise<unknown> | null {
    const { hub, view } = this.#options;
    const own = hub.congestion(conversation);
    if (this.#othersEnd === null || !hasMembers(view.conversation(conversation), sliceReaders)) return own;
    return Promise.all([own, this.#othersEnd]);
  }

  stop(): void {
    this.#unsubscribe();
    this.#nextNote?.cancel();
    for (const node of this.#others.keys()) this.#end(node);
  }

  #announce(): void {
    const { node, hub, notes, clock } = this.#options;
    const { isCongested } = hub;
    notes.announceNote({ node, isCongested } satisfies Note);
    this.#nextNote = isCongested ? clock.after(announceMs, () => this.#announce()) : null;
  }

  #receive({ node, isCongested }: Note): void {
    if (isCongested) this.#extend(node);
    else this.#end(node);
  }

  #extend(node: number): void {
    const expiry = this.#options.clock.after(noteLifetimeMs, () => this.#end(node));
    this.#others.get(node)?.cancel();
    this.#others.set(node, expiry);
    this.#othersEnd ??= new Promise((resolve) => {
      this.#resolveOthersEnd = resolve;
    });
  }

  #end(node: number): void {
    this.#others.get(node)?.cancel();
    this.#others.delete(node);
    if (this.#others.size > 0) return;
    this.#othersEnd = null;
    this.#resolveOthersEnd();
  }
}
