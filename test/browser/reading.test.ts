/** The message list with real keys and wheel events, a long absence, and a reload while the page's node is down. */
import type { Page } from 'playwright-core';
import t, { type Test } from 'tap';
import { connect } from '../../src/client/index.ts';
import { logInOn, openConversation } from '../harness/chat-page.ts';
import { until } from '../harness/until.ts';
import { inBrowser, screenMs } from './support/browser-cluster.ts';
import { aboveFailoverNotice, setWindow } from './support/steps.ts';

/** Whether the newest message with the text is completely visible. */
function isInView(page: Page, text: string): Promise<boolean> {
  return page.evaluate<boolean>(`(() => {
    const row = [...document.querySelectorAll('article')].findLast((one) => one.textContent.includes('${text}'));
    const place = row?.getBoundingClientRect();
    const box = document.querySelector('#messages')?.getBoundingClientRect();
    return place !== undefined && box !== undefined && place.top >= box.top - 1 && place.bottom <= box.bottom + 1;
  })()`);
}

const inView = (page: Page, text: string) =>
  until(`"${text}" is on the screen`, screenMs, () => isInView(page, text));

async function type(page: Page, ...lines: readonly string[]): Promise<void> {
  await page.locator('#composer').click();
  for (const [at, line] of lines.entries()) {
    if (at > 0) await page.keyboard.press('Shift+Enter');
    await page.keyboard.type(line);
  }
  await page.keyboard.press('Enter');
}

/** Drags upwards from the message with this text while the wheel turns. */
async function selectsFar(t: Test, page: Page, text: string): Promise<void> {
  const first = page.locator('article[data-sequence]').first();
  const last = page.locator('article[data-sequence]', { hasText: text });
  const newest = Number(await last.getAttribute('data-sequence'));
  await last.locator('.text').hover();
  await page.mouse.down();
  await page.mouse.move(800, 250, { steps: 3 });
  await until('the list has moved by several screens', screenMs, async () => {
    await page.mouse.wheel(0, -400);
    return Number(await first.getAttribute('data-sequence')) < newest - 100;
  });
  await page.mouse.move(800, 260);
  await page.mouse.up();
  const lines = (await page.evaluate<string>('String(getSelection())')).split(/\n+/);
  t.equal(lines.at(-1), text, 'the selection keeps its beginning');
  t.ok(lines.length > 60, 'and has the rows between');
}

await inBrowser({ label: 'reading-pages' }, async (env) => {
  t.test(
    'page: after an absence it continues at the first unread message, and skips a long backlog',
    async (t) => {
      const bob = connect({ nodes: env.cluster.httpAddresses });
      t.teardown(() => bob.close());
      for (const name of ['bob', 'zoe']) await bob.register(name, 'pw');
      await bob.login('bob', 'pw');
      for (const group of ['open', 'other']) {
        await bob.createGroup(group);
        await bob.request({ op: 'add-member', group, user: 'zoe' });
      }
      const { page, context, errors } = await env.open('about:blank');
      let received = '';
      let isAsleep = false;
      const closers: (() => Promise<void>)[] = [];
      await page.routeWebSocket(/\/ws\b/, (socket) => {
        if (isAsleep) return void socket.close();
        closers.push(() => socket.close());
        socket.connectToServer().onMessage((frame) => {
          received += frame;
          socket.send(frame);
        });
      });
      await page.goto(env.url(1));
      await logInOn(page, 'zoe', 'pw');
      await openConversation(page, '#open');
      const sleep = async (): Promise<void> => {
        isAsleep = true;
        await Promise.all(closers.splice(0).map((close) => close()));
      };
      const write = (word: string) =>
        Promise.all(Array.from({ length: 60 }, (_, at) => bob.send('#open', `${word} ${at}.`)));
      const readFromFirst = async (word: string): Promise<void> => {
        const unread = page.getByRole('link', { name: /^open.*60 unread/ });
        await unread.waitFor();
        await inView(page, `${word} 0.`);
        await page.getByRole('button', { name: 'Jump to latest message' }).click();
        await unread.waitFor({ state: 'detached' });
      };
      await bob.send('#open', 'hello');
      await inView(page, 'hello');
      await page.getByRole('link', { name: /^open.*unread/ }).waitFor({ state: 'detached' });
      await write('live');
      await inView(page, 'live 59.');

      await sleep();
      await write('offline');
      isAsleep = false;
      await readFromFirst('offline');

      await setWindow(page, 'hidden');
      await write('hidden');
      await page.getByRole('link', { name: /^open.*60 unread/ }).waitFor();
      await setWindow(page, 'focused');
      await readFromFirst('hidden');

      await setWindow(page, 'unfocused');
      await write('beside');
      await inView(page, 'beside 59.');
      await setWindow(page, 'focused');
      await aboveFailoverNotice(page, '.to-marker');
      await page.locator('.to-marker').click();
      await inView(page, 'beside 0.');
      await page.getByRole('button', { name: 'Jump to latest message' }).click();

      const { value } = Object(await bob.send('#open', 'a tpyo'));
      await inView(page, 'a tpyo');
      await page.locator('#composer').fill('a draft');

      await sleep();
      await bob.edit(value.conversation, value.sequence, 'a typo');
      await bob.send('#open', 'first unread');
      await bob.send('#other', 'long ago, @zoe');
      for (const to of ['#open', '#open', '#open', '#other'])
        await Promise.all(Array.from({ length: 500 }, () => bob.send(to, `filler of ${to}`)));
      isAsleep = false;

      const marked = page.getByRole('link', { name: /^other mentions you.*501 unread/ });
      await marked.waitFor();
      await inView(page, 'a typo');
      await inView(page, 'first unread');
      await page.getByRole('link', { name: /^open.*1,?501 unread/ }).waitFor();
      t.equal(await page.locator('#composer').inputValue(), 'a draft');
      t.ok(received.split('filler of #other').length < 100, 'few messages of the other group are loaded');
      await page.reload();
      await marked.waitFor();
      await inView(page, 'first unread');
      await page.locator('#messages').press('End');
      await page.getByRole('link', { name: /^open.*unread/ }).waitFor({ state: 'detached' });
      await bob.send('#open', 'the end');
      await selectsFar(t, page, 'the end');
      t.same(errors, []);
      await context.close();
    },
  );

  t.test(
    'page: it scrolls to sent, found and requested messages, and reloads while its node is down',
    async (t) => {
      const { page, errors } = await env.open(env.url(1, '#/%23lobby'), { height: 600 });
      await page.getByRole('button', { name: 'Create account' }).click();
      await page.getByLabel('Username').fill('ann');
      await page.getByLabel('Password').fill('a long enough one');
      await page.getByRole('button', { name: 'Create account' }).click();
      await page.locator('#composer').waitFor();
      await type(page, 'a needle');
      for (let at = 1; at <= 3; at++)
        await type(page, ...Array.from({ length: 9 }, (_, line) => `${at} ${line}`));
      await type(page, 'several', 'lines');
      await inView(page, 'several');
      for (const _line of [1, 2, 3, 4]) {
        await page.keyboard.press('Shift+Enter');
        await page.evaluate(
          'new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)))',
        );
      }
      t.ok(await isInView(page, 'several'), 'a growing composer hides no message');
      await page.locator('#composer').clear();

      await page.mouse.move(800, 250);
      await page.mouse.wheel(0, -900);
      await until('it is scrolled away', screenMs, async () => !(await isInView(page, 'several')));
      await type(page, 'from above');
      await inView(page, 'from above');

      await page.keyboard.press('Control+Shift+f');
      await page.keyboard.type('needle');
      await page.keyboard.press('Enter');
      await page.locator('dialog li button:focus').waitFor();
      await page.keyboard.press('Enter');
      await inView(page, 'a needle');
      t.notOk(await isInView(page, 'from above'));
      await page.locator('article:focus').waitFor();
      await page.keyboard.type('Really');
      t.equal(await page.locator('#composer').inputValue(), 'Really', 'R is typed, too');
      await page.keyboard.press('Control+a');
      await page.keyboard.press('Delete');
      await page.getByRole('button', { name: 'Jump to latest message' }).click();
      await inView(page, 'from above');

      await page.evaluate('navigator.serviceWorker.ready.then(() => null)');
      env.cluster.signal(1, 'SIGKILL');
      await page.reload();
      await inView(page, 'from above');
      await type(page, 'by another node');
      const sent = page.getByRole('article').filter({ hasText: 'by another node' });
      await sent.getByRole('img', { name: 'stored on a majority of nodes' }).waitFor();
      t.same(errors, []);
    },
  );
});
