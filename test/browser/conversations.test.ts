/** The conversations of somebody who has been in the team for years. */
import { readFileSync } from 'node:fs';
import t, { type Test } from 'tap';
import { populate } from '../../scripts/support/bench/population.ts';
import { lobbyId } from '../../src/chat/conversations/conversation.ts';
import { connect } from '../../src/client/index.ts';
import { hashOf } from '../../src/web/model/route.ts';
import { peoplePerStep } from '../../src/web/model/sections.ts';
import { until } from '../harness/until.ts';
import { violationsOf } from './support/accessibility.ts';
import { inBrowser, screenMs } from './support/browser-cluster.ts';
import { password } from './support/person.ts';
import { jumpTo, registerOn, say } from './support/steps.ts';

await inBrowser({ label: 'conversations', nodes: 1 }, async (env) => {
  const registered = async (t: Test, name: string) => {
    const client = connect({ nodes: env.cluster.httpAddresses, keepsOrder: true });
    t.teardown(() => client.close());
    await client.register(name, password);
    await client.login(name, password);
    return client;
  };

  t.test('page: lists the latest people, and older ones on demand', async (t) => {
    const accounts = peoplePerStep + 20;
    await populate(env.cluster, { accounts, sessions: 0, messages: 0, messageBytes: 0 });
    const { page, errors } = await registerOn(env, 'dan', 1);
    const client = connect({ nodes: env.cluster.httpAddresses, keepsOrder: true });
    t.teardown(() => client.close());
    await client.login('dan', password);
    await Promise.all(Array.from({ length: accounts }, (_, at) => client.send(`person${at}`, 'hello')));
    const list = page.getByRole('list', { name: 'People' });
    const rowOf = (at: number) => list.getByText(`person${at}`, { exact: true });
    await rowOf(accounts - 1).waitFor();
    t.equal(await list.getByRole('link').count(), peoplePerStep);
    t.equal(await rowOf(0).count(), 0);
    await jumpTo(page, 'person0');
    await rowOf(0).waitFor();
    const older = page.getByRole('button', { name: 'Show older conversations' });
    await older.press('Enter');
    await older.waitFor({ state: 'detached' });
    t.equal(await list.getByRole('link').count(), accounts);
    t.same(errors, []);
  });

  t.test('page: shows unread threads in steps, and knows that an old one is followed', async (t) => {
    const { page, errors } = await registerOn(env, 'eve', 1);
    const client = await registered(t, 'fay');
    const roots = Array.from({ length: 101 }, (_, at) => at + 1);
    await Promise.all(roots.map((root) => client.send('eve', `root ${root}`)));
    await Promise.all(
      roots.map((thread) => client.ask({ op: 'send', to: 'eve', text: `reply ${thread}`, thread })),
    );
    await page.keyboard.press('Alt+Shift+H');
    await page.getByRole('main').getByText('reply 101').waitFor();
    t.equal(await page.locator('.digest').count(), 20);
    await page.getByRole('button', { name: 'Show more' }).click();
    await page.getByRole('main').getByText('reply 62').waitFor();

    await page.goto(env.url(1, `/${hashOf({ kind: 'conversation', address: 'fay', thread: 1 })}`));
    const thread = page.getByRole('region', { name: 'Thread' });
    for (const name of ['Unfollow', 'Follow', 'Unfollow'])
      await thread.getByRole('button', { name, exact: true }).click();
    t.same(errors, []);
  });

  t.test('page: the gallery closes when its image is deleted', async (t) => {
    const { page, errors } = await registerOn(env, 'uma', 1);
    const client = connect({ nodes: env.cluster.httpAddresses });
    t.teardown(() => client.close());
    await client.login('uma', password);
    const buffer = readFileSync(new URL('../../src/web/app-icon.png', import.meta.url));
    await page.locator('#attach').setInputFiles({ name: 'icon.png', mimeType: 'image/png', buffer });
    await page.getByRole('button', { name: 'Send', exact: true }).click();
    await page.getByRole('button', { name: /Enlarge/ }).click();
    await page.getByRole('dialog').getByAltText('icon.png').waitFor();
    await client.ask({ op: 'delete-message', conversation: lobbyId, sequence: 1 });
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    t.same(errors, []);
  });

  t.test('page: catching up shows edits and deletions, and the mark of a mention follows them', async (t) => {
    const { page, errors } = await registerOn(env, 'val', 1);
    const client = await registered(t, 'wim');
    await client.ask({ op: 'create-group', group: 'plans' });
    await client.ask({ op: 'add-member', group: 'plans', user: 'val' });
    const sent = await client.send('#plans', 'a draft');
    const conversation = sent.kind === 'receipt' ? sent.value.conversation : '';
    await page.keyboard.press('Alt+Shift+U');
    const digest = page.getByRole('article', { name: 'plans' });
    const mention = page.getByRole('link', { name: /^plans mentions you/ });
    await digest.getByText('a draft').waitFor();
    await client.edit(conversation, 1, 'a secret for @val');
    await digest.getByText('a secret for').waitFor();
    await mention.waitFor();
    await client.ask({ op: 'delete-message', conversation, sequence: 1 });
    await digest.getByText('This message was deleted.').waitFor();
    await mention.waitFor({ state: 'detached' });
    t.same(errors, []);
  });

  t.test('page: does not take a new account for the deleted one that had its name', async (t) => {
    const { page, errors } = await registerOn(env, 'gil', 1);
    const first = await registered(t, 'hal');
    await first.ask({ op: 'set-profile', displayName: 'Hal Senior' });
    await first.send('gil', 'farewell');
    await jumpTo(page, 'Hal Senior');
    await page.getByLabel('Message to Hal Senior').waitFor();
    await first.ask({ op: 'delete', user: 'hal' });
    await page.getByText('This account has been deleted.').waitFor();
    await (await registered(t, 'hal')).send('gil', 'hello');
    const list = page.getByRole('list', { name: 'People' });
    await list.getByRole('link', { name: /unread/ }).waitFor();
    t.same(await list.locator('bdi').allTextContents(), ['hal', 'deleted account']);
    await page.reload();
    await page.getByRole('region', { name: 'Conversation' }).getByText('farewell').waitFor();
    t.same(errors, []);
  });

  t.test('page: loses no text of an outage, although its group is renamed or gone', async (t) => {
    const { page, errors } = await registerOn(env, 'ida', 1);
    const owner = await registered(t, 'jo');
    const groups = ['gone', 'next', 'release'];
    for (const group of groups) {
      await owner.ask({ op: 'create-group', group });
      await owner.ask({ op: 'add-member', group, user: 'ida' });
    }
    let isOffline = false;
    const closers: (() => Promise<void>)[] = [];
    await page.routeWebSocket(/\/ws/, async (socket) => {
      if (isOffline) return await socket.close();
      closers.push(() => socket.close());
      socket.connectToServer();
    });
    await page.reload();
    const linkTo = (group: string) =>
      page.getByRole('navigation').getByRole('link', { name: new RegExp(`^${group}`) });
    const open = async (group: string) => {
      await linkTo(group).click();
      const composer = page.getByLabel(`Message to #${group}`);
      await composer.focus();
      return composer;
    };
    await linkTo('release').waitFor();
    isOffline = true;
    await Promise.all(closers.map((close) => close()));
    for (const group of groups) {
      await open(group);
      if (group !== 'release') await say(page, `sent to ${group}`);
      await page.keyboard.type(`draft for ${group}`);
    }
    await page
      .locator('#attach')
      .setInputFiles({ name: 'plan.txt', mimeType: 'text/plain', buffer: Buffer.from('x') });
    await owner.ask({ op: 'delete-group', group: 'gone' });
    await owner.ask({ op: 'rename-group', group: 'release', name: 'old' });
    await owner.ask({ op: 'rename-group', group: 'next', name: 'release' });
    isOffline = false;

    t.equal(await (await open('old')).inputValue(), 'draft for release');
    await page.getByRole('main').getByText('plan.txt').waitFor();
    t.equal(await (await open('release')).inputValue(), 'draft for next');
    await page.getByRole('button', { name: '2 messages need your attention' }).click();
    const dialog = page.getByRole('dialog');
    t.same(await dialog.locator('.tag').allTextContents(), ['#gone', '#release']);
    t.same(await violationsOf(page), []);
    await dialog.getByRole('button', { name: 'Discard' }).first().click();
    await dialog.getByText('sent to gone').waitFor({ state: 'detached' });
    await dialog.getByRole('button', { name: 'Send again' }).click();
    await dialog.waitFor({ state: 'detached' });
    t.match(await owner.history('#release'), { value: { messages: [{ text: 'sent to next' }] } });
    t.equal(await page.getByRole('button', { name: /attention/ }).count(), 0);
    t.same(errors, []);
  });

  t.test('page: tells conversations with deleted accounts apart, however they are opened', async (t) => {
    const { page, errors } = await registerOn(env, 'ann', 1);
    for (const name of ['bob', 'cy']) {
      const client = await registered(t, name);
      await client.send('ann', `farewell from ${name}`);
      t.equal((await client.ask({ op: 'delete', user: name })).kind, 'receipt');
    }
    await page.reload();
    const links = page.getByRole('navigation').getByRole('link', { name: /deleted account/ });
    await until('both are listed', screenMs, async () => (await links.count()) === 2);
    const shown = page.getByRole('region', { name: 'Conversation' }).getByText(/farewell/);
    const thread = page.getByRole('region', { name: 'Thread' });
    const isOpen = async (name: string, how: string) => {
      await thread.waitFor({ state: 'detached' });
      t.equal(await shown.textContent(), `farewell from ${name}`, how);
    };

    for (const name of ['bob', 'cy']) {
      await page.keyboard.press('Alt+Shift+U');
      await page
        .locator('.digest')
        .filter({ hasText: `from ${name}` })
        .getByRole('link')
        .click();
      await isOpen(name, 'from the page of unread messages');
    }
    for (const [key, name] of [
      ['Alt+ArrowDown', 'bob'],
      ['Alt+ArrowUp', 'cy'],
    ] as const) {
      await page.keyboard.press(key);
      await isOpen(name, key);
    }
    for (const [at, name] of ['cy', 'bob'].entries()) {
      await page.keyboard.press('Control+k');
      await page.keyboard.type('deleted');
      await page.getByRole('option').nth(at).click();
      await isOpen(name, 'from the jump dialog');
      for (const close of [
        () => thread.getByRole('button', { name: 'Close thread' }).click(),
        () => thread.getByRole('button', { name: 'Close thread' }).press('Escape'),
      ]) {
        await page.keyboard.press('Control+ArrowUp');
        await page.keyboard.press('t');
        await thread.getByText(`farewell from ${name}`).waitFor();
        await close();
        await isOpen(name, 'after its thread');
      }
    }
    t.same(errors, []);
  });
});
