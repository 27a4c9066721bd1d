/** A page in a team that it does not load whole. */
import t from 'tap';
import { populate } from '../../scripts/support/bench/population.ts';
import { connect } from '../../src/client/index.ts';
import { smallTeamPeople } from '../../src/web/session/directory-loader.ts';
import { until } from '../harness/until.ts';
import { inBrowser, screenMs } from './support/browser-cluster.ts';
import { jumpTo, registerOn } from './support/steps.ts';

await inBrowser({ label: 'large-team', nodes: 1 }, async (env) => {
  t.test('page: shows and finds the people of a large team by their display names', async (t) => {
    const size = {
      accounts: smallTeamPeople,
      sessions: 10,
      messages: 0,
      messageBytes: 0,
      hasDisplayNames: true,
    };
    const people = await populate(env.cluster, size);
    const clientOf = (at: number) => {
      const client = connect({ nodes: env.cluster.httpAddresses, session: Object(people[at]).session });
      t.teardown(() => client.close());
      return client;
    };
    const [author, reactor, stranger] = [clientOf(7), clientOf(8), clientOf(9)];
    const { value } = Object(await author.send('#lobby', 'ask @person600 or @nobody'));
    await reactor.react(value.conversation, value.sequence, '🎉');
    const { page, errors } = await registerOn(env, 'ann', 1);
    const main = page.getByRole('main');

    let received = '';
    let isDeaf = false;
    const closers: (() => Promise<void>)[] = [];
    await page.routeWebSocket(/\/ws\?faults$/, (socket) => {
      closers.push(() => socket.close());
      socket.connectToServer().onMessage((frame) => {
        received += frame;
        if (!isDeaf) socket.send(frame);
      });
    });
    await page.reload();
    await main.getByRole('button', { name: 'Zoë Number 7', exact: true }).first().waitFor();
    await main.getByRole('button', { name: '@Zoë Number 600' }).waitFor();
    t.same(
      [...new Set(received.match(/Number \d+/g))].sort(),
      ['Number 600', 'Number 7'],
      'nobody else is loaded',
    );
    await main.getByRole('heading', { name: /Welcome/ }).waitFor();
    t.equal(await main.locator('.welcome .chips').count(), 0, 'the lobby does not guess who is here');
    await main.locator('.reaction').hover();
    await main.getByRole('button', { name: /Zoë Number 8/ }).waitFor();
    await stranger.send('ann', 'hello');
    await page.getByRole('navigation').getByText('Zoë Number 9', { exact: true }).waitFor();
    await page
      .getByRole('navigation')
      .getByRole('link', { name: /Zoë Number 9.*online/ })
      .waitFor();

    received = '';
    const added = await clientOf(0).ask({ op: 'add-member', group: people[7]?.group ?? '', user: 'ann' });
    t.equal(added.kind, 'receipt');
    await until('the page has asked for its new contacts', screenMs, () => received.includes('"complete"'));
    t.notMatch(received, /"person7","online"/, 'the members of groups are not followed yet');
    await main.getByRole('button', { name: 'Zoë Number 7', exact: true }).first().click();
    await page.getByRole('dialog').getByText('@person7 · online').waitFor();
    await page.keyboard.press('Escape');

    isDeaf = true;
    await author.ask({ op: 'set-profile', displayName: 'Renamed Meanwhile' });
    await Promise.all(closers.splice(0).map((close) => close()));
    isDeaf = false;
    await main.getByRole('button', { name: 'Renamed Meanwhile', exact: true }).first().waitFor();

    await page.getByLabel('Message to Lobby').focus();
    await page.keyboard.type('@987');
    await page.getByRole('option', { name: /Zoë Number 987/ }).click();
    t.equal(await page.getByLabel('Message to Lobby').inputValue(), '@person987 ');

    await page.keyboard.press('Control+Shift+f');
    const dialog = page.getByRole('dialog');
    await dialog.getByRole('combobox', { name: 'From' }).pressSequentially('meanw');
    await dialog.getByRole('option', { name: /Renamed Meanwhile/ }).waitFor();
    await page.keyboard.press('Enter');
    await dialog.getByRole('listitem').filter({ hasText: '@nobody' }).waitFor();
    await page.keyboard.press('Escape');

    await jumpTo(page, 'Number 876');
    await page.getByLabel('Message to Zoë Number 876').waitFor();
    t.same(errors, []);
  });
});
