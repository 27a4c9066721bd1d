export type LineDialect = 'messenger' | 'registry' | 'slash' | 'words' | 'pipe' | 'irc';

const messengerFields = new Set(['USR', 'ADD', 'LOG', 'LOGIN', 'PORT', 'MSG', 'OUT', 'QUIT']);

const registryWords = new Set([
  'REGISTER_GROUP',
  'GET_GROUP_LIST',
  'NEW_USER',
  'JOIN_GROUP',
  'LEAVE_GROUP',
  'SEND_MESSAGE',
  'GET_MESSAGES',
]);

/** Only with a space behind them. */
const wordsVerbs = new Set(['register', 'login', 'create-group', 'join-group', 'send-to-group', 'exit']);

const ircWords = new Set(['CAP', 'NICK', 'PASS', 'USER']);

export function detectDialect(firstLine: string): LineDialect {
  const bar = firstLine.indexOf('|');
  if (bar >= 0 && messengerFields.has(firstLine.slice(0, bar))) return 'messenger';
  const space = firstLine.indexOf(' ');
  const word = space < 0 ? firstLine : firstLine.slice(0, space);
  if (registryWords.has(word)) return 'registry';
  if (ircWords.has(word)) return 'irc';
  if (firstLine.startsWith('/')) return 'slash';
  // An empty line opens the menu of the words dialect.
  if (firstLine === '' || (space >= 0 && wordsVerbs.has(word))) return 'words';
  return 'pipe';
}

/** The reply to an invitation in every dialect. */
export const invitationTaken = 'OK';

/** The code of an invitation; null: another line. */
export function readInvitation(firstLine: string): string | null {
  return /^(?:invite |INVITE\|)([!-~]{1,128})$/.exec(firstLine)?.[1] ?? null;
}
