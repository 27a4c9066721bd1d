import type { Page } from 'playwright-core';
import t from 'tap';
import { logInOn, openConversation } from '../harness/chat-page.ts';
import { NativeClient } from '../harness/native-client.ts';
import { until } from '../harness/until.ts';
import { inBrowser, screenMs } from './support/browser-cluster.ts';
import { notifications, recordShown } from './support/notifications.ts';
import { jumpTo, registerOn, say, setWindow } from './support/steps.ts';

/** Waits for the chat, and returns the tab's stored session. */
async function sessionOf(page: Page): Promise<string> {
  await page.getByRole('navigation', { name: 'Conversations' }).waitFor();
  return page.evaluate<string>("sessionStorage.getItem('conclave.session')");
}

await inBrowser({ label: 'tabs', nodes: 1 }, async (env) => {
  (await NativeClient.join(env.cluster.node(1).httpPort, 'ann')).close();

  async function callSession(method: string, session: string): Promise<boolean> {
    const { id, secret } = JSON.parse(session);
    const headers = { authorization: `Bearer ${id}.${secret}` };
    return (await fetch(env.url(1, '/api/v1/sessions/current'), { method, headers })).ok;
  }

  const isValid = (session: string) => callSession('GET', session);

  t.test('tabs: a new tab ends the session of a closed one, and of no open one', async (t) => {
    const { page: first, errors } = await env.open(env.url(1));
    await logInOn(first, 'ann', 'pw');
    const waitFor = (what: string, script: string) =>
      until(what, 10_000, () => first.evaluate<boolean>(script));
    const openTab = async (restored?: string): Promise<Page> => {
      const page = await first.context().newPage();
      if (restored !== undefined)
        await page.addInitScript(`sessionStorage.setItem('conclave.session', '${restored}')`);
      await page.goto(env.url(1));
      return page;
    };
    const open = await sessionOf(first);
    const second = await openTab();
    const closed = await sessionOf(second);
    await waitFor('the tab is recorded', `'conclave.tab.${JSON.parse(closed).id}' in localStorage`);
    await second.close();
    await waitFor('its lock is free', 'navigator.locks.query().then(({ held }) => held.length === 1)');
    await first.reload();
    t.equal(await sessionOf(first), open);
    t.ok(await isValid(closed), 'a reload ends nothing');

    const third = await sessionOf(await openTab());
    await until('the session has ended', 10_000, async () => !(await isValid(closed)));
    t.same([await isValid(open), await isValid(third)], [true, true]);
    t.ok(await isValid(await sessionOf(await openTab(closed))), 'the restored tab is logged in');
    t.same(errors, []);
  });

  t.test('tabs: they share their settings, and none notifies of what another shows', async (t) => {
    const { page: front, context, errors } = await registerOn(env, 'nia', 1);
    const { page: back } = await env.open(env.url(1), { context });
    await sessionOf(back);
    await setWindow(back, 'hidden');
    await back.evaluate(recordShown);
    await context.grantPermissions(['notifications']);
    await front.evaluate('void (PushManager.prototype.subscribe = () => Promise.reject())');
    const writer = await NativeClient.join(env.cluster.node(1).httpPort, 'olaf');
    t.teardown(() => writer.close());
    const waitFor = (script: string) => until(script, screenMs, () => back.evaluate<boolean>(script));
    for (const to of ['#lobby', 'nia']) await writer.change({ op: 'send', to, text: 'hello' });
    await front.getByRole('button', { name: 'Notify me' }).click();
    await back.getByRole('button', { name: 'Notify me' }).waitFor({ state: 'detached' });
    await waitFor(
      'navigator.locks.query().then(({ held }) => held.some(({ name }) => /watched lobby/.test(name)))',
    );

    await writer.change({ op: 'send', to: '#lobby', text: '@nia seen' });
    await writer.change({ op: 'send', to: 'nia', text: 'unseen' });
    await waitFor('shownTexts.length > 0');
    t.same(await back.evaluate('shownTexts'), ['olaf: unseen']);
    await jumpTo(front, 'olaf');
    await waitFor(`${notifications}.then((all) => all.length === 0)`);
    t.same(errors, []);
  });

  t.test('tabs: a draft outlasts a message from another tab', async (t) => {
    const { page: first, context } = await registerOn(env, 'pia', 1);
    const { page: second } = await env.open(env.url(1), { context });
    await second.getByLabel('Message to Lobby').waitFor();
    await first.getByLabel('Message to Lobby').pressSequentially('half a thought');
    await say(second, 'quick answer');
    await until('the draft is gone', screenMs, () =>
      first.evaluate<boolean>("!('conclave.draft.pia.#lobby' in localStorage)"),
    );
    await first.evaluate("dispatchEvent(new Event('focus'))");
    await first.reload();
    await first.getByRole('article').getByText('quick answer').waitFor();
    t.equal(await first.getByLabel('Message to Lobby').inputValue(), 'half a thought');
  });

  t.test('tabs: the login form works after another tab has logged in', async (t) => {
    (await NativeClient.join(env.cluster.node(1).httpPort, 'cat')).close();
    const { page: first } = await env.open(env.url(1));
    const openForm = async (): Promise<Page> => {
      const page = await first.context().newPage();
      await page.goto(env.url(1));
      await page.getByLabel('Password').waitFor();
      return page;
    };
    const [second, third] = [await openForm(), await openForm()];
    await logInOn(first, 'ann', 'pw');
    const session = await sessionOf(first);

    await second.getByLabel('Username').fill('ann');
    await second.getByLabel('Password').fill('wrong');
    await second.keyboard.press('Enter');
    t.match(await second.getByRole('alert').filter({ hasText: /./ }).textContent(), /password/i);
    await logInOn(second, 'ann', 'pw');
    t.ok(await isValid(session), 'the same user keeps the other tabs');

    await logInOn(third, 'cat', 'pw');
    t.notOk(await isValid(session), 'another user ends them');
    t.ok(await isValid(await sessionOf(third)));
  });

  t.test('tabs: uploads and their caption continue in order after a new login', async (t) => {
    const bob = await NativeClient.join(env.cluster.node(1).httpPort, 'bob');
    t.teardown(() => bob.close());
    const { page } = await env.open(env.url(1));
    await logInOn(page, 'ann', 'pw');
    await openConversation(page, 'bob');
    // The first chunk hangs.
    await page.evaluate(`{
      const { fetch } = window;
      window.fetch = (url, options) => {
        if (options?.method !== 'PUT' || window.hangs) return fetch(url, options);
        window.hangs = true;
        return new Promise(() => {});
      };
      undefined;
    }`);
    const file = (name: string, bytes: number) => ({
      name,
      mimeType: 'text/plain',
      buffer: Buffer.alloc(bytes, name),
    });
    await page.locator('#attach').setInputFiles([file('long.txt', 1_200_000), file('short.txt', 10)]);
    await page.locator('#composer').fill('caption');
    await page.getByRole('button', { name: 'Send' }).click();
    await until('the upload has begun', 10_000, () => page.evaluate<boolean>('window.hangs === true'));
    await callSession('DELETE', await sessionOf(page));
    await logInOn(page, 'ann', 'pw');
    await bob.next(({ text }) => text === 'caption');
    t.match(bob.messages(), [
      { file: { name: 'long.txt' } },
      { file: { name: 'short.txt' } },
      { text: 'caption' },
    ]);
  });

  t.test(
    'tabs: a page connects although the browser delays its WebSockets after many failures',
    async (t) => {
      const { page } = await env.open(env.url(1));
      // As during an outage. From sixteen failures on, Chromium holds each attempt back for one to five seconds.
      await page.evaluate(`Promise.all(Array.from({ length: 32 }, () => new Promise((resolve) => {
      new WebSocket('ws://' + location.host + '/healthz/none').onclose = () => resolve();
    })))`);
      await t.resolves(logInOn(page, 'ann', 'pw'));
    },
  );
});
