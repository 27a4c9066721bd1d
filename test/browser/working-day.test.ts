/**
 * A day's work of three people, during which the leader is killed twice. Zoë uses only the keyboard, Ben a mouse and the dark theme, Chiara a
 * phone. Each test continues the one before; their titles are the scenario.
 */
import { readFileSync } from 'node:fs';
import t, { type Test } from 'tap';
import { connect } from '../../src/client/index.ts';
import { until } from '../harness/until.ts';
import { inBrowser, screenMs } from './support/browser-cluster.ts';
import { Person, password } from './support/person.ts';

const image = (name: string) => ({
  name,
  mimeType: 'image/png',
  buffer: readFileSync(new URL('../../src/web/app-icon.png', import.meta.url)),
});

/** After a step that could not be done, the later ones would only wait for their timeouts. */
let isInterrupted = false;

function step(title: string, run: (t: Test) => Promise<void>): void {
  t.test(title, async (t) => {
    if (isInterrupted) return void t.fail('an earlier step was not finished');
    isInterrupted = true;
    await run(t);
    isInterrupted = false;
  });
}

await inBrowser({ label: 'working-day' }, async (env) => {
  const zoe = new Person(await env.open(env.url(1)), 'keyboard');
  const ben = new Person(await env.open(env.url(2), { colorScheme: 'dark' }), 'mouse');
  const chiara = new Person(await env.open(env.url(3), { width: 390, height: 800, isPhone: true }), 'finger');
  const team = [zoe, ben, chiara];
  const saidDuringFailovers: string[] = [];

  /** All three write three messages each, and the leader dies after the first ones. */
  async function talkWhileLeaderDies(word: string): Promise<void> {
    const { id } = await env.cluster.leader();
    const reports = team.map(({ page }) =>
      page
        .getByRole('status')
        .filter({ hasText: 'nothing was lost' })
        .waitFor({ timeout: 2 * screenMs }),
    );
    for (const round of [1, 2, 3]) {
      await Promise.all(
        team.map((person, at) => {
          saidDuringFailovers.push(`${word} ${at}-${round}`);
          return person.say(`${word} ${at}-${round}`);
        }),
      );
      if (round === 1) await env.cluster.end(id, 'SIGKILL');
    }
    await Promise.all(reports);
    await env.cluster.restart(id);
  }

  step('9:00 All register under their full names, and find each other in the lobby', async (t) => {
    t.equal(await zoe.register('Zoë Müller'), 'zoe.mueller');
    await ben.register('Ben Okafor');
    await chiara.register('Chiara Rossi');
    await zoe.page.getByRole('button', { name: 'Chiara Rossi' }).waitFor();
    await zoe.inspect(t, 'lobby');
    await chiara.page.getByText('Welcome, Chiara Rossi').waitFor();
    await chiara.showList();
    t.notOk(await chiara.page.getByText('Ctrl K').isVisible(), 'a phone shows no keys');
    await chiara.open(/^Lobby/);
    t.equal(await chiara.page.locator('textarea:focus').count(), 0, 'and opens no keyboard');
  });

  step('9:10 Ben sets a picture and a status; Zoë sees them on his card and writes to him', async (t) => {
    await ben.press(/, Account$/);
    await ben.press('Profile and account');
    await ben.dialog.locator('[type=file]').setInputFiles(image('me.png'));
    await ben.dialog.locator('img').waitFor();
    await ben.press('Close');
    await ben.press(/, Account$/);
    await ben.press('Set a status');
    await ben.inspect(t, 'status');
    await ben.press(/Working from home/);
    await zoe.press('Ben Okafor');
    await zoe.dialog.getByText('Working from home').waitFor();
    await zoe.dialog.locator('img').waitFor();
    await zoe.inspect(t, 'card');
    await zoe.press('Write');
    await zoe.say('Launch today?');
    await ben.list.getByRole('link', { name: /^Zoë Müller.*1 unread/ }).waitFor();
  });

  step(
    '9:30 Zoë makes a private group with a topic, adds Ben as a moderator, and invites Chiara by a link',
    async (t) => {
      await zoe.press('New group');
      await zoe.type('launch');
      await zoe.keys('Tab', 'ArrowDown');
      await zoe.press('Create');
      await zoe.press('Set a topic');
      await zoe.type('Version 2 ships at five\n');
      await zoe.dialog.getByText('Saved.').waitFor();
      await zoe.keys('Shift+Tab', 'ArrowLeft', 'Tab');
      await zoe.choose('oka', 'Ben Okafor');
      await zoe.press('Make Ben Okafor a moderator');
      await zoe.press('Invite by link');
      const link = await zoe.page.getByLabel('Invitation link').inputValue();
      await zoe.inspect(t, 'members');
      await zoe.keys('Escape');
      await chiara.page.goto(env.url(3, '/#/%23launch'));
      await chiara.page.getByText('There is no such group.').waitFor();
      await chiara.page.goto(env.url(3, `/${new URL(link).hash}`));
      await chiara.press('Join');
      await chiara.page.getByText('Version 2 ships at five').waitFor();
      // For a member, the link just opens the group.
      await ben.page.goto(env.url(2, `/${new URL(link).hash}`));
      await ben.page.getByLabel('Message to #launch').waitFor();
    },
  );

  step(
    '10:00 Zoë writes the plan and pins it, Ben sends two images, Chiara reacts and looks at them',
    async (t) => {
      await zoe.choose('**The plan** for @ros', 'Chiara Rossi');
      await zoe.keys('Shift+Enter');
      await zoe.say('```sh\ngit tag "v2"\n```');
      await chiara.message('The plan').getByRole('button', { name: '@Chiara Rossi' }).waitFor();
      await zoe.select(zoe.message('The plan'));
      await zoe.keys('p');
      await ben.message('The plan').getByText('Pinned').waitFor();
      await chiara.select(chiara.message('The plan'));
      await chiara.press('👍');
      await ben.press('👍 by Chiara Rossi');
      await ben.page.locator('#attach').setInputFiles([image('first.png'), image('second.png')]);
      await ben.press('Italic');
      await ben.type('Which one?');
      await ben.press('Preview');
      await ben.page.locator('form em', { hasText: 'Which one?' }).waitFor();
      await ben.inspect(t, 'attachments');
      await ben.press('Send');
      await chiara.message('Which one?').locator('em').waitFor();
      await chiara.press('Enlarge second.png');
      await chiara.press('Previous image');
      await chiara.dialog.getByRole('heading', { name: 'first.png' }).waitFor();
      await chiara.inspect(t, 'phone-gallery');
      await chiara.press('Close');
    },
  );

  step('11:00 They discuss the images in a thread, while the leader is killed', async (t) => {
    await zoe.select(zoe.message('Which one?'));
    await zoe.keys('t');
    await zoe.say('The first :tada:');
    await ben.list.getByRole('link', { name: /^Threads.*1 unread/ }).waitFor();
    t.equal(await ben.message('The first').count(), 0, 'the reply is not in the conversation');
    await ben.open(/^Threads/);
    await ben.page.getByRole('main').getByText('The first 🎉').waitFor();
    await ben.inspect(t, 'threads');
    await ben.press(/^1 reply/);
    await chiara.press(/^1 reply/);
    await talkWhileLeaderDies('idea');
    for (const person of team) await person.thread.getByText('10 replies').waitFor();
    await zoe.message('Which one?').getByText('10 replies').waitFor();
    await ben.list.getByRole('link', { name: 'Threads', exact: true }).waitFor();
    await zoe.inspect(t, 'thread');
    await chiara.inspect(t, 'phone-thread');
    await zoe.keys('Escape');
    await ben.press('Close thread');
    await chiara.press('Close thread');
  });

  step(
    '12:00 Chiara asks about lunch in the wrong place; Ben deletes it, and she writes to both',
    async (t) => {
      await chiara.say('Pizza?');
      await ben.select(ben.message('Pizza?'));
      await ben.press('More actions');
      await ben.inspect(t, 'message-menu');
      await ben.press('Delete');
      await ben.press('Yes');
      await chiara.message('This message was deleted.').waitFor();
      await chiara.open(/^Lobby/);
      await chiara.say('/me is hungry');
      await chiara.page.getByText('* Chiara Rossi is hungry').waitFor();
      await chiara.press('Write to someone');
      for (const name of ['Zoë', 'Ben']) await chiara.use(chiara.page.getByRole('option', { name }));
      await chiara.inspect(t, 'phone-new-conversation');
      await chiara.press('Write');
      await chiara.say('Lunch at one?');
      await zoe.list.getByRole('link', { name: /^Ben Okafor, Chiara Rossi.*1 unread/ }).waitFor();
    },
  );

  step('14:00 Zoë catches up by keyboard, and marks a message to come back to', async (t) => {
    await zoe.keys('Alt+Shift+U');
    await zoe.page.getByRole('main').getByText('Lunch at one?').waitFor();
    await zoe.inspect(t, 'catch-up');
    await zoe.keys('ArrowDown', 'e', 'Enter');
    await zoe.select(zoe.message('Lunch at one?'));
    await zoe.list.getByRole('link', { name: 'Catch up', exact: true }).waitFor();
    await zoe.keys('u', 'Control+k');
    await zoe.choose('laun', 'launch');
    await zoe.list.getByRole('link', { name: /^Catch up.*1 unread/ }).waitFor();
  });

  step('15:00 Ben tidies his list: a favourite, a section, a muted and a hidden conversation', async (t) => {
    const change = async (name: RegExp, choice: string): Promise<void> => {
      await ben.list.getByRole('link', { name }).click({ button: 'right' });
      await ben.press(choice);
    };
    await change(/^launch/, 'Add to favourites');
    await change(/^Lobby/, 'Mute');
    await change(/^Zoë/, 'Hide until the next message');
    await change(/^Chiara/, 'Move to a section');
    await ben.choose('Breaks', 'New section');
    await ben.press('Conversation options');
    await ben.inspect(t, 'conversation-menu');
    await ben.keys('Escape');
  });

  step('16:00 Zoë searches for a reply and Ben for his files; both land at the message', async (t) => {
    await zoe.keys('Control+Shift+f');
    await zoe.type('the first\n');
    await zoe.dialog.locator('li:focus-within mark').first().waitFor();
    await zoe.inspect(t, 'search');
    await zoe.keys('Enter');
    await zoe.thread.locator('article:focus', { hasText: 'The first' }).waitFor();
    await zoe.keys('Escape');
    await ben.press('Search messages');
    await ben.dialog.getByLabel('From').selectOption('ben.okafor');
    await ben.dialog.getByLabel('Has a file').check();
    await ben.dialog.getByText('2 messages').waitFor();
    await ben.dialog.getByLabel('Until').fill('2001-01-01');
    await ben.dialog.getByText('No results.').waitFor();
    await ben.dialog.getByLabel('Until').fill('2201-01-01');
    await ben.press(/^Ben Okafor/);
    await ben.message('first.png').and(ben.page.locator(':focus')).waitFor();
  });

  step('17:00 They ship, Zoë at 200 % zoom, and the leader is killed again', async (t) => {
    // Zoom halves the window, measured in CSS pixels.
    await zoe.page.setViewportSize({ width: 640, height: 400 });
    await chiara.open(/^launch/);
    for (const { page } of team) await page.getByText('nothing was lost').waitFor({ state: 'hidden' });
    await talkWhileLeaderDies('step');
    for (const person of team)
      await until('all steps arrive', screenMs, async () => (await person.message('step').count()) === 9);
    await zoe.inspect(t, 'zoomed');
    await zoe.press(/^Pinned messages/);
    await zoe.inspect(t, 'zoomed-pins');
    await zoe.keys('Escape');
    await chiara.inspect(t, 'phone-conversation');
  });

  step(
    '18:00 After a reload everything is still there, each message once, and no page had a fault',
    async (t) => {
      await zoe.page.setViewportSize({ width: 768, height: 1_000 });
      for (const { page } of team) await page.reload();
      await zoe.list.getByRole('link', { name: /^Catch up.*1 unread/ }).waitFor();
      await ben.list.getByRole('list', { name: 'Favourites' }).getByText('launch').waitFor();
      await ben.list
        .getByRole('list', { name: 'Breaks' })
        .getByRole('link', { name: /^Chiara/ })
        .waitFor();
      await ben.list.getByRole('link', { name: 'Lobby muted', exact: true }).waitFor();
      t.equal(await ben.list.getByRole('link', { name: /^Zoë/ }).count(), 0);
      await zoe.page.getByRole('img', { name: 'second.png' }).waitFor();
      await zoe.inspect(t, 'tablet');
      t.equal(
        await zoe.page.getByLabel('Jump to latest message').count(),
        0,
        'images that load leave the list at its end',
      );
      await chiara.page.getByRole('textbox').waitFor();
      await chiara.showList();
      await chiara.inspect(t, 'phone-list');
      await ben.press(/, Account$/);
      await ben.press('Log out');
      await ben.page.getByRole('button', { name: 'Log in' }).waitFor();
      const client = connect({ nodes: env.cluster.httpAddresses });
      t.teardown(() => client.close());
      await client.login('ben.okafor', password);
      const history = await client.history('#launch');
      const stored = history.kind === 'receipt' ? history.value.messages.map(({ text }) => text) : [];
      t.same(stored.filter((text) => /^(idea|step)/.test(text)).sort(), saidDuringFailovers.sort());
      t.same(
        team.flatMap(({ errors }) => errors),
        [],
      );
    },
  );
});
