import type { Incoming } from '../../../protocol/irc/message.ts';
import type { Client } from '../client.ts';
import type { User } from '../user.ts';

/** A handler refuses by throwing: see `refusals.ts`. */
export type Command = {
  /** The parameters and one sentence, for HELP. */
  readonly usage: string;
  readonly help: string;
  readonly minParams?: number;
  /** Its specification has FAIL replies, so every client that sends it understands them. */
  readonly knowsFail?: true;
} & (
  | {
      /** Also before 001. */
      runAlways(client: Client, line: Incoming): Promise<void> | void;
    }
  | {
      /** A read barrier comes first. */
      readonly readsState?: true;
      run(user: User, line: Incoming): Promise<void> | void;
    }
);

export type Commands = Readonly<Record<string, Command>>;
