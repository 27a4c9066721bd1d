/** What the server announces: capabilities, ISUPPORT tokens and their limits. */
import { limits } from '../../base/limits.ts';

export const ircLimits = {
  topicChars: 390,
  keyBytes: 64,
  /** Away texts, real names, and reasons of PART, KICK, RENAME, REDACT and QUIT. */
  commentBytes: 200,
  monitoredNicks: 100,
  historyMessages: 100,
  multilineLines: 100,
} as const;

/** With the values that `CAP LS 302` shows. */
export const capabilities = {
  sasl: 'PLAIN',
  'server-time': '',
  'message-tags': '',
  batch: '',
  'echo-message': '',
  'labeled-response': '',
  'draft/chathistory': '',
  'draft/read-marker': '',
  'away-notify': '',
  'multi-prefix': '',
  'extended-join': '',
  'account-tag': '',
  'cap-notify': '',
  'userhost-in-names': '',
  'znc.in/self-message': '',
  'draft/multiline': `max-bytes=${limits.messageBytes},max-lines=${ircLimits.multilineLines}`,
  'draft/message-redaction': '',
  'draft/account-registration': 'before-connect',
  'draft/channel-rename': '',
  setname: '',
  'extended-monitor': '',
  'standard-replies': '',
  'no-implicit-names': '',
} as const;

export type Capability = keyof typeof capabilities;

export function isCapability(name: string): name is Capability {
  return Object.hasOwn(capabilities, name);
}

export const concatTag = 'draft/multiline-concat';

const tagCapabilities = new Map<string, Capability>([
  ['time', 'server-time'],
  ['account', 'account-tag'],
  ['batch', 'batch'],
  ['label', 'labeled-response'],
  [concatTag, 'draft/multiline'],
]);

/** The capability that a client needs to receive the tag. */
export function capabilityOfTag(tag: string): Capability {
  return tagCapabilities.get(tag) ?? 'message-tags';
}

/** One list for each 005 line, which holds at most 13 tokens. */
export function supportTokens(network: string): readonly (readonly string[])[] {
  return [
    [
      `NETWORK=${network}`,
      'CASEMAPPING=ascii',
      'CHANTYPES=#',
      'PREFIX=(ov)@+',
      'CHANMODES=,k,,nt',
      `NICKLEN=${limits.nameMaxChars}`,
      `CHANNELLEN=${limits.groupNameMaxChars + 1}`,
      `TOPICLEN=${ircLimits.topicChars}`,
      `KEYLEN=${ircLimits.keyBytes}`,
      `AWAYLEN=${ircLimits.commentBytes}`,
      `KICKLEN=${ircLimits.commentBytes}`,
    ],
    [
      `MONITOR=${ircLimits.monitoredNicks}`,
      `CHATHISTORY=${ircLimits.historyMessages}`,
      'MSGREFTYPES=msgid,timestamp',
      'ELIST=MNU',
      'TARGMAX=PRIVMSG:1,NOTICE:1,KICK:1,NAMES:1',
      'WHOX',
      'UTF8ONLY',
      'CLIENTTAGDENY=*,-reply,-draft/reply,-draft/react,-draft/unreact,-typing',
    ],
  ];
}
