/** The cluster view: a button kills a node and the page shows the new leader; keyboard, both themes and both languages. */
import type { Page, Request } from 'playwright-core';
import t from 'tap';
import { OperatorClient } from '../../src/cli/cluster/operator-client.ts';
import { httpCaller } from '../../src/client/http-caller.ts';
import { logInOn } from '../harness/chat-page.ts';
import { memberAt } from '../harness/fake-engine.ts';
import { startNodes, testOperatorKey } from '../harness/gateway.ts';
import { NativeClient } from '../harness/native-client.ts';
import { until } from '../harness/until.ts';
import { violationsOf } from './support/accessibility.ts';
import { type BrowserCluster, inBrowser, screenMs } from './support/browser-cluster.ts';

const path = '/cluster/ui';

async function leaderOf(env: BrowserCluster): Promise<number> {
  return (await env.cluster.leader()).id;
}

/** Waits until one row contains all texts. Otherwise the error contains the rows. */
async function waitForEvent(page: Page, ...texts: readonly string[]): Promise<void> {
  let row = page.getByRole('listitem');
  for (const hasText of texts) row = row.filter({ hasText });
  await row
    .first()
    .waitFor()
    .catch(async (error: unknown) => {
      const events = await page.locator('ol.history > li').allInnerTexts();
      throw new Error(`the page shows ${JSON.stringify(events)}`, { cause: error });
    });
}

await inBrowser({ label: 'cluster-view' }, async (env) => {
  t.test('cluster view: it can be used by keyboard alone, also in German and dark mode', async (t) => {
    const leader = await leaderOf(env);
    const other = env.cluster.runningIds.find((id) => id !== leader) ?? 0;
    const { page, errors } = await env.open(env.url(other, path), {
      colorScheme: 'dark',
      locale: 'de-DE',
    });
    await page.getByText('Alle 3 Knoten laufen.').waitFor();
    t.equal(await page.evaluate('document.documentElement.lang'), 'de');
    t.same(await violationsOf(page), [], 'axe: dark');
    await page.getByRole('button', { name: `Zum Leader machen: Knoten ${other}` }).press('Enter');
    const dialog = page.getByRole('dialog', { name: 'Zum Leader machen' });
    await dialog.waitFor();
    await page.keyboard.press('Escape');
    await dialog.waitFor({ state: 'detached' });
    t.equal(await leaderOf(env), leader, 'Escape does not kill the node');
    await page.getByRole('button', { name: `Zum Leader machen: Knoten ${other}` }).press('Enter');
    await dialog.waitFor();
    await page.keyboard.press('Tab');
    await page.keyboard.press('Enter');
    await page.getByRole('img', { name: new RegExp(`Knoten ${other}: Leader`) }).waitFor();
    await waitForEvent(page, `Knoten ${leader} hat die Führung übergeben`);
    t.equal(await leaderOf(env), other);
    t.same(errors, []);
    await page.close();
  });

  for (const [name, address] of [
    ['the chat', '/'],
    ['the cluster view', path],
  ] as const) {
    t.test(`first visit: ${name} loads less than 200 KiB`, async (t) => {
      const { page } = await env.open('about:blank');
      // The view keeps polling; later requests do not matter.
      const finished: Request[] = [];
      page.on('requestfinished', (request) => finished.push(request));
      const began = performance.now();
      const response = await page.goto(env.url(1, address), { waitUntil: 'load' });
      await page.getByRole('main').getByRole('heading').first().waitFor();
      t.comment(`usable after ${Math.round(performance.now() - began)} ms`);
      const [later = ''] = /<template id="later">.*/.exec((await response?.text()) ?? '') ?? [];
      const needed = finished.filter((request) => !later.includes(`"${new URL(request.url()).pathname}"`));
      const loaded = await Promise.all(needed.map((request) => request.sizes()));
      const bytes = loaded.reduce((sum, size) => sum + size.responseBodySize + size.responseHeadersSize, 0);
      t.ok(loaded.length >= 3, 'the page, its script and its style');
      t.ok(bytes > 0 && bytes <= 200 * 1024, `${bytes} bytes`);
      await page.close();
    });
  }

  t.test('cluster view: the summary is not green while a node has an alarm or no leader', async (t) => {
    const { page } = await env.open(env.url(1, path));
    await page.locator('.health-good').waitFor();
    const { id } = await env.cluster.leader();
    const follower = (id % 3) + 1;
    let change: object = { alarms: ['disk: low on space'] };
    await page.route(env.url(follower, '/api/v1/admin/cluster'), async (route) => {
      const response = await route.fetch();
      await route.fulfill({ response, json: { ...((await response.json()) as object), ...change } });
    });
    const summary = page.locator('.health-warm');
    await summary.getByText(`Node ${follower} reports alarms.`).waitFor();
    change = { leader: null };
    await t.resolves(
      summary
        .getByText(`Node ${follower} has no contact with the leader. The chat continues on 2 of 3`)
        .waitFor(),
    );
    await page.unrouteAll({ behavior: 'ignoreErrors' });
    await page.close();
  });

  t.test('cluster view: a narrow screen scrolls in one direction only', async (t) => {
    const { page } = await env.open(env.url(1, path), { width: 360, height: 720 });
    await page.getByText('All 3 nodes are up.').waitFor();
    t.ok(await page.evaluate('document.documentElement.scrollWidth <= innerWidth'));
    await page.close();
  });

  t.test(
    'cluster view: outside the demonstration profile only administrators see it, without buttons that kill nodes',
    async (t) => {
      const { nodes, stop } = await startNodes(1, {
        profile: 'production',
        registration: 'open',
        passwords: { minChars: 1, refuseCommon: false },
      });
      t.teardown(stop);
      const [node] = nodes;
      if (node === undefined) throw new Error('no node');
      node.engine.setMembers([{ ...memberAt(1), httpPort: node.httpPort }]);
      for (const user of ['ann', 'eve']) {
        (await NativeClient.join(node.httpPort, user)).close();
      }
      const operator = new OperatorClient(
        [{ host: '127.0.0.1', port: node.httpPort }],
        testOperatorKey,
        httpCaller,
      );
      const { page, errors } = await env.open(`http://127.0.0.1:${node.httpPort}${path}`);
      const logIn = async (user: string, password: string): Promise<void> => {
        await page.getByLabel('Username or email').fill(user);
        await page.getByLabel('Password').fill(password);
        await page.getByRole('button', { name: 'Log in' }).click();
      };
      await page.getByText('Log in as an administrator').waitFor();
      t.same(await violationsOf(page), []);
      await logIn('eve', 'wrong');
      await page.getByText('Incorrect username or password.').waitFor();
      await logIn('eve', 'pw');
      await page.getByText('This account is not an administrator.').waitFor();
      await operator.ask({ method: 'POST', path: '/admin/role', body: { user: 'ann', administrator: true } });
      await logIn('ann', 'pw');
      await page.getByText('The only node is up.').waitFor();
      t.equal(await page.getByRole('button', { name: /Kill/ }).count(), 0);

      const chat = await env.open(`http://127.0.0.1:${node.httpPort}/`);
      await logInOn(chat.page, 'ann', 'pw');
      await chat.page.goto(`http://127.0.0.1:${node.httpPort}${path}`);
      await chat.page.getByText('The only node is up.').waitFor();
      const asked = await chat.page.getByLabel('Password').count();
      t.equal(asked, 0, 'the login of the chat is also valid here');
      t.same(errors, []);
      await page.close();
      await chat.page.close();
    },
  );

  t.test('cluster view: a button kills the leader, and the page shows the new one', async (t) => {
    const leader = await leaderOf(env);
    // The page's own node dies, so the page continues with the others.
    const { page, errors } = await env.open(env.url(leader, path));
    await page.getByText('All 3 nodes are up.').waitFor();
    await page.getByRole('img', { name: new RegExp(`Node ${leader}: leader`) }).waitFor();
    t.same(await violationsOf(page), [], 'axe: all nodes are up, light');

    await page.getByRole('button', { name: `Kill node: Node ${leader}` }).click();
    await page.getByRole('dialog', { name: 'Kill node' }).waitFor();
    t.same(await violationsOf(page), [], 'axe: the confirmation dialog');
    await page.getByRole('button', { name: 'Kill', exact: true }).click();
    await until('the process has ended', screenMs, () => env.cluster.process(leader).exit);
    t.equal(env.cluster.process(leader).exit?.signal, 'SIGKILL');

    await page.getByText(`Node ${leader} is down. The chat continues on 2 of 3 nodes`).waitFor();
    const successor = await leaderOf(env);
    t.not(successor, leader);
    await page.getByRole('img', { name: new RegExp(`Node ${successor}: leader`) }).waitFor();
    await waitForEvent(page, `Node ${successor} became leader`, `Node ${leader} went down;`);
    await waitForEvent(page, `kill node ${leader}`);
    t.same(await violationsOf(page), [], 'axe: a node is down, light');

    await env.cluster.restart(leader);
    await page.getByText('All 3 nodes are up.').waitFor();
    await waitForEvent(page, `Node ${leader} is back.`);
    t.same(errors, [], 'the page logged no errors');
  });
});
