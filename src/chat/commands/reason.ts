/** The reason that somebody gives for leaving, removing, renaming or deleting. Events carry it; the state does not keep it. */
import { optional, text } from '../codecs/fields.ts';

interface WithReason {
  readonly reason?: string;
}

export const reason = optional('reason', text);

/** `since` of a command that required `format` before it had a reason. */
export function sinceReason(format: number): (command: WithReason) => number {
  return (command) => (command.reason === undefined ? format : 5);
}

export function commentOf(command: WithReason): { readonly comment?: string } {
  return command.reason === undefined ? {} : { comment: command.reason };
}
