/** Nodes tell each other which conversations are flooded: a writer's node may have few readers itself. */
import { type Static, Type } from '@sinclair/typebox';
import { Value } from '@sinclair/typebox/value';
import type { Clock, Timer } from '../../base/clock.ts';
import type { ConversationId } from '../../chat/vocabulary/types.ts';
import type { Floods } from '../../delivery/floods.ts';
import type { Presence } from '../../delivery/presence.ts';

/** The interval between notes doubles, since most floods are one burst and end within a few turns. */
export const announceMs = { first: 2, longest: 50 };
/** Ends the floods of a node that has died, or whose last note was lost. */
export const noteLifetimeMs = 1_000;

const noteSchema = Type.Object({ node: Type.Integer(), flooded: Type.Array(Type.String()) });
type Note = Static<typeof noteSchema>;

export interface SharedFloodsOptions {
  readonly node: number;
  readonly floods: Pick<Floods, 'size' | 'refresh'>;
  readonly notes: Pick<Presence, 'announceNote' | 'onNote'>;
  readonly clock: Clock;
}

export class SharedFloods {
  readonly #options: SharedFloodsOptions;
  readonly #unsubscribe: () => void;
  /** The nodes that have floods, including this one. */
  readonly #nodes = new Map<
    number,
    { readonly flooded: readonly ConversationId[]; readonly expiry: Timer }
  >();
  /** The conversations that are flooded on any node. */
  readonly #ends = new Map<ConversationId, PromiseWithResolvers<void>>();
  #nextNote: Timer | null = null;

  constructor(options: SharedFloodsOptions) {
    this.#options = options;
    this.#unsubscribe = options.notes.onNote((note) => {
      if (Value.Check(noteSchema, note)) this.#receive(note);
    });
  }

  /** Call it after each `Hub.publish`. */
  check(): void {
    if (this.#nextNote === null && this.#options.floods.size > 0) this.#announce(announceMs.first);
  }

  /** Null unless the conversation is flooded. Resolves when it no longer is. */
  endOf(conversation: ConversationId): Promise<void> | null {
    return this.#ends.get(conversation)?.promise ?? null;
  }

  stop(): void {
    this.#unsubscribe();
    this.#nextNote?.cancel();
    for (const node of this.#nodes.keys()) this.#receive({ node, flooded: [] });
  }

  #announce(againMs: number): void {
    const { node, floods, notes, clock } = this.#options;
    const note: Note = { node, flooded: floods.refresh() };
    notes.announceNote(note);
    this.#receive(note);
    const again = (): void => this.#announce(Math.min(2 * againMs, announceMs.longest));
    this.#nextNote = floods.size > 0 ? clock.after(againMs, again) : null;
  }

  #receive({ node, flooded }: Note): void {
    this.#nodes.get(node)?.expiry.cancel();
    if (flooded.length === 0) this.#nodes.delete(node);
    else {
      const expiry = this.#options.clock.after(noteLifetimeMs, () => this.#receive({ node, flooded: [] }));
      this.#nodes.set(node, { flooded, expiry });
    }
    this.#updateEnds();
  }

  #updateEnds(): void {
    const all = new Set([...this.#nodes.values()].flatMap(({ flooded }) => flooded));
    for (const conversation of all)
      this.#ends.getOrInsertComputed(conversation, () => Promise.withResolvers());
    for (const [conversation, { resolve }] of this.#ends) {
      if (all.has(conversation)) continue;
      this.#ends.delete(conversation);
      resolve();
    }
  }
}
