import type { Clock } from '../../base/clock.ts';
import type { AccountId } from '../../chat/vocabulary/types.ts';
import type { ChatView } from '../../chat/vocabulary/view.ts';
import { Coalescer } from '../../delivery/coalescer.ts';
import type { ProposeOwn } from '../requests/replies.ts';

export interface Device {
  readonly account: AccountId;
  readonly device: string;
}

/** Whether every node knows device cursors, notices, actions and reasons. */
export function supportsIrcFields(view: ChatView): boolean {
  return view.format >= 5;
}

/** The log index up to which each device has confirmed its messages. */
export class DeviceCursors extends Coalescer<Device & { readonly index: number }> {
  /** Connections of this node that move a cursor. */
  connections = 0;
  readonly #view: ChatView;

  constructor(clock: Clock, view: ChatView, proposeOwn: ProposeOwn) {
    super({
      clock,
      propose: async (cursors) => {
        const { kind } = await proposeOwn({ kind: 'advance-devices', cursors });
        return kind === 'applied';
      },
      keyOf,
      join: (known, cursor) => (cursor.index > known.index ? cursor : null),
      // Short, because a crash repeats the messages of this time.
      flushMs: 5,
      batchFacts: 1_024,
      waitingFacts: 65_536,
    });
    this.#view = view;
  }

  /** Undefined for a new device. */
  of(device: Device): number | undefined {
    const stored = this.#view.profiles.deviceCursor(device.account, device.device);
    return this.known(keyOf(device)).reduce((highest, { index }) => Math.max(highest ?? 0, index), stored);
  }

  advance(device: Device, index: number): void {
    if (supportsIrcFields(this.#view)) this.add({ ...device, index });
  }
}

function keyOf({ account, device }: Device): string {
  return `${account} ${device}`;
}
