import { type Random, seededRandom } from '../../../../src/base/prng.ts';
import type { Command } from '../../../../src/chat/commands/registry.ts';
import { textTo, World } from '../../../chat/support/world.ts';

const groups = ['red', 'green', 'blue'];

/** Applies random commands that change all that an export holds. Many are rejected. */
export class RandomHistory {
  readonly world = new World();
  readonly #random: Random;

  constructor(seed: number) {
    this.#random = seededRandom(seed);
  }

  /** `mayDelete`: also commands that can delete a conversation. */
  step(mayDelete: boolean): void {
    const { world } = this;
    world.clusterMs += 10;
    const accounts = [...world.machine.accounts()];
    const name = `user${this.#random.below(1_000)}`;
    if (accounts.length < 6 || this.#random.below(80) === 0) {
      const uuid = `00000000-0000-4000-8000-${String(world.index).padStart(12, '0')}`;
      const isGuest = this.#random.below(4) === 0;
      world.raw(
        isGuest ? { kind: 'enter-guest', name, uuid } : { kind: 'register', name, passwordHash: name },
      );
      return;
    }
    const actor = this.#pick(accounts);
    const group = this.#pick(groups);
    if (mayDelete && this.#random.below(40) === 0) {
      const removals: Command[] = [
        { kind: 'delete-account', name: actor.name },
        { kind: 'leave-group', name: group },
      ];
      world.raw(this.#pick(removals), actor.id);
      return;
    }
    const to = this.#pick([`#${group}`, '#lobby', this.#pick(accounts).name, this.#pick(accounts).name]);
    const commands: Command[] = [
      textTo(to, name),
      { ...textTo(to, name), wantsReceipt: true },
      { ...textTo(to, name), replyTo: 1, thread: { rootAuthor: actor.id, mentioned: [] } },
      { kind: 'create-group', name: group, passwordHash: null },
      { kind: 'join-group', name: group, seen: null, create: true, passwordHash: null },
      { kind: 'rename-group', name: group, newName: this.#pick([...groups, group.toUpperCase()]) },
      { kind: 'describe-group', name: group, topic: name },
      { kind: 'set-group-retention', name: group, ageMs: 86_400_000 * (1 + this.#random.below(9)) },
      { kind: 'set-status', text: this.#pick([name, '']) },
      ...this.#within(actor.id),
    ];
    const { length } = commands;
    if (this.#random.below(3 * length) > 0) world.raw(this.#pick(commands), actor.id);
    else world.raw({ kind: 'set-access', account: actor.id, disabled: this.#random.below(3) === 0 });
  }

  /** Commands for one of the account's conversations. */
  #within(account: number): readonly Command[] {
    const own = [...this.world.machine.conversationsOf(account)];
    if (own.length === 0) return [];
    const conversation = this.#pick(own).id;
    const history = this.world.history(conversation);
    if (history.length === 0) return [];
    const message = this.#pick(history);
    const { sequence } = message;
    const isSet = this.#random.below(3) > 0;
    return [
      { kind: 'advance-cursors', cursors: [{ account, conversation, delivered: sequence, read: sequence }] },
      { kind: 'acknowledge', messages: [{ account, conversation, sequence }], receipts: [] },
      { kind: 'set-preferences', conversation, change: { favourite: isSet } },
      { kind: 'pin', message, pinned: isSet },
      { kind: 'react', message, reaction: '👍', present: isSet },
    ];
  }

  #pick<Item>(items: readonly Item[]): Item {
    return items[this.#random.below(items.length)] as Item;
  }
}
