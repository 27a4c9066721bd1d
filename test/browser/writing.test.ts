/** Writing, editing, reacting and moderating on the chat page. */
import t from 'tap';
import { until } from '../harness/until.ts';
import { violationsOf } from './support/accessibility.ts';
import { inBrowser, screenMs } from './support/browser-cluster.ts';
import { recordShown } from './support/notifications.ts';
import { jumpTo, mark, registerOn, say } from './support/steps.ts';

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

await inBrowser({ label: 'writing', nodes: 1 }, async (env) => {
  t.test('page: messages are edited, deleted and reacted to by keyboard, and others see it', async (t) => {
    const cleo = await registerOn(env, 'cleo', 1);
    const dan = await registerOn(env, 'dan', 1);
    await dan.context.grantPermissions(['notifications']);
    await dan.page.evaluate(refuseNotifications + recordShown);
    await dan.page.getByRole('button', { name: 'Settings', exact: true }).click();
    await dan.page.getByRole('checkbox', { name: 'Notifications' }).check();
    await dan.page.keyboard.press('Escape');
    await jumpTo(cleo.page, 'dan');
    await say(cleo.page, 'one tpyo');
    await until('the service worker notifies', screenMs, () =>
      dan.page.evaluate<boolean>("shownTexts.includes('cleo: one tpyo')"),
    );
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
      await page.keyboard.type(' stays');
      await page.keyboard.press('Home');
      await page.keyboard.type(':tad');
      await page.getByRole('option', { name: ':tada:' }).waitFor();
      for (const key of ['End', 'Enter']) await page.keyboard.press(key);
      await page.locator('article[data-sequence]').filter({ hasText: ':tad stays' }).waitFor();
      await page.keyboard.type('now ');
      await page.keyboard.press('Control+b');
      await page.keyboard.type('or never');
      for (const _ of '**') await page.keyboard.press('ArrowRight');
      await page.keyboard.type(' :tad');
      await page.getByRole('option', { name: ':tada:' }).waitFor();
      await page.keyboard.press('Enter');
      await page.keyboard.type(' :rocket:');
      const typed = () => page.locator('#composer').inputValue();
      await until('the name became an emoji', screenMs, async () => (await typed()).endsWith('🚀'));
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
      await until('the emoji is in the text', screenMs, async () => (await typed()) === '😀');
      await page.keyboard.press('Backspace');

      await page.keyboard.insertText('```js\nconst a = 1;\n```');
      await page.keyboard.press('Enter');
      await page.locator('.hljs-keyword', { hasText: 'const' }).waitFor();

      await page
        .locator('#attach')
        .setInputFiles({ name: 'beep.wav', mimeType: 'audio/wav', buffer: silentSound(120 * 8_000) });
      await page.getByRole('button', { name: 'Send' }).click();
      await page.getByRole('button', { name: 'Play beep.wav' }).click();
      const isPlaying = () =>
        page.evaluate<boolean>(
          "[...document.querySelectorAll('audio')].some((one) => one.duration === 120 && !one.paused)",
        );
      await until('the sound plays', screenMs, isPlaying);
      await page.locator('#composer').focus();
      await page.keyboard.insertText('line\n'.repeat(100));
      await page.keyboard.press('Enter');
      await page
        .locator('article[data-sequence]')
        .filter({ hasText: /line\s*line/ })
        .waitFor();

      await page.keyboard.insertText('long '.repeat(2_000));
      await page.getByRole('button', { name: 'Attach it as a file' }).click();
      t.equal(await page.locator('#composer').inputValue(), '');
      await page.keyboard.press('Enter');
      await page.getByRole('button', { name: 'Download message.md' }).waitFor();
      await page.getByRole('button', { name: 'Download beep.wav' }).waitFor({ state: 'hidden' });
      t.ok(await isPlaying(), 'the sound continues out of view');
      t.same(errors, []);
      await page.close();
    },
  );

  t.test(
    'page: a group is created once, joined by its link, moderated by its owner, and renamed while a member writes',
    async (t) => {
      const gil = await registerOn(env, 'gil', 1);
      const hal = await registerOn(env, 'hal', 1);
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
});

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
