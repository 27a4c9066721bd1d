/** English texts of the chat. Other languages must have the same keys. */

import type { ErrorCode } from '../../base/errors.ts';
import { accountTexts } from './en/account.ts';
import { conversationsTexts } from './en/conversations.ts';
import { messagesTexts } from './en/messages.ts';

export const en = {
  code: 'en',
  name: 'English',
  ...accountTexts,
  ...conversationsTexts,
  ...messagesTexts,
  failover: {
    connecting: (node: number | null) =>
      node === null ? 'Connecting…' : `Lost the connection to node ${node}. Reconnecting…`,
    unreachable: 'No majority of nodes is reachable. Your messages are kept and sent later.',
    electing: 'Electing a new leader…',
    nodeDown: (node: number) => `Node ${node} went down`,
    reconnected: 'Reconnected',
    leaderChanged: 'Leader changed',
    leader: (node: number) => `node ${node} is the leader`,
    retried: (count: number) => (count === 1 ? '1 request retried' : `${count} requests retried`),
    nothingLost: 'nothing was lost',
    unknownOutcomes: (count: number) =>
      count === 1 ? '1 message has an unknown outcome' : `${count} messages have an unknown outcome`,
    sessionLost: 'Your session has ended.',
  },
  connection: {
    details: (node: number, leader: number | null) =>
      leader === node
        ? `Connected to node ${node}, the leader`
        : `Connected to node ${node}; leader: node ${leader ?? '?'}`,
    connected: 'Connected',
    none: 'Not connected',
  },
  copy: {
    copy: 'Copy',
    copied: 'Copied.',
    notCopied: 'Press Ctrl+C to copy the selected text.',
  },
  help: {
    title: 'Keyboard shortcuts',
    keys: [
      ['Ctrl K', 'jump to a conversation, person or group'],
      ['Ctrl Shift F', 'search messages'],
      ['Alt ↓ / Alt ↑', 'next or previous conversation'],
      ['Alt Shift ↓', 'next unread conversation'],
      ['Alt Shift U', 'catch up on everything unread'],
      ['Alt Shift H', 'threads'],
      ['Enter', 'send'],
      ['Shift Enter', 'new line'],
      ['Ctrl B, Ctrl I, Ctrl E', 'bold, italic, code'],
      ['↑ in an empty field', 'edit your last message'],
      ['Esc', 'cancel reply or edit; jump to latest message; close'],
      ['Ctrl ↑, then ↑ ↓', 'move between messages'],
      ['T, R, + on a message', 'reply in thread, quote, react'],
      ['E, P, U, Del on a message', 'edit, pin, mark unread, delete'],
      ['Ctrl U', 'attach files'],
      ['Ctrl / or ?', 'show this help'],
    ] as readonly (readonly [string, string])[],
  },
  dialog: { close: 'Close', yes: 'Yes', no: 'No' },
  /** Empty: the texts of `errorTable` are English. */
  errors: {} as Partial<Record<ErrorCode, string>>,
};

export type Catalogue = typeof en;
