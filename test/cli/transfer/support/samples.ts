/** A small export of each system. All begin on 25 March 2024 at 10:00 UTC, and hold one attachment where the system can. */
import { Binary, serialize } from 'bson';
import type { Files } from './imports.ts';

export const attachment = Buffer.from('the plan, page one');
export const json = (value: unknown): string => JSON.stringify(value, null, 1);
export const ms = (second: number): number => Date.UTC(2024, 2, 25, 10, 0, second);
export const ts = (second: number): string => `${ms(second) / 1_000}.000100`;

const slack = {
  'users.json': json([
    { id: 'U1', name: 'ida', profile: { real_name: 'Ida Grün', email: 'ida@example.org' } },
    { id: 'U2', name: 'jörg' },
    { id: 'U3', name: 'kim', deleted: true },
  ]),
  'channels.json': json([
    {
      id: 'C1',
      name: 'büro',
      creator: 'U2',
      members: ['U1', 'U2'],
      topic: { value: 'Q&amp;A' },
      pins: [{ id: ts(1) }],
    },
  ]),
  'groups.json': json([{ id: 'G1', name: 'board', members: ['U1'], purpose: { value: 'Money' } }]),
  'mpims.json': json([{ id: 'G2', name: 'mpdm-1', members: ['U1', 'U2', 'U3'] }]),
  'dms.json': json([
    { id: 'D1', members: ['U1', 'U2'] },
    { id: 'D2', members: ['U1', 'U3'] },
  ]),
  'büro/2024-03-25.json': json([
    { subtype: 'channel_join', user: 'U1', ts: ts(0), text: 'joined' },
    { user: 'U2', ts: ts(2), thread_ts: ts(1), text: 'a &lt; b', edited: { ts: ts(9) } },
    {
      user: 'U1',
      ts: ts(1),
      thread_ts: ts(1),
      text: '*Hi* <@U2>, see <https://example.org/a|this> :tada:',
      reactions: [{ name: '+1::skin-tone-2', users: ['U2'] }],
    },
    { bot_id: 'B1', username: 'builds', ts: ts(3), attachments: [{ pretext: 'passed' }] },
  ]),
  'board/2024-03-25.json': json([
    {
      user: 'U1',
      ts: ts(4),
      files: [{ id: 'F1', name: 'plan.txt', url_private: 'https://example.org/f?t=secret' }],
    },
  ]),
  'mpdm-1/2024-03-25.json': json([{ user: 'U3', ts: ts(5), subtype: 'me_message', text: 'waves' }]),
  'D1/2024-03-25.json': json([
    { user: 'U2', ts: ts(6), text: 'psst' },
    { bot_id: 'B1', ts: ts(7), text: 'failed' },
  ]),
  '__uploads/F1/plan.txt': attachment,
};

const teams = [{ name: 'one', channels: [{ name: 'board', roles: 'channel_admin' }] }];
const mattermost = {
  'import.jsonl': [
    ['version', 1],
    ['channel', { team: 'one', name: 'board', type: 'P', header: 'Two\nlines' }],
    ['user', { username: 'ida', teams }],
    ['user', { username: 'jo_', teams }],
    [
      'post',
      {
        team: 'one',
        channel: 'board',
        user: 'ida',
        message: 'Grüße, @jo_. `@jo_`',
        create_at: ms(1),
        is_pinned: true,
        reactions: [
          { user: 'ida', emoji_name: 'own' },
          { user: 'jo_', emoji_name: 'own' },
        ],
        replies: [
          {
            user: 'jo_',
            message: 'early',
            create_at: ms(0),
            edit_at: ms(5),
            attachments: [{ path: 'a/plan.txt' }],
          },
        ],
      },
    ],
    [
      'direct_post',
      {
        channel_members: ['ida', 'ida'],
        user: 'ida',
        message: 'note',
        props: { from_webhook: 'true', override_username: 'alarm' },
        create_at: ms(2),
      },
    ],
  ]
    .map(([type, value]) => JSON.stringify({ type, [String(type)]: value }))
    .join('\n'),
  'data/a/plan.txt': attachment,
};

export const rocketCollections: Readonly<Record<string, readonly object[]>> = {
  users: [
    { _id: 'a', username: 'ida' },
    { _id: 'b', username: 'jo', active: false },
  ],
  rocketchat_room: [
    { _id: 'r', t: 'c', name: 'inner', teamId: 'closed' },
    { _id: 'o', t: 'c', name: 'open' },
    { _id: 'd', t: 'd', uids: ['a', 'b'] },
  ],
  rocketchat_subscription: [{ rid: 'r', u: { _id: 'a' } }],
  rocketchat_message: [
    { _id: 'm0', rid: 'r', u: { _id: 'a' }, ts: new Date(ms(0)), msg: 'former', _hidden: true },
    {
      _id: 'm1',
      rid: 'r',
      u: { _id: 'a' },
      ts: new Date(ms(0)),
      msg: '*now*',
      editedAt: new Date(ms(9)),
      reactions: { ':tada:': { usernames: ['jo'] } },
    },
    { _id: 'm2', rid: 'r', u: { _id: 'b' }, ts: new Date(ms(1)), msg: 'yes', tmid: 'm1', pinned: true },
    {
      _id: 'm3',
      rid: 'r',
      u: { _id: 'a' },
      ts: new Date(ms(2)),
      msg: '[ ](https://example.org/group/inner?msg=m1) this',
    },
    { _id: 'm4', rid: 'd', u: { _id: 'a' }, ts: new Date(ms(3)), file: { _id: 'f', name: 'plan.txt' } },
  ],
  'rocketchat_uploads.chunks': [
    { files_id: 'f', n: 1, data: new Binary(attachment.subarray(4)) },
    { files_id: 'f', n: 0, data: new Binary(attachment.subarray(0, 4)) },
  ],
};
const rocketChat = Object.fromEntries(
  Object.entries(rocketCollections).map(([name, documents]) => [
    `dump/${name}.bson`,
    Buffer.concat(documents.map((each) => serialize(each))),
  ]),
);

const zulip = {
  'z/realm.json': json({
    zerver_userprofile: [
      { id: 1, full_name: 'Ida Grün' },
      { id: 2, full_name: 'Jo', role: 600 },
    ],
    zerver_stream: [{ id: 1, name: 'core team', invite_only: true }],
    zerver_recipient: [
      { id: 7, type: 2, type_id: 1 },
      { id: 8, type: 1, type_id: 1 },
    ],
    zerver_subscription: [
      { user_profile: 1, recipient: 7 },
      { user_profile: 2, recipient: 7, active: false },
    ],
    zerver_reaction: [{ message: 1, user_profile: 2, reaction_type: 'unicode_emoji', emoji_code: '1f389' }],
    zerver_realm: [{ string_id: 'one' }],
  }),
  'z/messages-000001.json': json({
    zerver_message: [
      { id: 1, sender: 1, recipient: 7, date_sent: ms(0) / 1_000, subject: 'Lunch', content: 'when?' },
      {
        id: 2,
        sender: 2,
        recipient: 7,
        date_sent: ms(1) / 1_000,
        subject: 'lunch',
        content: '@**Ida Grün** now',
      },
      {
        id: 3,
        sender: 2,
        recipient: 8,
        date_sent: ms(2) / 1_000,
        content: '[plan.txt](/user_uploads/2/x/plan.txt)',
      },
    ],
  }),
  'z/uploads/2/x/plan.txt': attachment,
};

const [ida, jo] = [
  { id: '1', name: 'ida', nickname: 'Ida Grün' },
  { id: '2', name: 'jo' },
];
const discord = {
  'a thread.json': json({
    guild: {},
    channel: { id: '10', type: 'GuildPublicThread', categoryId: '5', name: 'More' },
    messages: [
      {
        id: '12',
        type: 'Default',
        timestamp: '2024-03-25T10:00:02+00:00',
        author: jo,
        attachments: [{ url: 'media\\plan-1.txt', fileName: 'plan.txt' }],
      },
    ],
  }),
  'talk.json': json({
    guild: {},
    channel: { id: '5', type: 'GuildTextChat', name: '💬-talk' },
    messages: [
      {
        id: '10',
        type: 'Default',
        timestamp: '2024-03-25T12:00:00.5+02:00',
        author: ida,
        content: 'hi',
        isPinned: true,
        reactions: [{ emoji: { name: '🎉' }, users: [jo] }],
      },
      {
        id: '11',
        type: 'Reply',
        timestamp: '2024-03-25T10:00:01+00:00',
        author: jo,
        content: '@Ida Grün ho',
        mentions: [ida],
        reference: { messageId: '10' },
      },
    ],
  }),
  'media/plan-1.txt': attachment,
};

const fromIda = { type: 'message', from: 'Ида', from_id: 'user1' };
const telegram = {
  'result.json': json({
    chats: {
      list: [
        {
          id: 9,
          name: 'Club',
          type: 'private_supergroup',
          messages: [
            {
              id: 1,
              ...fromIda,
              date: '2024-03-25T13:00:00',
              date_unixtime: String(ms(0) / 1_000),
              text: [{ type: 'bold', text: 'big ' }, 'news'],
            },
            { id: 2, type: 'service', action: 'pin_message', message_id: 1 },
            {
              id: 3,
              ...fromIda,
              date: '2024-03-25T10:00:01',
              reply_to_message_id: 1,
              file: 'files/plan.txt',
              text: '',
            },
          ],
        },
        {
          id: 2,
          name: 'Jo',
          type: 'personal_chat',
          messages: [{ id: 1, ...fromIda, date: '2024-03-25T10:00:02', text: 'there?' }],
        },
      ],
    },
  }),
  'files/plan.txt': attachment,
};

const whatsApp = {
  'WhatsApp Chat - Club/_chat.txt': `[3/25/24, 10:00:00\u202fAM] Club: \u200eIda created this group
[3/25/24, 10:00:01\u202fAM] Ida Grün: *one*

two: three
\u200e[4/1/24, 12:00:00\u202fAM] ~\u202fJo: \u200e<attached: plan.txt>
[4/1/24, 1:00:00\u202fPM] Ida Grün: late \u200e<This message was edited>
`,
  'WhatsApp Chat - Club/plan.txt': attachment,
};

const irc = {
  'team.log': `--- Log opened Mon Mar 25 10:00:00 2024
10:00 -!- jo|away [jo@example.org] has joined #team
10:00 -!- ida changed the topic of #team to: Welcome
10:01 <@ida> \x02grün\x02 \x0304red
10:01 < Ida> ok
10:01 < Ida> ok
10:02 -NickServ(services@example.org)- private
--- Day changed Tue Mar 26 2024
00:05  * jo|away waves
`,
};

const sql = {
  'chat_messages.sql': `INSERT INTO messages VALUES (1,1,NULL,7,'grün',1711360800,0),(2,2,NULL,7,'yes','25.03.2024 10:00:01',1),
(3,1,2,NULL,'psst','2024-03-25T10:00:02Z',0);`,
  'chat_rooms.sql':
    "insert into rooms (room_id, title, is_private) values (7,'board',1);\ninsert into room_members (room_id, user_id) values (7,2);",
  'chat_users.sql': `INSERT INTO user (userid,username,pass) VALUES (1,'ida','pw'),(2,'jo','$2y$10$${'a'.repeat(53)}');`,
  'schema.sql':
    'CREATE TABLE messages (id int, sender_id int, to_user_id int, room_id int, body text, created_at text, reply_id int);',
};

export const samples = {
  slack,
  mattermost,
  rocketChat,
  zulip,
  discord,
  telegram,
  whatsApp,
  irc,
  sql,
} satisfies Record<string, Files>;
