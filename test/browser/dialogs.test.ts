/** The login page and the dialogs: accessibility and focus. */
import type { Page, WebSocketRoute } from 'playwright-core';
import t from 'tap';
import { NativeClient } from '../harness/native-client.ts';
import { violationsOf } from './support/accessibility.ts';
import { inBrowser } from './support/browser-cluster.ts';
import { aboveFailoverNotice, jumpTo, registerOn, say } from './support/steps.ts';

interface DialogOpening {
  readonly title: string;
  /** Label of the element with the initial focus. */
  readonly first: string;
  readonly open: () => Promise<void>;
}

function dialogsOf(page: Page, user: string): readonly DialogOpening[] {
  const press = (name: string | RegExp) => page.getByRole('button', { name, exact: true }).click();
  return [
    { title: 'Jump to…', first: 'input', open: () => page.keyboard.press('Control+k') },
    { title: 'Search messages', first: 'input', open: () => page.keyboard.press('Control+Shift+f') },
    { title: 'New group', first: 'input', open: () => press('New group') },
    { title: 'Settings', first: 'select', open: () => press('Settings') },
    {
      title: 'Keyboard shortcuts',
      first: 'h2',
      // Opened from another dialog.
      open: async () => {
        await press('Settings');
        await press('Keyboard shortcuts');
      },
    },
    {
      title: `Account: ${user}`,
      first: 'input',
      open: async () => {
        await press(/, Account$/);
        await press('Profile and account');
      },
    },
  ];
}

/** Pastes cells like a spreadsheet, which adds an image of them. Returns whether the page prevented the default action. */
const pasteCells = `(() => {
  const clipboardData = new DataTransfer();
  clipboardData.setData('text/plain', '1\t2');
  clipboardData.items.add(new File(['a picture'], 'image.png', { type: 'image/png' }));
  const event = new ClipboardEvent('paste', { clipboardData, bubbles: true, cancelable: true });
  return !document.activeElement.dispatchEvent(event);
})()`;

await inBrowser({ label: 'dialogs', nodes: 1 }, async (env) => {
  t.test('page: the login page is accessible, also in German and dark mode', async (t) => {
    const { page } = await env.open(env.url(1), { colorScheme: 'dark', locale: 'de-DE' });
    await page.getByRole('button', { name: 'Anmelden' }).waitFor();
    t.same(await violationsOf(page), []);
    await page.keyboard.type('nobody');
    await page.keyboard.press('Tab');
    await say(page, 'wrong');
    await page.getByRole('alert').filter({ hasText: 'falsch' }).waitFor();
    await page.keyboard.type('right');
    t.equal(
      await page.getByLabel('Benutzername').inputValue(),
      'nobody',
      'the password is not typed into the visible name field',
    );
    t.equal(await page.getByLabel('Passwort').inputValue(), 'right');
    await page.close();
  });

  t.test('page: every dialog is accessible, also on a narrow screen in dark mode', async (t) => {
    const { page, errors } = await registerOn(env, 'eve', 1, {
      colorScheme: 'dark',
      width: 320,
      height: 640,
    });
    await page.getByRole('link', { name: 'Back to conversations' }).click();
    for (const { title, open } of dialogsOf(page, 'eve')) {
      await open();
      await page.getByRole('dialog', { name: title }).waitFor();
      t.same(await violationsOf(page), [], title);
      t.ok(await page.getByRole('dialog', { name: title }).isVisible(), 'the dialog stays open');
      await page.keyboard.press('Escape');
      await page.getByRole('dialog').waitFor({ state: 'hidden' });
    }
    await jumpTo(page, 'Lobby');
    await page.getByLabel('Message to Lobby').waitFor();
    const width = await page.evaluate<number>('document.documentElement.scrollWidth');
    t.equal(width, 320, 'no horizontal scrolling');
    t.same(errors, []);
    await page.close();
  });

  t.test(
    'page: a dialog says why its content could not be loaded, and an overview that it has none yet',
    async (t) => {
      const { page } = await registerOn(env, 'kim', 1);
      await page.routeWebSocket(/\/ws\b/, (socket) => {
        const server = socket.connectToServer();
        socket.onMessage((frame) =>
          server.send(
            `${frame}`.replace(
              /"op":"(profile|hooks|tokens|threads|people|search)"/g,
              '"op":"members","group":"missing"',
            ),
          ),
        );
      });
      await page.reload();
      const press = (name: string | RegExp) => page.getByRole('button', { name, exact: true }).click();
      const alert = page.getByRole('dialog').getByRole('alert').filter({ hasText: /group/ });
      await press(/, Account$/);
      await press('Profile and account');
      await t.resolves(alert.waitFor(), 'the profile');
      await page.getByText('Passwords for other programs').click();
      await t.resolves(alert.nth(1).waitFor(), 'the passwords for programs');
      await page.keyboard.press('Escape');
      await page.keyboard.press('Control+k');
      await page.keyboard.type('nobody');
      await t.resolves(
        page.getByText('The search is not available right now.').waitFor(),
        'a search for people',
      );
      await page.keyboard.press('Escape');
      await press('New group');
      await page.getByRole('dialog', { name: 'New group' }).waitFor();
      await say(page, 'crew');
      await page.getByLabel(/^Message to #?crew/).waitFor();
      await press(/^Group details/);
      await page.getByRole('tab', { name: 'Integrations' }).click();
      await t.resolves(alert.waitFor(), 'the webhooks');
      await page.goto(env.url(1, '#unread'));
      const status = page.getByRole('main').getByRole('status');
      await page.getByRole('heading', { name: 'Catch up' }).waitFor();
      t.equal(await status.textContent(), 'Loading…', 'unread threads are unknown');
      await page.close();
    },
  );

  t.test('page: messages that could not be loaded are reported, and loaded again', async (t) => {
    const writer = await NativeClient.join(env.cluster.node(1).httpPort, 'max');
    t.teardown(() => writer.close());
    // Older than the account, so the page gets it only by asking.
    await writer.change({ op: 'send', to: '#lobby', text: 'earlier' });
    const { page } = await registerOn(env, 'lea', 1);
    let isFailing = true;
    const sockets: WebSocketRoute[] = [];
    await page.routeWebSocket(/\/ws\b/, (socket) => {
      sockets.push(socket);
      const server = socket.connectToServer();
      socket.onMessage((frame) =>
        server.send(
          isFailing ? `${frame}`.replaceAll('"op":"history"', '"op":"members","group":"missing"') : frame,
        ),
      );
    });
    await page.reload();
    const alert = page.getByRole('alert').filter({ hasText: 'The messages could not be loaded.' });
    await aboveFailoverNotice(page, '.load-failure');
    // A handle stays usable if a reload of the list retries first.
    const retry = await alert.getByRole('button').elementHandle();
    isFailing = false;
    await retry?.dispatchEvent('click');
    await page.getByRole('article').filter({ hasText: 'earlier' }).waitFor();
    t.equal(await alert.count(), 0);

    isFailing = true;
    await writer.change({ op: 'send', to: 'lea', text: 'unread' });
    await page.goto(env.url(1, '#unread'));
    await alert.first().waitFor();
    isFailing = false;
    for (const socket of sockets.splice(0)) await socket.close();
    await t.resolves(
      alert.first().waitFor({ state: 'detached' }),
      'an overview loads by itself on the next connection',
    );
    await page.close();
  });

  t.test('page: a dialog that opens while another one closes stays open', async (t) => {
    const { page, errors } = await registerOn(env, 'fay', 1);
    // Both in one task of the page, as with fast input on a busy machine: the `close` event of the first dialog arrives after the key.
    const closeAndSearch = () =>
      page.evaluate(`
        document.querySelector('dialog').close();
        window.dispatchEvent(new KeyboardEvent('keydown', { key: 'f', ctrlKey: true, shiftKey: true }));
        new Promise((done) => setTimeout(done, 0)).then(() => new Promise(requestAnimationFrame)).then(() => null);
      `);
    await page.keyboard.press('Control+k');
    await page.getByRole('dialog', { name: 'Jump to…' }).waitFor();
    await closeAndSearch();
    t.ok(await page.getByRole('dialog', { name: 'Search messages' }).isVisible(), 'another dialog opens');
    await page.getByRole('searchbox').fill('thing');
    await closeAndSearch();
    t.ok(
      await page.getByRole('dialog', { name: 'Search messages' }).isVisible(),
      'the same dialog opens again',
    );
    t.equal(await page.getByRole('searchbox').inputValue(), '', 'its field is empty');
    await page.keyboard.type('typed');
    t.equal(await page.getByRole('searchbox').inputValue(), 'typed', 'its field has the focus');
    await page.keyboard.press('Escape');

    await jumpTo(page, 'Lobby');
    const composer = page.getByLabel('Message to Lobby');
    for (const [at, { title, first, open }] of dialogsOf(page, 'fay').entries()) {
      await open();
      await page.getByRole('dialog', { name: title }).waitFor();
      const isFirst = `document.activeElement.matches('dialog :is(${first})')`;
      t.ok(await page.evaluate(isFirst), `${title}: the focus is not on Close`);
      await page.keyboard.press('Escape');
      await page.keyboard.type(`${at}`);
    }
    t.equal(
      await composer.inputValue(),
      '012345',
      'text typed after closing each dialog goes to the composer',
    );
    t.notOk(await page.evaluate(pasteCells), 'cells of a spreadsheet are pasted as text');
    const session = await page.context().newCDPSession(page);
    // Like Safari, for the Enter key that confirms a composition.
    const confirming = { key: 'Enter', windowsVirtualKeyCode: 229 };
    await session.send('Input.dispatchKeyEvent', { type: 'rawKeyDown', ...confirming });
    t.equal(await composer.inputValue(), '012345', 'Enter during a composition does not send');
    await page.keyboard.type(' @fay');
    await page.getByRole('option', { name: /^fay/ }).waitFor();
    await page.keyboard.press('Enter');
    t.equal(await composer.inputValue(), '', 'after a complete name, Enter sends without a selection');
    await page.emulateMedia({ forcedColors: 'active' });
    await page.keyboard.press('Control+k');
    await page.getByRole('option', { selected: true }).waitFor();
    const outline = `getComputedStyle(document.querySelector('[role=option][aria-selected=true]')).outlineStyle`;
    t.equal(await page.evaluate(outline), 'dashed', 'a contrast theme shows which option is selected');
    t.same(errors, []);
    await page.close();
  });
});
