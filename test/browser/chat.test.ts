/** Two users on the pages of two nodes write messages and send files while the leader is killed. */
import { randomBytes } from 'node:crypto';
import type { Page } from 'playwright-core';
import t, { type Test } from 'tap';
import { until } from '../harness/until.ts';
import { violationsOf } from './support/accessibility.ts';
import { type BrowserCluster, inBrowser, type PageOptions, screenMs } from './support/browser-cluster.ts';

const patienceMs = 30_000;

const password = 'a long enough one';

async function register(page: Page, name: string): Promise<void> {
  await page.getByRole('button', { name: 'Create account' }).click();
  await page.getByLabel('Username').fill(name);
  await page.getByLabel('Password').fill(password);
  await page.getByRole('button', { name: 'Create account' }).click();
  await page.getByLabel('Message to Lobby').waitFor();
}

/** Uses single key presses without a pause, because `fill` sets a field's text even where keys would have no effect. */
async function jumpTo(page: Page, name: string): Promise<void> {
  await page.keyboard.press('Control+k');
  await page.keyboard.type(name);
  await page
    .getByRole('option', { name: name.replace(/^#/, '') })
    .first()
    .waitFor();
  await page.keyboard.press('Enter');
}

async function say(page: Page, text: string): Promise<void> {
  await page.keyboard.type(text);
  await page.keyboard.press('Enter');
}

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

/** Visible messages of the open conversation, newest last. */
async function textsOn(page: Page): Promise<string[]> {
  return page.locator('article .text').allTextContents();
}

async function mark(page: Page, text: string, name: string): Promise<void> {
  const row = page.getByRole('article').filter({ hasText: text });
  await row.getByRole('img', { name, exact: true }).waitFor();
}

/** Registers a new user on the page of a node. */
async function registerOn(env: BrowserCluster, name: string, node: number, options: PageOptions = {}) {
  const opened = await env.open(env.url(node), options);
  await register(opened.page, name);
  return opened;
}

/** Pastes cells like a spreadsheet, which adds an image of them. Returns whether the page prevented the default action. */
const pasteCells = `(() => {
  const clipboardData = new DataTransfer();
  clipboardData.setData('text/plain', '1\t2');
  clipboardData.items.add(new File(['a picture'], 'image.png', { type: 'image/png' }));
  const event = new ClipboardEvent('paste', { clipboardData, bubbles: true, cancelable: true });
  return !document.activeElement.dispatchEvent(event);
})()`;

/** As on Android, where only a service worker can show notifications. */
const refuseNotifications = `{
  window.Notification = class {
    static permission = 'granted';
    static requestPermission = async () => 'granted';
    constructor() {
      throw new TypeError('Illegal constructor');
    }
  };
}`;

const isNotified = `navigator.serviceWorker.ready
  .then((worker) => worker.getNotifications())
  .then((all) => all.some(({ title }) => title === 'cleo'))`;

await inBrowser({ label: 'chat-pages' }, async (env) => {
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

  t.test('page: messages are edited, deleted and reacted to by keyboard, and others see it', async (t) => {
    const cleo = await registerOn(env, 'cleo', 3);
    const dan = await registerOn(env, 'dan', 1);
    await dan.context.grantPermissions(['notifications']);
    await dan.page.evaluate(refuseNotifications);
    await dan.page.getByRole('button', { name: 'Settings', exact: true }).click();
    await dan.page.getByRole('checkbox', { name: 'Notifications' }).check();
    await dan.page.keyboard.press('Escape');
    await jumpTo(cleo.page, 'dan');
    await say(cleo.page, 'one tpyo');
    await say(cleo.page, 'to be gone');
    await mark(cleo.page, 'to be gone', 'delivered');
    await dan.page.getByRole('link', { name: /^cleo/ }).click();

    await cleo.page.getByRole('article').filter({ hasText: 'one tpyo' }).focus();
    await cleo.page.keyboard.press('e');
    await cleo.page.keyboard.press('Control+a');
    await say(cleo.page, 'one typo');
    await dan.page.getByRole('article').filter({ hasText: 'one typo' }).getByText('edited').waitFor();

    await cleo.page.getByRole('article').filter({ hasText: 'to be gone' }).focus();
    await cleo.page.keyboard.press('Delete');
    await cleo.page.getByRole('dialog').getByRole('button', { name: 'Yes' }).click();
    await dan.page.getByRole('article').getByText('This message was deleted.').waitFor();

    await cleo.page.getByRole('article').getByText('one typo').click();
    await cleo.page.keyboard.type('even so');
    t.equal(
      await cleo.page.locator('#composer').inputValue(),
      'even so',
      'after a click on a message, E is typed and does not edit it',
    );

    await dan.page.getByRole('article').filter({ hasText: 'one typo' }).focus();
    await dan.page.keyboard.press('+');
    await dan.page.getByRole('button', { name: 'tada' }).click();
    await cleo.page.getByRole('button', { name: '🎉 by dan' }).click();
    await dan.page.getByRole('button', { name: '🎉 by dan, cleo' }).waitFor();
    await cleo.page.keyboard.type('Right');
    t.equal(
      await cleo.page.locator('#composer').inputValue(),
      'even soRight',
      'also after a click on a reaction',
    );
    await cleo.page.getByRole('article').filter({ hasText: 'one typo' }).hover();
    await cleo.page.getByRole('button', { name: 'React', exact: true }).click();
    await cleo.page.keyboard.press('Escape');
    await cleo.page.keyboard.type('!');
    t.equal(
      await cleo.page.locator('#composer').inputValue(),
      'even soRight!',
      'and after the emoji were closed',
    );
    t.same(await violationsOf(dan.page), []);

    await until('the service worker notifies', patienceMs, () => dan.page.evaluate<boolean>(isNotified));
    t.equal(await dan.page.evaluate('document.cookie'), '', 'scripts cannot read the login cookie');
    const tab = await env.open(env.url(1, '#/cleo'), { context: dan.context });
    await tab.page.getByRole('article').filter({ hasText: 'one typo' }).waitFor();
    t.same([...cleo.errors, ...dan.errors, ...tab.errors], [], 'no errors, and a new tab is logged in');
    await cleo.context.close();
    await dan.context.close();
  });

  t.test(
    'page: text is bold, code has colours, emoji have names, sound plays, and a long text goes as a file',
    async (t) => {
      const { page, errors } = await registerOn(env, 'ema', 1);
      await jumpTo(page, '#lobby');
      await page.keyboard.type('now ');
      await page.keyboard.press('Control+b');
      await page.keyboard.type('or never');
      for (const _ of '**') await page.keyboard.press('ArrowRight');
      await page.keyboard.type(' :tad');
      await page.getByRole('option', { name: ':tada:' }).waitFor();
      await page.keyboard.press('Enter');
      await page.keyboard.type(' :rocket:');
      const typed = () => page.locator('#composer').inputValue();
      await until('the name became an emoji', patienceMs, async () => (await typed()).endsWith('🚀'));
      t.equal(await typed(), 'now **or never** 🎉 🚀');
      await page.keyboard.press('Enter');
      const row = page.locator('article[data-sequence]').filter({ hasText: 'now or never 🎉 🚀' });
      await row.locator('strong', { hasText: 'or never' }).waitFor();
      await row.hover();
      await page.getByRole('button', { name: 'React' }).click();
      await page.keyboard.type('rocket');
      await page.getByRole('button', { name: 'rocket', exact: true }).waitFor();
      t.same(await violationsOf(page), [], 'axe: the emoji');
      await page.keyboard.press('Enter');
      await row.getByRole('button', { name: '🚀 by ema' }).waitFor();
      await page.getByRole('button', { name: 'Choose an emoji', exact: true }).click();
      await page.getByRole('button', { name: 'grinning', exact: true }).click();
      await until('the emoji is in the text', patienceMs, async () => (await typed()) === '😀');
      await page.keyboard.press('Backspace');

      await page.keyboard.insertText('```js\nconst a = 1;\n```');
      await page.keyboard.press('Enter');
      await page.locator('.hljs-keyword', { hasText: 'const' }).waitFor();

      await page
        .locator('#attach')
        .setInputFiles({ name: 'beep.wav', mimeType: 'audio/wav', buffer: silentSound(800) });
      await page.getByRole('button', { name: 'Send' }).click();
      await page.getByRole('button', { name: 'Play beep.wav' }).click();
      const isPlayable = "document.querySelector('audio')?.duration === 0.1";
      await until('the sound is loaded', patienceMs, () => page.evaluate<boolean>(isPlayable));

      await page.locator('#composer').focus();
      await page.keyboard.insertText('long '.repeat(2_000));
      await page.getByRole('button', { name: 'Attach it as a file' }).click();
      t.equal(await page.locator('#composer').inputValue(), '');
      await page.keyboard.press('Enter');
      await page.getByRole('button', { name: 'Download message.md' }).waitFor();
      t.same(errors, []);
      await page.close();
    },
  );

  t.test('page: every dialog is accessible, also on a narrow screen in dark mode', async (t) => {
    const { page, errors } = await registerOn(env, 'eve', 2, {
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
    t.same(errors, []);
    await page.close();
  });

  t.test(
    'page: a group is created once, joined by its link, moderated by its owner, and renamed while a member writes',
    async (t) => {
      const gil = await registerOn(env, 'gil', 1);
      const hal = await registerOn(env, 'hal', 2);
      await gil.page.getByRole('button', { name: 'New group' }).click();
      await gil.page.getByLabel('Group name').fill('den');
      // A double click, before anything is rendered.
      await gil.page.evaluate(`{
        const form = document.querySelector('dialog form');
        form.requestSubmit();
        form.requestSubmit();
      }`);
      await gil.page.getByLabel('Message to #den').waitFor();
      const goTo = (address: string) => hal.page.evaluate(`location.hash = ${JSON.stringify(address)}`);
      await goTo('#/%23den');
      await hal.page.getByRole('dialog', { name: 'Join #den' }).getByRole('button', { name: 'Join' }).click();
      await hal.page.getByLabel('Message to #den').waitFor();
      await say(hal.page, 'something rude');
      await hal.page.locator('#composer').fill('half a thought');

      const row = gil.page.locator('article[data-sequence]').filter({ hasText: 'something rude' });
      await row.hover();
      await row.getByRole('button', { name: 'More actions' }).click();
      await gil.page.getByRole('button', { name: 'Delete' }).click();
      await gil.page.getByRole('dialog').getByRole('button', { name: 'Yes' }).click();
      await hal.page.getByRole('article').getByText('This message was deleted.').waitFor();

      await gil.page.getByRole('button', { name: 'Group details' }).click();
      await gil.page.getByRole('tab', { name: 'Settings' }).click();
      await gil.page.getByLabel('Group name').fill('lair');
      await gil.page.getByRole('button', { name: 'Rename' }).click();
      await gil.page.getByRole('dialog', { name: 'Group #lair' }).waitFor();
      await hal.page.getByLabel('Message to #lair').waitFor();
      t.equal(await hal.page.locator('#composer').inputValue(), 'half a thought');
      await hal.page.reload();
      await hal.page.getByLabel('Message to #lair').waitFor();
      t.equal(
        await hal.page.locator('#composer').inputValue(),
        'half a thought',
        'the draft is kept after the renaming and a reload',
      );
      await goTo('#/%23den');
      await hal.page.getByRole('alert').filter({ hasText: 'There is no such group.' }).waitFor();
      t.same([...gil.errors, ...hal.errors], []);
      await gil.context.close();
      await hal.context.close();
    },
  );

  // Runs last, because it leaves one of the three nodes down.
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
  await until('the messages scroll', patienceMs, () => page.evaluate<boolean>(isUp));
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

/** A WAV file with 8,000 samples a second, of 8 bits each. */
function silentSound(samples: number): Buffer {
  const header = Buffer.alloc(44);
  header.write('RIFF', 0);
  header.writeUInt32LE(36 + samples, 4);
  header.write('WAVEfmt ', 8);
  for (const [at, value] of [
    [16, 16],
    [24, 8_000],
    [28, 8_000],
    [40, samples],
  ] as const)
    header.writeUInt32LE(value, at);
  for (const [at, value] of [
    [20, 1],
    [22, 1],
    [32, 1],
    [34, 8],
  ] as const)
    header.writeUInt16LE(value, at);
  header.write('data', 36);
  return Buffer.concat([header, Buffer.alloc(samples, 128)]);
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
