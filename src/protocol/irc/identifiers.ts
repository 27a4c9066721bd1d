/** Nicks and message ids. */
import { deletedAccountName } from '../requests.ts';

/** A nick has no space, and no user name has brackets. */
const deletedNick = '[deleted-account]';

export function nickOf(name: string): string {
  return name === deletedAccountName ? deletedNick : name;
}

/** The address, as requests take it, of a nick or channel. */
export function addressOfTarget(target: string): string {
  return target === deletedNick ? deletedAccountName : target;
}

/** The same on every node. */
export function formatMsgid(conversation: string, sequence: number): string {
  return `${conversation.replaceAll(':', '-')}.${sequence}`;
}

/** Null unless the id belongs to the conversation. */
export function sequenceOfMsgid(msgid: string, conversation: string): number | null {
  const sequence = Number(/\.([1-9]\d{0,14})$/.exec(msgid)?.[1] ?? 0);
  return sequence > 0 && msgid === formatMsgid(conversation, sequence) ? sequence : null;
}
