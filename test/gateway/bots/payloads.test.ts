import * as fc from 'fast-check';
import t from 'tap';
import { CodedError } from '../../../src/base/errors.ts';
import { limits } from '../../../src/base/limits.ts';
import { readPayload } from '../../../src/gateway/bots/payloads/body.ts';
import { title } from '../../../src/gateway/bots/payloads/markdown.ts';
import { Payload } from '../../../src/gateway/bots/payloads/payload.ts';
import { splitText } from '../../../src/gateway/bots/payloads/split.ts';
import { translate } from '../../../src/gateway/bots/payloads/translate.ts';
import { plainText } from '../../../src/web/model/markdown.ts';
import { servicePayloads } from './support/service-payloads.ts';

const textOf = (value: unknown, headers = {}) => translate(new Payload(value), headers);
const seeded = { seed: 17, numRuns: 500 };

t.test('payloads: each service is recognised by its body', async (t) => {
  const home = 'https://git.example/acme/shop';
  t.strictSame(
    Object.values(servicePayloads).map((value) => textOf(value)?.split('\n')),
    [
      [
        'Build **2041** of [shop](https://ci.example/2041) passed 🎉',
        '',
        '> 🟢 **All 312 tests**',
        '> **Took:** 4 min',
      ],
      ['Nightly backup', '', '> 🟡 **[Disk is 85 % full](https://nas.example/)**', '> **Free:** 310 GB'],
      [
        `**[acme/shop](${home})** · ann pushed [2 commits](${home}/compare) to \`main\``,
        `- [4f2a9c1](${home}/1) Round prices once`,
        `- [b81d03a](${home}/2) Test an empty cart`,
      ],
      [
        `**[acme/shop](${home})** · bob opened merge request [!17 Add vouchers](${home}/17)`,
        '> One voucher for each order.',
      ],
      [
        '🔴 **Firing:** **[Slow checkout](https://grafana.example/rule)**',
        '> Orders take more than 2 s',
        '> `zone=eu-1` · `p95=2.4`',
        '> [Dashboard](https://grafana.example/d) · [Silence](https://grafana.example/s)',
      ],
      [
        '🟢 **Resolved:** **[NodeDown](https://prometheus.example/?q=min%28up%29)**',
        '> db-2 does not answer',
        '> `instance=db-2`',
      ],
      [
        '🔴 **[TypeError: cart is null](https://sentry.example/1)**',
        '> `checkout.js` · production · rule: New errors',
      ],
    ],
  );
});

t.test('slack: mrkdwn becomes Markdown, and Markdown stays', async (t) => {
  for (const [text, wanted = text] of [
    ['*a* _b_ ~c~', '**a** _b_ ~~c~~'],
    ['*<https://a.example/?a=1&amp;b=2|x &amp; y>*', '**[x & y](https://a.example/?a=1&b=2)**'],
    [
      '<!here> <@U1|ann> <#C1|ops> <mailto:a@b.example> <!date^1^{date}|today>',
      '@all @ann #ops a@b.example today',
    ],
    ['log: ```*a* &lt; b``` end', 'log: \n```\n*a* < b\n```\n end'],
    ['&gt; said\r\nanswer', '> said\n\nanswer'],
    ['\u001b[31mred\u001b[0m \ud83d', 'red \ufffd'],
    ['**a** ~~b~~ [c](https://a.example/~d~)'],
    ['```js\n> 1\n*a*\n```'],
    ['2 * 3 * 4, `*a* :tada:`, 12:100:3, List<T>, :constructor:'],
  ]) {
    t.equal(textOf({ text }), wanted);
  }
});

t.test('slack: blocks replace the text, unless none of them can be shown', async (t) => {
  const item = {
    elements: [
      { type: 'text', text: 'done ', style: { bold: true } },
      { type: 'emoji', name: 'tada' },
    ],
  };
  const blocks = [
    { type: 'header', text: { type: 'plain_text', text: 'A *' } },
    { type: 'section', fields: [{ type: 'mrkdwn', text: '*By:*\nann' }] },
    { type: 'rich_text', elements: [{ type: 'rich_text_list', style: 'ordered', elements: [item] }] },
    { type: 'actions', elements: [{ type: 'button', text: { text: 'Open' }, url: 'https://a.example/' }] },
  ];
  t.equal(
    textOf({ text: 'x', blocks }),
    '**A \\***\n\n**By:** ann\n\n1. **done** 🎉\n\n[Open](https://a.example/)',
  );
  t.equal(textOf({ text: 'x', blocks: [{ type: 'new' }] }), 'x');
  t.equal(textOf({ attachments: [{ fallback: 'x', color: '#D63232' }] }), '> 🔴 x');
});

t.test('events: outcomes make a message, progress and housekeeping do not', async (t) => {
  const request = { number: 2, title: 'Fix', merged: true };
  const gitHub = (event: string, more: object) =>
    textOf({ sender: { login: 'ann' }, ...more }, { 'x-github-event': event });
  t.equal(
    gitHub('pull_request', { action: 'closed', pull_request: request }),
    'ann merged pull request #2 Fix',
  );
  t.equal(gitHub('pull_request', { action: 'labeled', pull_request: request }), null);
  t.equal(
    gitHub('pull_request_review', {
      action: 'submitted',
      pull_request: request,
      review: { state: 'approved' },
    }),
    'ann approved pull request #2 Fix',
  );
  t.equal(gitHub('push', { ref: 'refs/heads/old', after: '0000' }), 'ann deleted branch `old`');
  t.equal(
    gitHub('workflow_run', { action: 'completed', workflow_run: { name: 'CI', conclusion: 'failure' } }),
    '❌ CI failed',
  );
  t.equal(gitHub('new_thing', { action: 'made' }), 'new thing made by ann');
  const pipeline = (status: string) =>
    textOf({ object_kind: 'pipeline', object_attributes: { id: 3, status } });
  t.strictSame(['running', 'success'].map(pipeline), [null, '✅ Pipeline #3 succeeded']);
  t.equal(textOf({ ruleName: 'Load', state: 'ok' }), '🟢 **Load**');
  t.equal(
    textOf({ project_name: 'shop', level: 'warning', event: { title: 'Slow' } }),
    '🟡 **Slow**\n> shop',
  );
  const alerts = [
    ...Array(999).fill(servicePayloads.alertmanager.alerts[0]),
    ...servicePayloads.grafana.alerts,
  ];
  t.match(textOf({ alerts }), /^🔴.*… and 990 more$/s);
});

t.test('events: what strangers write stays text', async (t) => {
  const issue = { number: 1, title: '[x](y) @all', html_url: 'ftp://a.example/' };
  t.equal(
    textOf({ sender: { login: 'ann' }, action: 'opened', issue }),
    'ann opened issue #1 \\[x\\](y) `@all`',
  );
  const marks = fc.string({ unit: fc.constantFrom(...'a*_~`[]()\\!#>'), minLength: 1 });
  await fc.assert(
    fc.property(marks, (text) => plainText(title(text)) === text),
    seeded,
  );
});

t.test('payloads: any value in any field gives a text or a refusal', async (t) => {
  const property = fc.property(
    fc.constantFrom(...Object.values(servicePayloads)),
    fc.nat(20),
    fc.jsonValue(),
    (sample, place, other) => {
      let at = 0;
      const changed = JSON.parse(JSON.stringify(sample), (_key, value) => (at++ === place ? other : value));
      try {
        return !/undefined|\[object|NaN/.test(textOf(changed) ?? '');
      } catch (error) {
        return error instanceof CodedError;
      }
    },
  );
  await t.resolves(fc.assert(property, seeded));
});

t.test('body: every usual encoding gives the same text', async (t) => {
  const text = 'Grüße & 1+1\nok';
  const json = JSON.stringify({ text });
  const form = 'application/x-www-form-urlencoded';
  for (const [body, type] of [
    [Buffer.from(json), form],
    [Buffer.from(`\ufeff${json}`, 'utf16le'), undefined],
    [Buffer.from(json, 'latin1'), 'application/json'],
    [Buffer.from(`{\n"text": "${text}"\n}`), 'application/json'],
    [Buffer.from(`payload=${json}`), form],
    [Buffer.from(`a=1&${new URLSearchParams({ payload: json })}`), form],
    [Buffer.from('text=Gr%FC%DFe+%26+1%2B1%0D%0Aok'), form],
    [Buffer.from(text), 'Text/Plain'],
  ] as const) {
    t.equal(translate(await readPayload(body, type)), text);
  }
});

t.test('split: loses nothing, fits the limit, and continues code as code', async (t) => {
  for (const piece of ['😀', 'word ', 'a line\n']) {
    const text = piece.repeat(10_000);
    const parts = splitText(`\`\`\`\n${text}\n\`\`\``);
    t.ok(
      parts.every(
        (part) => Buffer.byteLength(part) <= limits.messageBytes && /^```\n\P{Surrogate}*\n```$/u.test(part),
      ),
    );
    t.equal(parts.join('').replace(/[`\s]/g, ''), text.replace(/\s/g, ''));
  }
  t.throws(() => splitText('x'.repeat(200_000)), { code: 'TOO_LONG' });
});

t.test('body: work is limited by what is shown, not by what is sent', async (t) => {
  const read = async (value: object) => translate(await readPayload(Buffer.from(JSON.stringify(value))));
  await t.rejects(read({ attachments: Array(20_000).fill({}) }), { code: 'TOO_LONG' });
  await t.rejects(read({ text: '*a* '.repeat(200_000) }), { code: 'TOO_LONG' });
  t.match(await read({ alerts: Array(10_000).fill(servicePayloads.grafana.alerts[0]) }), '9990 more');
});

t.test('payloads: bodies of too many parts are refused', async (t) => {
  const refusal = { code: 'TOO_LONG' };
  const part = '--b\r\nContent-Disposition: form-data; name="a"; filename="a"\r\n\r\nx\r\n';
  await t.rejects(
    readPayload(Buffer.from(`${part.repeat(101)}--b--`), 'multipart/form-data; boundary=b'),
    refusal,
  );
  await t.rejects(readPayload(Buffer.from(`{"text":"x","a":[${'{},'.repeat(125_000)}1]}`)), refusal);
  const labels = await readPayload(Buffer.from(JSON.stringify({ ...Array(40_000).fill(1) })));
  t.throws(() => labels.entries(''), refusal);
  t.equal((await readPayload(Buffer.from('text=100%+%c3%A4%2B%4'))).text('text'), '100% ä+%4');
});
