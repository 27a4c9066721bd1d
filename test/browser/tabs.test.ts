import type { Page } from 'playwright-core';
import t from 'tap';
import { logInOn } from '../harness/chat-page.ts';
import { NativeClient } from '../harness/native-client.ts';
import { until } from '../harness/until.ts';
import { inBrowser } from './support/browser-cluster.ts';

/** Waits for the chat, and returns the tab's stored session. */
async function sessionOf(page: Page): Promise<string> {
  await page.getByRole('navigation', { name: 'Conversations' }).waitFor();
  return page.evaluate<string>("sessionStorage.getItem('conclave.session')");
}

await inBrowser({ label: 'tabs', nodes: 1 }, async (env) => {
  (await NativeClient.join(env.cluster.node(1).httpPort, 'ann')).close();

  async function isValid(session: string): Promise<boolean> {
    const { id, secret } = JSON.parse(session);
    const headers = { authorization: `Bearer ${id}.${secret}` };
    return (await fetch(env.url(1, '/api/v1/sessions/current'), { headers })).ok;
  }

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
