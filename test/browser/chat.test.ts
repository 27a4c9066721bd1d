/** Two users on the pages of two nodes write messages and send files while the leader is killed. */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { Page } from 'playwright-core';
import t, { type Test } from 'tap';
import { until } from '../harness/until.ts';
import { violationsOf } from './support/accessibility.ts';
import { type BrowserCluster, inBrowser, screenMs } from './support/browser-cluster.ts';
import { jumpTo, mark, registerOn, say } from './support/steps.ts';

const hasAllScripts = `document.querySelector('#later').content.children.length === 0 &&
  [...document.querySelectorAll('link[rel=modulepreload]')].every(({ href }) => performance.getEntriesByName(href).length > 0)`;

/** Visible messages of the open conversation, newest last. */
async function textsOn(page: Page): Promise<string[]> {
  return page.locator('article .text').allTextContents();
}

const config = { previews: { enabled: true, allowPrivate: true } };

await inBrowser({ label: 'chat-pages', config }, async (env) => {
  t.test(
    'page: two users exchange messages and a file, and continue without a reload after the leader was killed',
    async (t) => {
      const leader = await env.cluster.leader();
      const ann = await registerOn(env, 'ann', leader.id, { height: 2_000 });
      const bob = await registerOn(env, 'bob', (leader.id % 3) + 1, { height: 2_000 });
      await jumpTo(ann.page, 'bob');
      const hostile = '<img src=x onerror=alert(1)>';
      await say(ann.page, hostile);
      await bob.page.getByRole('link', { name: /^ann/ }).click();
      await bob.page.getByRole('main').getByText(hostile).last().waitFor();
      t.equal(await bob.page.locator('article img').count(), 0, 'markup is shown as text');
      await mark(ann.page, hostile, 'read');
      await sendFile(t, ann.page, bob.page, 'plan.bin');

      await until('the page has all its scripts', screenMs, () => ann.page.evaluate<boolean>(hasAllScripts));
      const texts = Array.from({ length: 24 }, (_, at) => `number ${at}`);
      // Requested before, because the notice disappears after a few seconds.
      const lines = Promise.all(
        [ann, bob].map(({ page }) =>
          page
            .getByRole('status')
            .filter({ hasText: 'nothing was lost' })
            .textContent({ timeout: 2 * screenMs }),
        ),
      );
      for (const [at, text] of texts.entries()) {
        if (at === 8) env.cluster.signal(leader.id, 'SIGKILL');
        await say(at % 2 === 0 ? ann.page : bob.page, text);
      }
      await mark(ann.page, 'number 22', 'read');
      await mark(bob.page, 'number 23', 'read');
      for (const { page } of [ann, bob]) {
        const seen = (await textsOn(page)).filter((text) => text.startsWith('number'));
        t.same([...seen].sort(), [...texts].sort(), 'no message is lost or duplicated');
      }
      const told =
        /^(Node \d went down|Leader changed); node \d is the leader; .*nothing was lost; [\d.]+ m?s$/;
      for (const line of await lines) t.match(line, told);
      t.same(await textsOn(ann.page), await textsOn(bob.page), 'both see the same order');
      // The page of the stopped node sends it through another one.
      await sendFile(t, ann.page, bob.page, 'later.bin');
      await lacksNothing(t, ann.page);
      t.same(await violationsOf(ann.page), [], 'the conversation');
      t.same([...ann.errors, ...bob.errors], []);

      await bob.page.reload();
      await bob.page.getByRole('main').getByText('number 23').last().waitFor();
      t.same(
        await textsOn(bob.page),
        await textsOn(ann.page),
        'a reload shows the same messages without a new login',
      );
      await scrolls(t, bob.page);
      await reloadsInAnOutage(t, env, bob.page);
    },
  );
});

/** On a page whose own node is down. */
async function lacksNothing(t: Test, page: Page): Promise<void> {
  const site = createServer((_request, response) => {
    response.setHeader('content-type', 'text/html').end('<title>Release notes</title>');
  }).listen(0, '127.0.0.1');
  t.teardown(() => site.close().closeAllConnections());
  await once(site, 'listening');
  const link = `http://127.0.0.1:${(site.address() as AddressInfo).port}/notes`;
  await page.locator('#composer').fill(`:unicorn: ${link}\n~~~js\nconst answer = 42;\n~~~`);
  await page.keyboard.press('Enter');
  const row = page.locator('article[data-sequence]', { hasText: link });
  await t.resolves(row.getByText('🦄').waitFor(), 'emoji by name');
  await t.resolves(row.locator('code span', { hasText: 'const' }).waitFor(), 'colours of code');
  await t.resolves(row.getByRole('link', { name: 'Release notes' }).waitFor(), 'the preview of a link');
  await page.getByRole('navigation').getByRole('button', { name: 'Invite people' }).click();
  await page.getByRole('button', { name: 'Create link' }).click();
  await t.resolves(page.getByText('Only administrators').waitFor(), 'a node decides on invitations');
  await page.keyboard.press('Escape');
}

/** With the pointer over the messages, which handle events first. */
async function scrolls(t: Test, page: Page): Promise<void> {
  const { width, height } = { width: 1_280, height: 600 };
  await page.setViewportSize({ width, height });
  await page.mouse.move((width * 2) / 3, height / 2);
  const isUp = `(() => {
    const { scrollTop, scrollHeight, clientHeight } = document.querySelector('#messages');
    return scrollHeight - clientHeight - scrollTop > 200;
  })()`;
  await page.mouse.wheel(0, -400);
  await until('the messages scroll', screenMs, () => page.evaluate<boolean>(isUp));
  const frame = 'new Promise((resolve) => requestAnimationFrame(() => requestAnimationFrame(resolve)))';
  await page.evaluate(frame);
  t.ok(await page.evaluate(isUp), 'the scroll position is kept');
}

/** A message written during the outage is sent afterwards. */
async function reloadsInAnOutage(t: Test, { cluster }: BrowserCluster, page: Page): Promise<void> {
  const another = cluster.nodes.find(
    (node) => cluster.runningIds.includes(node.id) && !page.url().includes(`:${node.httpPort}/`),
  );
  if (another === undefined) throw new Error('no other node is running');
  const outage = /No majority of nodes is reachable. Your messages are kept/;
  await cluster.end(another.id);
  await page.getByRole('status').filter({ hasText: outage }).waitFor();
  await say(page, 'said to nobody');
  await page.getByRole('article').filter({ hasText: 'said to nobody' }).waitFor();
  await page.reload();
  await page.getByRole('status').filter({ hasText: outage }).waitFor();
  cluster.run(another.id);
  await cluster.ready(another.id);
  await mark(page, 'said to nobody', 'read');
  t.equal((await textsOn(page)).filter((text) => text === 'said to nobody').length, 1);
}

async function sendFile(t: Test, from: Page, to: Page, name: string): Promise<void> {
  const buffer = randomBytes(700_000);
  const wrong = { name: 'wrong.txt', mimeType: 'text/plain', buffer: Buffer.from('not this one') };
  await from.locator('#attach').setInputFiles([wrong, { name, mimeType: 'application/x-plan', buffer }]);
  await from.getByRole('button', { name: 'Remove wrong.txt' }).click();
  t.equal(await to.getByText(name).count(), 0, 'nothing is sent yet');
  await from.locator('#composer').focus();
  await say(from, `about ${name}`);
  await to.getByRole('main').getByText(`about ${name}`).last().waitFor();
  const rows = await to.getByRole('article').allTextContents();
  const [file, about] = ['KiB', 'about '].map((what) =>
    rows.findLastIndex((row) => row.includes(name) && row.includes(what)),
  );
  t.ok(file !== undefined && file >= 0 && file + 1 === about, 'the file, then its text');
  const saved = to.waitForEvent('download');
  await to.getByRole('button', { name: `Download ${name}` }).click();
  const pieces: Buffer[] = [];
  for await (const piece of await (await saved).createReadStream()) pieces.push(Buffer.from(piece));
  t.ok(Buffer.concat(pieces).equals(buffer), 'the received file is identical');
}
