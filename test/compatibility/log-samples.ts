/** Samples of everything that a released program may have written to the log, and a short history that creates a row of each kind. */
import type { Proposal } from '../../src/chat/commands/proposal-codec.ts';
import type { Command } from '../../src/chat/commands/registry.ts';
import type { MessageBody, Receipt, RejectionCode } from '../../src/chat/vocabulary/types.ts';

const session = (digit: string): string => digit.repeat(32);
const hash = (digit: string): string => digit.repeat(64);
const uuid = (digit: string): string => `00000000-0000-4000-8000-00000000000${digit}`;
const text = (said: string): MessageBody => ({ kind: 'text', text: said });
const file = { name: 'plan.txt', type: 'text/plain', bytes: 300_000, manifest: hash('f') };
const message = { conversation: 'd:1:2', sequence: 1, index: 7, from: 1 };
const plainSend = { kind: 'send', to: 'bob', replyTo: null, wantsReceipt: false } as const;

/** Every kind, in each form with an encoding of its own. */
export const commands: { readonly [Kind in Command['kind']]: readonly Extract<Command, { kind: Kind }>[] } = {
  register: [
    { kind: 'register', name: 'ann', passwordHash: '$argon2id$x' },
    { kind: 'register', name: 'ann', passwordHash: 'h', uuid: uuid('1') },
    {
      kind: 'register',
      name: 'анна',
      passwordHash: 'h',
      uuid: uuid('1'),
      displayName: 'Ann Lee',
      email: 'ann@example.org',
      invitation: hash('a'),
      names: 'unicode',
    },
  ],
  login: [
    { kind: 'login', account: 1, credential: 3 },
    {
      kind: 'login',
      account: 300,
      credential: 1,
      previous: { session: session('1'), secretHash: hash('1') },
    },
  ],
  logout: [{ kind: 'logout' }],
  'delete-account': [{ kind: 'delete-account', name: 'ann' }],
  send: [
    { ...plainSend, body: text('hi 💬') },
    { ...plainSend, body: text('x'.repeat(200)), replyTo: 3 },
    { ...plainSend, to: '#team', body: text('yes'), wantsReceipt: true },
    { ...plainSend, body: { kind: 'text', text: 'built', via: 'ci' } },
    { ...plainSend, body: { kind: 'file', file } },
    { ...plainSend, body: { kind: 'text', text: 'waves', manner: 'action' } },
    { ...plainSend, body: text('yes'), replyTo: 1, thread: { rootAuthor: 2, mentioned: [3] } },
  ],
  'set-status': [{ kind: 'set-status' }, { kind: 'set-status', text: 'away', emoji: '🌴', quietUntilMs: 5 }],
  'set-picture': [{ kind: 'set-picture', picture: '/9j/AAAA' }],
  'set-preferences': [
    { kind: 'set-preferences', conversation: 'g:7', change: { notify: 'none', hiddenAt: 0 } },
  ],
  'advance-devices': [{ kind: 'advance-devices', cursors: [{ account: 1, device: 'phone', index: 9 }] }],
  pin: [{ kind: 'pin', message, pinned: true }],
  'mark-thread': [{ kind: 'mark-thread', conversation: 'g:7', sequence: 1, read: 3, follow: false }],
  'describe-group': [{ kind: 'describe-group', name: 'team', topic: '' }],
  'set-group-private': [{ kind: 'set-group-private', name: 'team', isPrivate: true }],
  'set-moderator': [{ kind: 'set-moderator', name: 'team', member: 'bob', isModerator: true }],
  'create-group-link': [{ kind: 'create-group-link', name: 'team', codeHash: hash('c'), lifetimeMs: 9 }],
  'revoke-group-links': [{ kind: 'revoke-group-links', name: 'team' }],
  'join-by-link': [{ kind: 'join-by-link', conversation: 'g:7', codeHash: hash('c') }],
  'open-conversation': [{ kind: 'open-conversation', users: ['bob', 'cy'] }],
  'lease-upload': [
    {
      kind: 'lease-upload',
      manifest: hash('f'),
      bytes: 300_000,
      quota: { fileBytes: 2 ** 28, accountBytes: 2 ** 32, clusterBytes: 2 ** 36 },
    },
  ],
  'cancel-upload': [{ kind: 'cancel-upload', manifest: hash('f') }],
  'send-file': [
    { kind: 'send-file', to: 'bob', file, replyTo: null, complete: true },
    { kind: 'send-file', to: '#team', file, replyTo: 9, complete: false },
  ],
  'advance-cursors': [
    { kind: 'advance-cursors', cursors: [] },
    { kind: 'advance-cursors', cursors: [{ account: 2, conversation: 'd:1:2', delivered: 4, read: 3 }] },
  ],
  acknowledge: [
    {
      kind: 'acknowledge',
      messages: [{ account: 2, conversation: 'd:1:2', sequence: 4 }],
      receipts: [{ account: 1, number: 7 }],
    },
  ],
  'create-group': [
    { kind: 'create-group', name: 'team', passwordHash: null },
    { kind: 'create-group', name: 'team', passwordHash: 'h' },
  ],
  'announce-group': [{ kind: 'announce-group', name: 'far', address: { host: '10.0.0.1', port: 5555 } }],
  'join-group': [
    { kind: 'join-group', name: 'team', seen: null, create: true, passwordHash: 'h' },
    {
      kind: 'join-group',
      name: 'team',
      seen: { group: 'g:9', credential: 2 },
      create: false,
      passwordHash: null,
    },
  ],
  'leave-group': [{ kind: 'leave-group', name: 'team' }],
  'visit-group': [
    { kind: 'visit-group', name: 'team', entering: true },
    { kind: 'visit-group', name: 'team', entering: false },
  ],
  'rename-group': [{ kind: 'rename-group', name: 'team', newName: 'crew' }],
  'set-group-password': [
    { kind: 'set-group-password', name: 'team', passwordHash: 'h' },
    { kind: 'set-group-password', name: 'team', passwordHash: null },
  ],
  'remove-member': [{ kind: 'remove-member', name: 'team', member: 'bob' }],
  'transfer-group': [{ kind: 'transfer-group', name: 'team', owner: 'bob' }],
  'set-group-listener': [
    { kind: 'set-group-listener', name: 'team', port: 5555 },
    { kind: 'set-group-listener', name: 'team', port: null },
  ],
  'delete-group': [{ kind: 'delete-group', name: 'team' }],
  'edit-message': [{ kind: 'edit-message', message, text: 'better' }],
  'delete-message': [{ kind: 'delete-message', message }],
  react: [
    { kind: 'react', message, reaction: '👍', present: true },
    { kind: 'react', message, reaction: '👍', present: false },
  ],
  'set-group-retention': [
    { kind: 'set-group-retention', name: 'team', ageMs: null },
    { kind: 'set-group-retention', name: 'team', ageMs: 0 },
    { kind: 'set-group-retention', name: 'team', ageMs: 86_400_000 },
  ],
  retain: [
    { kind: 'retain', conversation: 'lobby', defaultMs: null },
    { kind: 'retain', conversation: 'lobby', defaultMs: 86_400_000 },
  ],
  import: [{ kind: 'import', record: { kind: 'deleted-account', uuid: uuid('9') } }],
  'create-token': [
    { kind: 'create-token', name: 'bot', hash: hash('b'), scopes: ['read', 'send'], lifetimeMs: null },
    { kind: 'create-token', name: 'bot', hash: hash('b'), scopes: ['admin'], lifetimeMs: 86_400_000 },
  ],
  'revoke-token': [{ kind: 'revoke-token', token: 12 }],
  'enter-token': [{ kind: 'enter-token', hash: hash('b') }],
  'note-token-uses': [{ kind: 'note-token-uses', tokens: [12, 13] }],
  'set-role': [
    { kind: 'set-role', account: 1, administrator: true },
    { kind: 'set-role', account: 1, administrator: false },
  ],
  'note-action': [
    {
      kind: 'note-action',
      by: { kind: 'account', account: 1, name: 'ann' },
      action: 'unlock',
      subject: 'bob',
      node: 2,
      joins: false,
    },
    { kind: 'note-action', by: { kind: 'operator' }, action: 'import', subject: '', node: 1, joins: true },
    { kind: 'note-action', by: { kind: 'page' }, action: 'kill', subject: 'node 1', node: 1, joins: false },
  ],
  'note-outcome': [{ kind: 'note-outcome', action: 20, outcome: 'done' }],
  'derive-session': [{ kind: 'derive-session', session: session('3'), secretHash: hash('3') }],
  'create-hook': [
    { kind: 'create-hook', to: '#team', name: 'ci', url: null },
    { kind: 'create-hook', to: 'bob', name: 'log', url: 'https://example.org/in' },
    {
      kind: 'create-hook',
      to: '#team',
      name: 'bot',
      url: 'https://example.org/in',
      bot: { command: 'deploy', description: 'Ships', form: 'slack' },
    },
  ],
  'remove-hook': [{ kind: 'remove-hook', hook: 21 }],
  'resume-hook': [{ kind: 'resume-hook', hook: 21 }],
  'post-to-hook': [
    { kind: 'post-to-hook', hook: 21, text: 'built' },
    { kind: 'post-to-hook', hook: 21, text: 'built', extras: { buttons: [], thread: null, onlyFor: 2 } },
  ],
  'answer-hook': [
    {
      kind: 'answer-hook',
      hook: 21,
      sequence: 5,
      text: 'Sure?',
      extras: {
        buttons: [{ id: 'y', label: 'Yes', style: 'danger', action: 'y', value: '7' }],
        thread: 3,
        onlyFor: null,
      },
    },
  ],
  'press-button': [
    { kind: 'press-button', conversation: 'g:7', sequence: 6, button: 'y', label: 'Yes', via: 'bot' },
  ],
  'subscribe-push': [{ kind: 'subscribe-push', id: 'ab', sealed: 'cd', hasContent: true }],
  'unsubscribe-push': [{ kind: 'unsubscribe-push', id: 'ab' }],
  'note-push': [{ kind: 'note-push', cursor: 40, ended: [{ id: 'ab', index: 30 }] }],
  'purge-account': [{ kind: 'purge-account', account: 2 }],
  'purge-group': [{ kind: 'purge-group', group: 'g:7' }],
  'note-hooks': [
    {
      kind: 'note-hooks',
      hooks: [{ hook: 21, cursor: 5, failures: 2, fault: 'status 500', suspended: false }],
    },
  ],
  'change-password': [{ kind: 'change-password', credential: 1, passwordHash: 'h2' }],
  rehash: [{ kind: 'rehash', account: 1, credential: 1, passwordHash: 'h3' }],
  'set-profile': [
    { kind: 'set-profile' },
    { kind: 'set-profile', displayName: 'Ann', email: null },
    { kind: 'set-profile', displayName: null, email: 'ann@example.org' },
  ],
  'enter-guest': [
    { kind: 'enter-guest', name: 'visitor', uuid: uuid('2') },
    { kind: 'enter-guest', name: 'гость', uuid: uuid('2'), names: 'unicode' },
  ],
  'renew-guests': [{ kind: 'renew-guests', accounts: [30, 31] }],
  'register-bearer': [
    { kind: 'register-bearer', secretHash: hash('c'), uuid: uuid('3') },
    { kind: 'register-bearer', secretHash: hash('c'), uuid: uuid('3'), invitation: hash('a') },
  ],
  'create-invitation': [
    { kind: 'create-invitation', codeHash: hash('a'), uses: 2, lifetimeMs: 86_400_000 },
    { kind: 'create-invitation', codeHash: hash('b'), uses: 1, lifetimeMs: 1, administrator: 'yes' },
  ],
  'note-attempts': [{ kind: 'note-attempts', attempts: [{ key: 'a:1', failures: 3, cleared: true }] }],
  'set-access': [{ kind: 'set-access', account: 1, disabled: true }],
  'end-sessions': [{ kind: 'end-sessions', account: 1 }],
  'remove-account': [{ kind: 'remove-account', account: 1 }],
  'note-seen': [{ kind: 'note-seen', accounts: [{ account: 1, seenMs: 1_700_000_000_000 }] }],
  'create-reset': [{ kind: 'create-reset', account: 1, codeHash: hash('d'), lifetimeMs: 86_400_000 }],
  'reset-password': [{ kind: 'reset-password', account: 1, codeHash: hash('d'), passwordHash: 'h4' }],
  'add-member': [{ kind: 'add-member', name: 'team', member: 'bob' }],
  'admit-member': [{ kind: 'admit-member', name: 'team', account: 2 }],
  'enter-identity': [
    {
      kind: 'enter-identity',
      identity: 'https://id.example.org 7',
      name: 'zoe',
      uuid: uuid('4'),
      mayRegister: true,
    },
    {
      kind: 'enter-identity',
      identity: 'https://id.example.org 7',
      name: 'zoe',
      displayName: 'Zoë Müller',
      email: 'zoe@example.org',
      uuid: uuid('4'),
      mayRegister: false,
      role: 'administrator',
    },
  ],
};

/** Nodes propose these themselves, without a request number, so no fingerprint is stored. */
export const ofNodes: ReadonlySet<string> = new Set<Command['kind']>([
  'set-group-listener',
  'advance-cursors',
  'acknowledge',
]);

const first = { session: session('1'), secretHash: hash('1'), sequence: 1, lowest: 1 };
const logout = { kind: 'logout' } as const;

/** Every kind of proposer. */
export const proposals: readonly Proposal[] = [
  { numbering: first, actor: null, command: logout },
  { numbering: first, actor: { account: 1, session: session('1') }, command: logout },
  { numbering: null, actor: { account: 1, session: session('2') }, command: logout },
  { numbering: null, actor: { account: 1, session: null }, command: logout },
  { numbering: null, actor: { account: 1, session: null, credential: 2 }, command: logout },
  { numbering: null, actor: { account: 1, session: null, token: 12 }, command: logout },
  { numbering: null, actor: { account: 1, session: null, hook: 21 }, command: logout },
  { numbering: null, actor: null, command: { kind: 'asked', key: null, command: logout } },
  { numbering: null, actor: null, command: { kind: 'asked', key: '5'.repeat(32), command: logout } },
];

const aboutGroup = { group: 'g:9', name: 'team' };
export const receipts: {
  readonly [Kind in Receipt['kind']]: readonly (Receipt & { readonly kind: Kind })[];
} = {
  registered: [{ kind: 'registered', account: 1, name: 'ann' }],
  'logged-in': [{ kind: 'logged-in', account: 1, name: 'ann' }],
  'logged-out': [{ kind: 'logged-out' }],
  'account-deleted': [{ kind: 'account-deleted', account: 1, name: 'ann' }],
  sent: [
    {
      kind: 'sent',
      conversation: 'd:1:2',
      sequence: 1,
      index: 7,
      to: 2,
      number: 4,
      sentMs: 1_700_000_000_000,
    },
    { kind: 'sent', conversation: 'g:9', sequence: 1, index: 7, to: null, number: 4, sentMs: 0 },
  ],
  'upload-leased': [{ kind: 'upload-leased', manifest: hash('f'), bytes: 9 }],
  'upload-cancelled': [{ kind: 'upload-cancelled', manifest: hash('f') }],
  'cursors-advanced': [{ kind: 'cursors-advanced' }],
  'group-created': [{ kind: 'group-created', ...aboutGroup }],
  'group-announced': [{ kind: 'group-announced', ...aboutGroup }],
  'group-joined': [{ kind: 'group-joined', ...aboutGroup }],
  'group-left': [{ kind: 'group-left', ...aboutGroup }],
  'group-visited': [{ kind: 'group-visited', ...aboutGroup }],
  'group-changed': [{ kind: 'group-changed', ...aboutGroup }],
  'member-removed': [{ kind: 'member-removed', ...aboutGroup }],
  'group-deleted': [{ kind: 'group-deleted', ...aboutGroup }],
  amended: [{ kind: 'amended', conversation: 'd:1:2', sequence: 1, revision: 2, index: 9 }],
  retained: [
    { kind: 'retained', conversation: 'lobby', first: 4, more: true },
    { kind: 'retained', conversation: 'lobby', first: 4, more: false },
  ],
  imported: [
    { kind: 'imported', account: 3, conversation: null },
    { kind: 'imported', account: null, conversation: 'g:9' },
  ],
  'token-created': [
    { kind: 'token-created', token: 12, expiresMs: null },
    { kind: 'token-created', token: 12, expiresMs: 1_700_000_000_000 },
  ],
  'token-revoked': [{ kind: 'token-revoked', token: 12 }],
  'token-entered': [{ kind: 'token-entered', account: 1, name: 'ann', token: 12 }],
  'action-noted': [{ kind: 'action-noted', action: 20 }],
  'session-derived': [{ kind: 'session-derived', session: session('3') }],
  'hook-created': [{ kind: 'hook-created', hook: 21 }],
  'hook-removed': [{ kind: 'hook-removed', hook: 21 }],
  'hook-resumed': [{ kind: 'hook-resumed', hook: 21 }],
  'password-changed': [{ kind: 'password-changed' }],
  'profile-set': [{ kind: 'profile-set' }],
  'guest-entered': [{ kind: 'guest-entered', account: 30, name: 'visitor' }],
  'bearer-registered': [{ kind: 'bearer-registered', account: 31, name: 'x'.repeat(20) }],
  noted: [{ kind: 'noted' }],
};

/** In the order of their numbers in stored answers. */
export const rejections: readonly RejectionCode[] = [
  'BAD_REQUEST',
  'BAD_NAME',
  'TOO_LONG',
  'NAME_TAKEN',
  'BAD_CREDENTIALS',
  'AUTH_REQUIRED',
  'ALREADY_LOGGED_IN',
  'DENIED',
  'UNKNOWN_USER',
  'CONFLICT',
  'STALE_SEQUENCE',
  'SESSION_EXPIRED',
  'TOO_MANY_IN_FLIGHT',
  'TOO_LARGE',
  'QUOTA_EXCEEDED',
  'BAD_EMAIL',
  'EMAIL_TAKEN',
  'BAD_DISPLAY_NAME',
  'INVITATION_INVALID',
  'NAME_CONFUSABLE',
  'LIMIT_REACHED',
  'UNKNOWN_GROUP',
  'BAD_GROUP_NAME',
  'GROUP_TAKEN',
  'GROUP_PASSWORD_WRONG',
  'ALREADY_MEMBER',
  'NOT_A_MEMBER',
  'GROUP_FULL',
  'TOO_MANY_GROUPS',
  'TOO_MANY_PENDING',
  'UNKNOWN_MESSAGE',
  'UNKNOWN_UPLOAD',
  'UPLOAD_INCOMPLETE',
  'UNKNOWN_TOKEN',
  'TOKEN_INVALID',
  'TOO_MANY_REACTIONS',
  'UNKNOWN_HOOK',
];

const ann = { account: 1, session: null } as const;
const bob = { account: 2, session: null } as const;
const by = (actor: Proposal['actor'], command: Command): Proposal => ({ numbering: null, actor, command });
const one = <Kind extends Command['kind']>(kind: Kind, at = 0): Command => commands[kind][at] ?? logout;

/** Entries from index 1 on. All are accepted. */
export const history: readonly Proposal[] = [
  by(null, { kind: 'register', name: 'ann', passwordHash: 'h', uuid: uuid('1'), email: 'ann@example.org' }),
  by(null, { kind: 'register', name: 'bob', passwordHash: 'h', uuid: uuid('2'), displayName: 'Bob' }),
  { numbering: first, actor: null, command: { kind: 'login', account: 1, credential: 1 } },
  {
    numbering: { ...first, sequence: 2 },
    actor: null,
    command: { ...plainSend, body: text('hi'), wantsReceipt: true },
  },
  by(bob, { ...plainSend, to: 'ann', body: text('hello'), replyTo: 1 }),
  by(bob, { ...plainSend, to: '#lobby', body: text('all') }),
  by(ann, { kind: 'create-group', name: 'team', passwordHash: 'h' }),
  by(bob, {
    kind: 'join-group',
    name: 'team',
    seen: { group: 'g:7', credential: 1 },
    create: false,
    passwordHash: null,
  }),
  by(null, one('set-group-listener')),
  by(bob, { ...plainSend, to: '#team', body: text('in the group') }),
  by(ann, one('announce-group')),
  by(ann, one('lease-upload')),
  by(ann, { kind: 'send-file', to: 'bob', file, replyTo: null, complete: true }),
  by(bob, one('lease-upload')),
  by(ann, {
    kind: 'edit-message',
    message: { conversation: 'd:1:2', sequence: 1, index: 4, from: 1 },
    text: 'hey',
  }),
  by(bob, {
    kind: 'react',
    message: { conversation: 'd:1:2', sequence: 1, index: 4, from: 1 },
    reaction: '👍',
    present: true,
  }),
  by(bob, { kind: 'delete-message', message: { conversation: 'g:7', sequence: 1, index: 10, from: 2 } }),
  by(ann, one('set-group-retention', 2)),
  by(null, one('create-invitation')),
  by(null, one('note-attempts')),
  by(ann, one('create-token')),
  { numbering: { ...first, session: session('2') }, actor: null, command: one('enter-token') },
  {
    numbering: null,
    actor: { account: 1, session: null, token: 21 },
    command: { kind: 'asked', key: '5'.repeat(32), command: { ...plainSend, body: text('once') } },
  },
  by(ann, { kind: 'create-hook', to: '#team', name: 'ci', url: null }),
  by(ann, { kind: 'create-hook', to: '#team', name: 'log', url: 'https://example.org/in' }),
  by(null, {
    kind: 'note-hooks',
    hooks: [{ hook: 25, cursor: 1, failures: 2, fault: 'status 500', suspended: false }],
  }),
  by(null, one('set-role')),
  by(null, one('note-action')),
  by(null, { kind: 'note-outcome', action: 28, outcome: 'done' }),
  by(null, one('enter-guest')),
  by(null, one('register-bearer')),
  {
    numbering: null,
    actor: { account: 1, session: session('1') },
    command: { kind: 'asked', key: null, command: one('derive-session') },
  },
  by(null, one('import')),
  by(null, {
    kind: 'advance-cursors',
    cursors: [{ account: 2, conversation: 'g:7', delivered: 1, read: 1 }],
  }),
  by(null, {
    kind: 'acknowledge',
    messages: [{ account: 2, conversation: 'd:1:2', sequence: 3 }],
    receipts: [],
  }),
];
