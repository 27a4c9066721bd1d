import type { Clock } from '../../base/clock.ts';
import type { AccountId } from '../../chat/vocabulary/types.ts';
import type { ChatView } from '../../chat/vocabulary/view.ts';
import { Coalescer } from '../../delivery/coalescer.ts';
import type { ProposeOwn } from '../requests/replies.ts';

/** How long a stopping node waits for the commit of the last cursors. */
export const commitMs = 1_000;

export interface Device {
  readonly account: AccountId;
  readonly device: string;
}

export interface DeviceCursor extends Device {
  readonly index: number;
}

/** Whether every node knows device cursors, notices, actions and reasons. */
export function supportsIrcFields(view: ChatView): boolean {
  return view.format >= 5;
}

/** The log index up to which each device has confirmed its messages. */
export class DeviceCursors extends Coalescer<DeviceCursor> {
  readonly #view: ChatView;

  constructor(clock: Clock, view: ChatView, proposeOwn: ProposeOwn) {
    super({
      clock,
      propose: async (cursors) => {
        const { kind } = await proposeOwn({ kind: 'advance-devices', cursors });
        return kind === 'applied';
      },
      keyOf: deviceKey,
      join: (known, cursor) => (cursor.index > known.index ? cursor : null),
      // Short, because the client may log in at another node at once.
      flushMs: 5,
      batchFacts: 1_024,
      waitingFacts: 65_536,
    });
    this.#view = view;
  }

  /** Undefined for a new device. */
  of(device: Device): number | undefined {
    const stored = this.#view.profiles.deviceCursor(device.account, device.device);
    return this.known(deviceKey(device)).reduce(
      (highest, { index }) => Math.max(highest ?? 0, index),
      stored,
    );
  }

  advance({ account, device }: Device, index: number): void {
    if (supportsIrcFields(this.#view)) this.add({ account, device, index });
  }

  /** The log index up to which failed nodes have sent messages to the device; 0 if none has. */
  presumed(device: Device): number {
    return this.of(presumedName(device)) ?? 0;
  }

  presume(cursor: DeviceCursor): void {
    if (cursor.index > (this.of(cursor) ?? 0)) this.advance(presumedName(cursor), cursor.index);
  }

  /** The log index up to which the device has the messages of its own account, since it wrote the last ones itself; 0 if none. */
  authored(device: Device): number {
    return this.of(authoredName(device)) ?? 0;
  }

  advanceAuthored(device: Device, index: number): void {
    this.advance(authoredName(device), index);
  }
}

/** Further cursors are stored as other devices. No login has their names, since its device follows the last `@`. */
function presumedName({ account, device }: Device): Device {
  return { account, device: `@${device}` };
}

function authoredName({ account, device }: Device): Device {
  return { account, device: `${device}@` };
}

export function deviceKey({ account, device }: Device): string {
  return `${account} ${device}`;
}
