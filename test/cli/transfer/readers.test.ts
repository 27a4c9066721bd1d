/** What the export of each system becomes. */
import { EJSON, serialize } from 'bson';
import * as fc from 'fast-check';
import t from 'tap';
import { CodedError } from '../../../src/base/errors.ts';
import { TimeReader } from '../../../src/cli/transfer/input/times.ts';
import { DryTarget } from '../../../src/cli/transfer/target.ts';
import { World } from '../../chat/support/world.ts';
import { exported } from '../../harness/transfer.ts';
import { type Files, importFiles, transcript, transcriptOf } from './support/imports.ts';
import { attachment, ms, rocketCollections, samples } from './support/samples.ts';

const at = '2024-03-25 10:00';
const expected: Readonly<Record<string, readonly string[]>> = {
  slack: [
    '#board private-group: ida',
    `1 ${at}:04 ida: sent a file: [plan.txt](https://example.org/f)`,
    'details: |Money|',
    '#buro group: jorg ida',
    `1 ${at}:01 ida: **Hi** @jorg, see [this](https://example.org/a) 🎉 [👍🏻 jorg]`,
    `2 ${at}:02 jorg in 1: a < b (edited)`,
    `3 ${at}:03 builds!: passed`,
    'details: Q&A||',
    'pinned: 1',
    'unnamed: ida jorg kim!',
    `1 ${at}:05 kim! action: waves`,
    'direct: ida jorg',
    `1 ${at}:06 jorg: psst`,
    `2 ${at}:07 ida builds: failed`,
  ],
  mattermost: [
    '#board private-group: ida jo',
    `1 ${at}:01 ida: Grüße, @jo. \`@jo_\` [:own: ida jo]`,
    `2 ${at}:00 jo in 1: early (edited)`,
    `3 ${at}:00 jo in 1: sent a file: plan.txt`,
    'details: Two lines||jo',
    'pinned: 1',
    'direct: ida ida',
    `1 ${at}:02 ida alarm: note`,
  ],
  rocketChat: [
    '#inner private-group: ida',
    `1 ${at}:00 ida: **now** (edited) [🎉 jo!]`,
    `2 ${at}:01 jo! in 1: yes`,
    `3 ${at}:02 ida to 1: this`,
    'pinned: 2',
    '#open group:',
    'direct: ida jo!',
    `1 ${at}:03 ida: sent a file: plan.txt`,
  ],
  zulip: [
    '#core-team private-group: ida.grun',
    `1 ${at}:00 ida.grun: **Lunch**\nwhen? [🎉 Jo!]`,
    `2 ${at}:01 Jo! in 1: @ida.grun now`,
    'direct: Jo! ida.grun',
    `1 ${at}:02 Jo!: sent a file: plan.txt`,
  ],
  discord: [
    '#talk private-group: jo ida',
    `1 ${at}:00 ida: hi [🎉 jo]`,
    `2 ${at}:01 jo to 1: @ida ho`,
    `3 ${at}:02 jo in 1: sent a file: plan.txt`,
    'pinned: 1',
  ],
  telegram: [
    '#Club private-group: ida',
    `1 ${at}:00 ida: **big** news`,
    `2 ${at}:01 ida to 1: sent a file: plan.txt`,
    'pinned: 1',
    'direct: Jo ida',
    `1 ${at}:02 ida: there?`,
  ],
  whatsApp: [
    '#Club private-group: ida.grun Jo',
    `1 ${at}:01 ida.grun: **one**\n\ntwo: three`,
    '2 2024-04-01 00:00:00 Jo: sent a file: plan.txt',
    '3 2024-04-01 13:00:00 ida.grun: late (edited)',
  ],
  irc: [
    '#team group: ida jo.away',
    '1 2024-03-25 10:01:00 ida: grün red',
    '2 2024-03-25 10:01:00 ida: ok',
    '3 2024-03-25 10:01:00 ida: ok',
    '4 2024-03-26 00:05:00 jo.away action: waves',
    'details: Welcome||',
  ],
  sql: [
    '#board private-group: jo',
    `1 ${at}:00 ida: grün`,
    `2 ${at}:01 jo to 1: yes`,
    'direct: ida jo',
    `1 ${at}:02 ida: psst`,
  ],
};

for (const [system, files] of Object.entries(samples)) {
  t.test(`${system}: is recognized and imported, and a repetition changes nothing`, async (t) => {
    const world = new World();
    t.same((await importFiles(world, files)).problems, []);
    t.same(await transcript(world), expected[system]);
    const before = await exported(world);
    await world.reload();
    const { accepted, problems } = await importFiles(world, files);
    t.same([accepted, problems], [{}, []]);
    t.same(await exported(world), before);
  });
}

t.test('readers: find the content of attachments, but none outside the export', async (t) => {
  const uploadsOf = async (files: Files): Promise<readonly unknown[]> => {
    const target = new DryTarget(null);
    const calls = t.capture(target, 'send', target.send);
    await importFiles(new World(), files, { target, withFiles: true });
    return calls()
      .flatMap(({ args }) => args.flat())
      .flatMap(({ kind, content }) => (kind === 'chunk' ? [content] : []));
  };
  for (const system of [
    'slack',
    'mattermost',
    'rocketChat',
    'zulip',
    'discord',
    'telegram',
    'whatsApp',
  ] as const) {
    t.same(await uploadsOf(samples[system]), [attachment.toString('base64')], system);
  }
  const outside = `${t.testdir({ file: 'not part of it' })}/file`;
  for (const path of [outside, `${'../'.repeat(20)}${outside}`]) {
    t.same(
      await uploadsOf({ 'result.json': samples.telegram['result.json'].replace('files/plan.txt', path) }),
      [],
    );
  }
});

t.test('rocket.chat: reads an archive of mongodump and the JSON of mongoexport', async (t) => {
  const block = (...documents: readonly object[]) => [
    ...documents.map((each) => serialize(each)),
    Buffer.alloc(4, 0xff),
  ];
  const collections = Object.entries(rocketCollections);
  const archive = Buffer.concat([
    Buffer.from('6de29981', 'hex'),
    ...block({ version: '0.1' }, ...collections.map(([collection]) => ({ collection }))),
    ...collections.flatMap(([collection, documents]) =>
      documents.flatMap((each) => block({ collection }, { ...each, padding: 'x'.repeat(40_000) })),
    ),
  ]);
  t.same(await transcriptOf({ archive }), expected.rocketChat);
  await t.rejects(transcriptOf({ archive: archive.subarray(0, -9) }), { message: /is damaged: it is cut/ });
  const lines = collections.map(([name, documents]) => [
    `${name}.json`,
    documents.map((each) => EJSON.stringify(each)).join('\n'),
  ]);
  t.same(await transcriptOf(Object.fromEntries(lines)), expected.rocketChat);
});

t.test('sql: a hash of another system does not become the password', async (t) => {
  const world = new World();
  await importFiles(world, samples.sql);
  t.same(
    [...world.machine.accounts()].map(({ passwordHash }) => passwordHash),
    ['plain pw', ''],
  );
});

t.test('irc: reads the logs of other clients', async (t) => {
  const logs = {
    'irc.net.#team.weechatlog': `${at}:00\t-->\tida (i@h) has joined #team\n${at}:00\t@ida\thi: there\n${at}:01\t *\tida waves`,
    'net/#team/2024-03-25.log':
      '[10:00:00] *** Joins: ida (i@h)\n[10:00:00] <ida> hi: there\n[10:00:01] * ida waves',
    'me_net_#team_20240325.log': '[10:00] <ida> hi: there\n[10:00:01] Action: ida waves',
    '#team.txt': '[2024-03-25T11:00:00.000+01:00] <ida> hi: there\n2024-03-25T10:00:01Z  * ida waves',
    '#team': `[${at}:00] <ida> hi: there\n[${at}:01] * ida waves`,
    '#team.log':
      '**** BEGIN LOGGING AT Mon Mar 25 09:00:00 2024\n\nMar 25 10:00:00 *\tjo (j@h) has joined\nMar 25 10:00:00 <ida>\thi: there\nMar 25 10:00:01 *\tida waves',
  };
  const one = ['#team group: ida', `1 ${at}:00 ida: hi: there`, `2 ${at}:01 ida action: waves`];
  for (const [path, log] of Object.entries(logs)) t.same(await transcriptOf({ [path]: log }), one, path);
  t.same(await transcriptOf(logs), one, 'overlapping logs');
});

t.test('irc: leaves out conversations with services, however a client names the file', async (t) => {
  const channel = { '#about-nickserv.log': `[${at}:00] <ida> hi` };
  for (const path of [
    'irc.net.nickserv.weechatlog',
    'net/*status/2024-03-25.log',
    'me_net_nickserv_20240325.log',
    'Net-NickServ.log',
    'chanserv-2024-03-25.log',
  ]) {
    t.same(
      await transcriptOf({ ...channel, [path]: `[${at}:00] <ida> IDENTIFY secret` }),
      ['#about-nickserv group: ida', `1 ${at}:00 ida: hi`],
      path,
    );
  }
});

t.test(
  'irc: decodes each line by itself, keeps the order of the lines, and keeps a query private',
  async (t) => {
    const log = Buffer.concat([
      Buffer.from('23:59 <ida> šal\n'),
      Buffer.from('00:02 <jo> \xb9al\n00:01 <jo> back\nnoise', 'latin1'),
    ]);
    const world = new World();
    const { problems } = await importFiles(world, { 'jo/2024-03-25.log': log }, { encoding: 'latin2' });
    t.same(await transcript(world), [
      '#jo private-group: ida jo',
      '1 2024-03-25 23:59:00 ida: šal',
      '2 2024-03-26 00:02:00 jo: šal',
      '3 2024-03-26 00:01:00 jo: back',
    ]);
    t.match(problems, [/log:4: "noise" is not a line of an IRC log/]);
  },
);

t.test('whatsapp: reads the times of other countries, and asks when they read two ways', async (t) => {
  const chat = (time: string): Files => ({
    'chat.txt': `${time} Ida changed the subject to "a: b"\n${time} Ida: hi\n${time} Jo: <Media omitted>`,
  });
  const one = [
    'direct: Ida Jo',
    '1 2024-03-25 22:00:00 Ida: hi',
    '2 2024-03-25 22:00:00 Jo: sent a file: media',
  ];
  for (const time of [
    '25/03/2024, 22:00 -',
    '25.03.24, 22:00 -',
    '3/25/24, 10:00 p. m. -',
    '[25-03-2024 22.00.00]',
    '2024/3/25 下午10:00 -',
    '٢٥/٣/٢٠٢٤، ١٠:٠٠ م -',
    '25/03/24 22:00:00:',
  ]) {
    t.same(await transcriptOf(chat(time)), one, time);
  }
  await t.rejects(transcriptOf(chat('3/4/24, 10:00 -')), {
    message: /chat.txt:1: "3\/4\/24, 10:00" .*--date-order/,
  });
  t.match(
    (await transcriptOf(chat('3/4/24, 10:00 -'), { dateOrder: 'dmy', timeZone: 'Asia/Kolkata' }))[1],
    '2024-04-03 04:30',
  );
});

t.test('times: reads the usual forms, and the hours around a change of the clocks', async (t) => {
  const times = new TimeReader('Europe/Berlin');
  for (const text of [
    '1711360800',
    '1711360800000',
    '1711360800000000',
    '20240325110000',
    'Mon, 25 Mar 2024 10:00:00 GMT',
    'March 25, 2024 11:00 AM',
    '25-Mar-2024 11:00',
    '2024-03-25 05:00:00 -0500',
  ]) {
    t.equal(times.parse(text), ms(0), text);
  }
  for (const text of [
    '',
    '0',
    '0000-00-00 00:00:00',
    '2024-02-30',
    '2024-03-25 24:00',
    '1/2/2024',
    '1969-01-01',
  ])
    t.equal(times.parse(text), null, text);
  t.equal(times.parse('2024-03-31 01:30'), Date.UTC(2024, 2, 31, 0, 30));
  t.equal(times.parse('2024-03-31 03:30'), Date.UTC(2024, 2, 31, 1, 30));
  t.equal(times.parse('2024-10-27 02:30'), Date.UTC(2024, 9, 27, 0, 30));
});

t.test('readers: a damaged export is imported, or refused before anything is written', async (t) => {
  const all = Object.values<Files>(samples).flatMap((files) =>
    Object.entries(files).map(([path, content]) => ({
      files,
      path,
      text: Buffer.from(content).toString('latin1'),
    })),
  );
  const value = fc.constantFrom(
    '',
    'null',
    '[]',
    '{}',
    '-1',
    '1e99',
    '""',
    '"__proto__"',
    '"\\ud83d"',
    '\xff',
    "'",
    '\n',
    `"${'x'.repeat(9_000)}"`,
  );
  const property = fc.property(
    fc.constantFrom(...all),
    fc.nat(),
    value,
    async ({ files, path, text }, position, inserted) => {
      const tokens: string[] = text.match(/"[^"]*"|\w+|\W/g) ?? [];
      const words = tokens.flatMap((token, index) => (/[\w\0]/.test(token) ? [index] : []));
      const damaged = Buffer.from(
        tokens.with(words[position % words.length] ?? 0, inserted).join(''),
        'latin1',
      );
      const world = new World();
      try {
        await importFiles(world, { ...files, [path]: damaged });
      } catch (error) {
        if (!(error instanceof CodedError) || world.index > 0) throw error;
        return true;
      }
      return Object.keys((await importFiles(world, { ...files, [path]: damaged })).accepted).length === 0;
    },
  );
  await t.resolves(fc.assert(property, { seed: 17, numRuns: 60 }));
});
