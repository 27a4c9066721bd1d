/** Data of older systems: import and export of the JSON database of the messenger, import of MySQL dumps. */
import t from 'tap';
import { CodedError } from '../../../src/base/errors.ts';
import { DatabaseWriter } from '../../../src/cli/transfer/json-database.ts';
import { DumpReader, type DumpRow } from '../../../src/cli/transfer/readers/sql-statements.ts';
import { textTo, World } from '../../chat/support/world.ts';
import { PlainHasher } from '../../harness/gateway.ts';
import { exported, importInto, targetOf } from '../../harness/transfer.ts';
import { importFiles, transcript } from './support/imports.ts';

const database = {
  user_list: [
    { username: 'user', password: 'pw', display_name: 'The User' },
    { username: 'user2', password: 'pw', display_name: '' },
  ],
  message_list: [
    { number: 1, from: 'user', to: 'user2', text: 'hello | there', delivered: true },
    { number: 2, from: 'user', to: 'user2', text: 'anybody?', delivered: false },
    { number: 1, from: 'user2', to: 'user', text: 'yes', delivered: true },
    { number: 3, from: 'user', to: 'user2', text: 'late', delivered: true },
  ],
  notification_list: [{ from: 'user', to: 'user2', number: 1 }],
};

async function importDatabase(text: string): Promise<World> {
  const world = new World();
  const report = await importFiles(world, { db: text });
  if (report.refused > 0) throw new Error(report.problems.join('; '));
  return world;
}

async function exportDatabase(world: World): Promise<typeof database> {
  const writer = new DatabaseWriter();
  for (const line of await exported(world)) writer.add(line);
  return JSON.parse(JSON.stringify(writer.database));
}

t.test('json database: imports users with hashed passwords, messages and receipts', async (t) => {
  const world = await importDatabase(JSON.stringify(database));
  const user = world.machine.accountByName('user');
  t.match(user, { displayName: 'The User', passwordHash: 'plain pw' }, 'the plain-text password is hashed');
  t.same(
    world
      .history(world.machine.directConversation(user?.id ?? 0, world.machine.accountByName('user2')?.id ?? 0))
      .map(({ body }) => (body.kind === 'text' ? body.text : null)),
    ['hello | there', 'anybody?', 'yes', 'late'],
  );
  t.same(
    world.machine.receiptsOf(user?.id ?? 0).map(({ number }) => number),
    [1],
    'a notification becomes a pending receipt for the sender',
  );
  const { result } = world.raw(textTo('user2', 'sending after a load works'), user?.id ?? 0);
  t.match(result, { ok: true, receipt: { kind: 'sent', number: 4, sequence: 5 } });
});

t.test('json database: export and import preserve the state', async (t) => {
  const first = await exportDatabase(await importDatabase(JSON.stringify(database)));
  t.same(first.message_list, database.message_list);
  t.same(first.notification_list, database.notification_list);
  t.same(
    first.user_list.map(({ username, display_name: shown }) => [username, shown]),
    [
      ['user', 'The User'],
      ['user2', ''],
    ],
  );
  t.notMatch(JSON.stringify(first), '"pw"', 'contains no plain-text password');
  const hashed = {
    ...first,
    user_list: first.user_list.map((user) => ({ ...user, password: '$argon2id$x' })),
  };
  const second = await exportDatabase(await importDatabase(JSON.stringify(hashed)));
  t.same(second, hashed, 'an existing hash is kept');
});

t.test('json database: export and import keep the order of messages from several senders', async (t) => {
  const order = ['b', 'c', 'b', 'd', 'c', 'D'];
  const counts = new Map<string, number>();
  const message_list = order.map((from, at) => {
    const number = (counts.get(from.toLowerCase()) ?? 0) + 1;
    counts.set(from.toLowerCase(), number);
    return { number, from, to: 'a', text: `${at}`, delivered: false };
  });
  const user_list = ['a', 'b', 'c', 'd'].map((username) => ({
    username: `${username}${username}`,
    password: 'pw',
  }));
  const doubled = message_list.map((message) => ({ ...message, from: message.from.repeat(2), to: 'aa' }));
  const world = await importDatabase(JSON.stringify({ user_list, message_list: doubled }));
  const textsOf = ({ message_list: list }: typeof database): string => list.map(({ text }) => text).join('');
  const first = await exportDatabase(world);
  t.equal(textsOf(first), '012345');
  t.same(
    first.message_list.map(({ from }) => from),
    ['bb', 'cc', 'bb', 'dd', 'cc', 'dd'],
    'a name in another letter case is the same user',
  );
  const again = await importDatabase(JSON.stringify(first));
  t.equal(textsOf(await exportDatabase(again)), '012345');
  const waiting = [...again.machine.conversationsOf(again.machine.accountByName('aa')?.id ?? 0)]
    .flatMap(({ id }) => again.history(id))
    .sort((a, b) => a.index - b.index);
  t.equal(waiting.map(({ body }) => (body.kind === 'text' ? body.text : '')).join(''), '012345');
});

t.test('json database: importing the same file twice creates no duplicates', async (t) => {
  const world = await importDatabase(JSON.stringify(database));
  const report = await importFiles(world, { copy: JSON.stringify(database) });
  t.equal(report.refused, 0);
  t.same((await exportDatabase(world)).message_list, database.message_list);
});

t.test('json database: reads the keys that the program itself writes, in both versions', async (t) => {
  const [ida, jo] = ['ida', 'Jo Lee'].map((name) => ({
    _User__username: name,
    _User__password: 'pw',
    _User__email: name,
  }));
  const messages = [
    { _Message__id: '000007', _Message__user_from: ida, _Message__user_to: jo, _Message__content: 'one' },
    { id: '000008', user_from: jo, user_to: ida, content: 'two' },
  ];
  for (const db of [
    { user_list: [ida, jo], message_list: messages },
    { user_dict: [ida, jo], messages_dict: messages },
  ]) {
    t.same((await exportDatabase(await importDatabase(JSON.stringify(db)))).message_list, [
      { number: 7, from: 'ida', to: 'jo.lee', text: 'one', delivered: false },
      { number: 8, from: 'jo.lee', to: 'ida', text: 'two', delivered: false },
    ]);
  }
});

t.test('json database: names the place of a malformed record', async (t) => {
  const db = JSON.stringify({
    user_list: [{ _name: 'a' }],
    message_list: [{ number: -1, from: 'a', to: 'b' }],
  });
  t.match((await importFiles(new World(), { db })).problems, [
    /user_list\.0: username is missing; there is _name/,
    /message_list\.0: number is "-1"/,
  ]);
});

function readRows(text: string, size = text.length): readonly DumpRow[] {
  const rows: DumpRow[] = [];
  const reader = new DumpReader(new Map(), (row) => rows.push(row));
  for (let at = 0; at < text.length; at += size) reader.push(text.slice(at, at + size));
  if (!reader.end()) throw new Error('cut');
  return rows;
}

const dump = String.raw`-- MySQL dump 10.13
DROP TABLE IF EXISTS ${'`users`'};
CREATE TABLE ${'`users`'} (
  ${'`id`'} int NOT NULL AUTO_INCREMENT,
  ${'`name`'} varchar(45) DEFAULT NULL,
  ${'`email`'} varchar(45) DEFAULT NULL,
  ${'`password`'} varchar(45) DEFAULT NULL,
  PRIMARY KEY (${'`id`'})
) ENGINE=InnoDB;
INSERT INTO ${'`users`'} VALUES (1,'dana','dana@example.org','secret'),(2,'eli','eli@example.org','it\'s, (odd)');
CREATE TABLE ${'`groupchat`'} (
  ${'`id`'} varchar(45) NOT NULL,
  ${'`name`'} varchar(45) DEFAULT NULL,
  ${'`password`'} varchar(45) DEFAULT NULL
) ENGINE=InnoDB;
INSERT INTO ${'`groupchat`'} VALUES ('club','The Club','letmein');
INSERT INTO ${'`messages`'} (${'`sender_name`'}, ${'`group_id`'}, ${'`text`'}, ${'`sent_time`'}) VALUES ('dana','club','first\nline','2024-01-02 03:04:05'),('eli','club','second','2024-01-02 03:05:00'),('ghost','club','lost','2024-01-02 03:06:00');
`;

t.test(
  'mysql dump: imports users and groups with their passwords, and messages with their times',
  async (t) => {
    const world = new World();
    const report = await importFiles(world, { dump });
    t.equal(report.refused, 1);
    t.match(report.problems, [/dump:17: the dump has no user "ghost"/]);
    t.match(report.names, [{ from: '#The Club', to: '#the-club' }]);
    t.match(world.machine.accountByEmail('DANA@example.org'), { name: 'dana', passwordHash: 'plain secret' });
    t.match(world.machine.accountByName('eli'), { passwordHash: "plain it's, (odd)" });
    const club = world.machine.groupByName('club');
    t.match(club, { passwordHash: 'plain letmein', memberCount: 2 });
    const history = world.history(club?.id ?? '');
    t.same(
      history.map(({ body, sentMs }) => [body.kind === 'text' ? body.text : null, sentMs]),
      [
        ['first\nline', Date.UTC(2024, 0, 2, 3, 4, 5)],
        ['second', Date.UTC(2024, 0, 2, 3, 5, 0)],
      ],
    );
  },
);

t.test(
  'mysql dump: a group is found by its name and by its old id, also after export and import',
  async (t) => {
    const world = new World();
    const text = `INSERT INTO users (name,password) VALUES ('ann','pw');
    INSERT INTO groupchat (id,name) VALUES ('100','team'),('101','club');`;
    await importFiles(world, { text });
    const ann = world.machine.accountByName('ann')?.id ?? 0;
    const join = { kind: 'join-group', name: '100', create: true, passwordHash: null } as const;
    const seen = { group: world.machine.groupByName('team')?.id ?? '', credential: 1 };
    t.match(world.raw({ ...join, seen }, ann).result, { receipt: { kind: 'group-joined', name: 'team' } });
    t.match(world.raw({ kind: 'create-group', name: '101', passwordHash: null }, ann).result, {
      code: 'GROUP_TAKEN',
    });
    const other = new World();
    await importInto(other, await exported(world));
    await other.reload();
    t.match(other.machine.groupByName('100'), { name: 'team', alias: '100', memberCount: 1 });
    t.match(other.machine.groupByName('club'), { name: 'club', alias: '101' });
  },
);

t.test('json database: nobody can log in to an account without a password', async (t) => {
  const world = await importDatabase('{"user_list":[{"username":"user","password":""}]}');
  t.equal(world.machine.accountByName('user')?.passwordHash, '');
});

t.test('json database: import retries an account when the password hasher is busy', async (t) => {
  const world = new World();
  const hasher = new PlainHasher();
  let busy = 2;
  const target = targetOf(world, {
    hasher: {
      hash: (password) => {
        busy -= 1;
        return busy >= 0 ? Promise.reject(new CodedError('BUSY')) : hasher.hash(password);
      },
    },
  });
  t.same((await importFiles(world, { db: JSON.stringify(database) }, { target })).problems, []);
  t.same(await exportDatabase(world), await exportDatabase(await importDatabase(JSON.stringify(database))));
});

t.test('mysql dump: SQL inside strings and comments is not parsed as a statement', async (t) => {
  const text = [
    'CREATE TABLE `users` (\n  `id` int,\n  `name` text\n);\n',
    "INSERT INTO `users` VALUES (1,'ann');\n",
    "INSERT INTO `texts` VALUES ('CREATE TABLE users (','INSERT INTO users VALUES (2,3)');\n",
    '/* INSERT INTO `users` VALUES (4,5); */\n',
    'CREATE TABLE `texts` (\n  `first` text,\n  `second` text\n);\n',
  ].join('');
  t.same(
    readRows(text).map(({ table, line }) => [table, line]),
    [
      ['users', 5],
      ['texts', 6],
    ],
  );
});

t.test(
  'mysql dump: reads unquoted names and binary columns, and does not take message_id for the text',
  async (t) => {
    const text = [
      'CREATE TABLE users (',
      '  email varchar(100) NOT NULL,',
      '  id int(11) NOT NULL AUTO_INCREMENT,',
      '  password varbinary(100) NOT NULL,',
      '  name varchar(100) NOT NULL,',
      '  PRIMARY KEY (id),',
      '  UNIQUE KEY email (email)',
      ');',
      "INSERT INTO users VALUES ('a@x.org',11,_binary 's, (1','alfa'),('b@x.org',12,0x733132,'bravo');",
      "CREATE TABLE groupchat(id varchar(50) DEFAULT 'a, (b', cost decimal(5,2), name varchar(50));",
      "INSERT INTO groupchat VALUES ('dev',1.50,'Developers');",
      'CREATE TABLE chat_messages (',
      '  message_id bigint NOT NULL,',
      '  from_user_id int,',
      '  chat_message text,',
      '  group_id varchar(50),',
      '  created_at timestamp NULL',
      ');',
      "INSERT INTO chat_messages VALUES (1,11,'hello','dev','2022-01-02 03:04:05');",
    ].join('\n');
    const world = new World();
    await importFiles(world, { text });
    t.match(
      [...world.machine.accounts()],
      [
        { name: 'alfa', email: 'a@x.org', passwordHash: 'plain s, (1' },
        { name: 'bravo', email: 'b@x.org', passwordHash: 'plain s12' },
      ],
    );
    t.equal(world.machine.groupByName('dev')?.name, 'Developers');
    t.same(await transcript(world), ['#Developers group: alfa', '1 2022-01-02 03:04:05 alfa: hello']);
  },
);

t.test('mysql dump: reads every form of INSERT in pieces of any size, but none inside a trigger', (t) => {
  const text = [
    'mysqldump: [Warning] a stray line',
    'CREATE TABLE IF NOT EXISTS "users" ("id" int, "name" text, "password" text);',
    `insert into "users" values (1,_utf8mb4'da''na',x'41'), (2, 'eli' , "b\\"c");`,
    "  REPLACE INTO `db`.`users` (`id`,name,password) VALUES (3,'x;(',-1.5);",
    "INSERT IGNORE INTO db.users VALUES(4,'--y',NULL); -- it's a comment",
    "INSERT INTO db.`Users` SET id = 6, name = 'x', password = _binary 0x41;",
    'DELIMITER ;;',
    "CREATE TRIGGER t BEFORE INSERT ON users FOR EACH ROW BEGIN INSERT INTO users VALUES (9,'no','no'); END ;;",
    'DELIMITER ;',
    "/*!40000 INSERT INTO users VALUES (5,'z','\u{1f511}') */",
  ].join('\n');
  const rows = [
    ['1', "da'na", 'A'],
    ['2', 'eli', 'b"c'],
    ['3', 'x;(', '-1.5'],
    ['4', '--y', null],
    ['6', 'x', 'A'],
    ['5', 'z', '\u{1f511}'],
  ];
  for (const size of [1, 2, 5, 64, text.length]) {
    t.same(
      readRows(text, size).map(({ table, columns, values }) => [table, columns, values]),
      rows.map((values) => ['users', ['id', 'name', 'password'], values]),
      `${size} at a time`,
    );
  }
  t.end();
});

t.test(
  'mysql dump: resolves duplicate group names, ids that equal user names, and several time formats',
  async (t) => {
    const text = `
    INSERT INTO users (id,name,password) VALUES (1,'2','pw'),(2,'ann','pw'),(3,NULL,'pw');
    INSERT INTO groupchat (id,name) VALUES (100,'team'),(101,'team'),('x!','chess club');
    INSERT INTO chat (sender,room,text,time) VALUES
      (1,100,'a','1700000000'),(2,101,'b','02/01/2024'),(2,'x!','c','2024-01-02 03:04:05.250'),(2,100,'d','soon');`;
    const world = new World();
    await t.rejects(importFiles(world, { text }), {
      message: /text:5: "02\/01\/2024" may have the day or the month first/,
    });
    const report = await importFiles(world, { text }, { dateOrder: 'dmy' });
    t.same(await transcript(world), [
      '#chess-club group: ann',
      '1 2024-01-02 03:04:05 ann: c',
      '#team group: 2.user ann',
      '1 2023-11-14 22:13:20 2.user: a',
      '2 2024-01-02 03:04:05 ann: d',
      '#team-2 group: ann',
      '1 2024-01-02 00:00:00 ann: b',
    ]);
    t.equal(world.machine.groupByName('101')?.name, 'team-2');
    t.match(report.problems, [/text:2: the user "3" has no name/]);
    t.match(Object.values(report.notes), [{ count: 1, first: /text:5 "soon"/ }]);
  },
);

t.test('mysql dump: a truncated dump imports nothing', async (t) => {
  for (const end of [
    'INSERT INTO `x` VALUES (',
    "INSERT INTO x VALUES ('",
    'INSERT INTO x VALUES (1),',
    'INSERT INTO x VALUES (1) INSERT INTO x VALUES (2);',
  ]) {
    const world = new World();
    await t.rejects(importFiles(world, { dump: dump + end }), { message: /dump:18: the dump is cut/ });
    t.equal(world.index, 0);
  }
});
