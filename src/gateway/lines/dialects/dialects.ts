import { unreachable } from '../../../base/assert.ts';
import type { Clock } from '../../../base/clock.ts';
import { PipeDialect } from '../../../dialects/pipe.ts';
import { SlashDialect } from '../../../dialects/slash.ts';
import { WordsDialect } from '../../../dialects/words.ts';
import type { LineDialect } from '../../../protocol/detect.ts';
import type { Address } from '../../../protocol/registry.ts';
import type { LineConnection, LineSession, OpenSession } from '../line-connection.ts';
import { type Dialect, DialectSession, type SessionDependencies } from './dialect-session.ts';
import { MessengerDialect } from './messenger.ts';
import { RegistryDialect } from './registry.ts';

export interface DialectOptions {
  readonly clock: Clock;
  readonly revealUnknownUser: boolean;
  readonly broadcastMs: number;
  /** Address of this node's chat port. */
  readonly home: Address;
  /** IRC has a session of its own. */
  readonly irc: { open(connection: LineConnection): LineSession };
}

/** Properties of a listener that its connections depend on. */
export interface Listener {
  /** It accepts one dialect only. */
  readonly fixed: boolean;
  readonly dialBack: boolean;
  /** The group that owns its port. */
  readonly group: string | null;
}

export const sharedListener: Listener = { fixed: false, dialBack: false, group: null };

/** Opens the sessions of all line dialects. */
export class Dialects {
  readonly #dependencies: SessionDependencies;
  readonly #options: DialectOptions;

  constructor(dependencies: SessionDependencies, options: DialectOptions) {
    this.#dependencies = dependencies;
    this.#options = options;
  }

  /** For the connections of one listener. */
  at(listener: Listener): OpenSession {
    return (name, connection) =>
      name === 'irc'
        ? this.#options.irc.open(connection)
        : new DialectSession(this.#dependencies, connection, name, (session) =>
            this.#open(name, session, listener),
          );
  }

  #open(name: Exclude<LineDialect, 'irc'>, session: DialectSession, listener: Listener): Dialect {
    const { clock, revealUnknownUser, broadcastMs, home } = this.#options;
    switch (name) {
      case 'pipe':
        return new PipeDialect(session, { revealUnknownUser });
      case 'messenger':
        return new MessengerDialect(session, { clock, dialBack: listener.dialBack });
      case 'slash':
        return new SlashDialect(session, { clock, broadcastMs, bareNames: listener.fixed });
      case 'words':
        return new WordsDialect(session);
      case 'registry':
        return new RegistryDialect(session, { group: listener.group, home });
      default:
        unreachable(name);
    }
  }
}
