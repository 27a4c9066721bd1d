import type { Asked, Proposal } from '../../chat/commands/proposal-codec.ts';
import type { Command } from '../../chat/commands/registry.ts';
import type { Actor, Numbering } from '../../chat/vocabulary/types.ts';
import type { ConnectionContext } from '../connections/context.ts';

/** Adds to a command who asks, and what identifies a retry. */
export function proposalOf(
  context: ConnectionContext,
  command: Command,
  numbering: Numbering | null,
): Proposal {
  return {
    numbering,
    actor: actorOf(context),
    command: numbering === null ? askedBy(context, command) : command,
  };
}

function actorOf({ identity, session }: ConnectionContext): Actor | null {
  if (identity === null) return null;
  const { account, credential, token, hook } = identity;
  if (session !== null) return { account, session };
  if (token !== undefined) return { account, session, token: token.id };
  if (hook !== undefined) return { account, session, hook };
  return credential === undefined ? { account, session } : { account, session, credential };
}

function askedBy({ identity, httpRequest }: ConnectionContext, command: Command): Command | Asked {
  return httpRequest === null || identity === null
    ? command
    : { kind: 'asked', key: httpRequest.key, command };
}
