import { limits } from '../../../base/limits.ts';
import { integer, optional, text } from '../../codecs/fields.ts';
import { isOneLine } from '../../names/profile-fields.ts';
import type { RejectionCode } from '../../vocabulary/types.ts';
import { command } from '../command.ts';
import { accept, reject } from '../context.ts';
import { isReaction } from '../messages/react.ts';

/** Absent: unchanged; empty or 0: removed. */
export const setStatus = command({
  kind: 'set-status',
  tag: 127,
  since: 5,
  by: 'account',
  fields: {
    text: optional('text', text),
    emoji: optional('emoji', text),
    quietUntilMs: optional('quiet', integer),
  },
  apply(context, command) {
    const { actor, tables } = context;
    const known = tables.profiles.of(actor.id);
    const {
      text: statusText = known.statusText,
      emoji: statusEmoji = known.statusEmoji,
      quietUntilMs = known.quietUntilMs,
    } = command;
    const error = statusError(statusText, statusEmoji);
    if (error !== null) return reject(error);
    tables.profiles.setStatus(actor.id, { statusText, statusEmoji, quietUntilMs });
    context.emit({ kind: 'changed', change: { what: 'person', account: actor.id } });
    return accept({ kind: 'profile-set' });
  },
});

export function statusError(statusText: string, statusEmoji: string): RejectionCode | null {
  if (statusText.length > limits.statusChars) return 'TOO_LONG';
  return isOneLine(statusText) && (statusEmoji === '' || isReaction(statusEmoji)) ? null : 'BAD_REQUEST';
}
