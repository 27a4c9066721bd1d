/** The page with what lies outside of the chat: bots, linked pages, a push service, the browser's PDF viewer. One local server plays them. */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import t from 'tap';
import { connect } from '../../src/client/index.ts';
import { browserKeys } from '../gateway/push/support/browser-keys.ts';
import { makeAdministrator } from '../harness/administrator.ts';
import { until } from '../harness/until.ts';
import { inBrowser, screenMs } from './support/browser-cluster.ts';
import { notifications, recordShown } from './support/notifications.ts';
import { Person, password } from './support/person.ts';

await inBrowser(
  { label: 'services', nodes: 1, config: { previews: { enabled: true, allowPrivate: true } } },
  async (env) => {
    const { keys, decrypt } = browserKeys();
    const pushed: Readonly<Record<string, unknown>>[] = [];
    const outside = createServer(async (request, response) => {
      const body = await buffer(request);
      if (request.url === '/push') pushed.push(decrypt(body));
      if (request.url === '/page')
        response
          .setHeader('content-type', 'text/html')
          .end('<title>Release notes</title><meta name="description" content="What is new.">');
      else if (request.url === '/bot') {
        const answer = body.includes('"button"')
          ? { text: 'Deployed.' }
          : { text: 'Really?', buttons: [{ id: 'go', label: 'Go ahead', style: 'primary' }] };
        response.setHeader('content-type', 'application/json').end(JSON.stringify(answer));
      } else response.writeHead(201).end();
    }).listen(0, '127.0.0.1');
    await once(outside, 'listening');
    const origin = `http://127.0.0.1:${(outside.address() as AddressInfo).port}`;
    const [bob, annElsewhere] = [
      connect({ nodes: env.cluster.httpAddresses }),
      connect({ nodes: env.cluster.httpAddresses }),
    ];
    t.teardown(async () => {
      outside.close().closeAllConnections();
      await Promise.all([bob.close(), annElsewhere.close()]);
    });
    const opened = await env.open(env.url(1));
    const { page, context } = opened;
    const ann = new Person(opened, 'mouse');
    await ann.register('Ann');
    await annElsewhere.login('ann', password);
    await annElsewhere.createGroup('ops');
    await bob.register('bob', password);
    await bob.login('bob', password);
    await bob.joinGroup('ops');

    t.test(
      'services: a conversation opens at the first of many unread messages, also after a reload',
      async (t) => {
        await Promise.all(Array.from({ length: 250 }, (_, at) => bob.send('ann', `note ${at + 1}.`)));
        await ann.open(/^bob/);
        await ann.message('note 1.').waitFor();
        await page.reload();
        await ann.message('note 1.').waitFor();
        t.match(await ann.list.getByRole('link', { name: /^bob/ }).textContent(), '250 unread');

        await bob.send('#lobby', 'the only unread one');
        await ann.list.getByRole('link', { name: /^Lobby.*1 unread/ }).waitFor();
        await ann.open(/^Lobby/);
        await ann.message('the only unread one').waitFor();
        await Promise.all(Array.from({ length: 80 }, (_, at) => bob.send('#lobby', `more ${at + 1}.`)));
        await ann.message('more 80.').waitFor();
        t.equal(await page.getByLabel('Jump to latest message').count(), 0, 'at its end, the list follows');
      },
    );

    t.test(
      'services: a webhook posts to the URL from the settings; a command is offered, and a button answers',
      async (t) => {
        await ann.open(/^ops/);
        await ann.press(/^Group details/);
        await ann.use(page.getByRole('tab', { name: 'Integrations' }));
        await ann.type('Builds\n', 'Webhook name');
        const url = await page.getByLabel('URL for Builds').inputValue();
        await ann.inspect(t, 'webhooks');
        const copied = page.getByText(/^Copied|to copy the selected text/);
        await ann.press(/^Copy$/);
        await copied.waitFor();
        await page.getByLabel('Webhook name').clear();
        await ann.type('Alerts\n', 'Webhook name');
        await page.getByLabel('URL for Alerts').waitFor();
        await t.resolves(copied.waitFor({ state: 'hidden' }), 'the next URL is not called copied');
        await ann.keys('Escape');
        await fetch(url, {
          method: 'POST',
          headers: { 'content-type': 'application/json' },
          body: '{"text":"build 7 passed"}',
        });
        await ann.message(/^Builds.*build 7 passed/).waitFor();
        await annElsewhere.request({
          op: 'create-hook',
          to: '#ops',
          name: 'Deployer',
          url: `${origin}/bot`,
          command: 'deploy',
        });
        await ann.choose('/de', '/deploy');
        await ann.say('v7');
        await ann.press('Go ahead');
        await ann.message('Deployed.').waitFor();
      },
    );

    t.test('services: a node fetches the preview of a link, and the browser does not', async (t) => {
      const requested: string[] = [];
      context.on('request', (request) => requested.push(request.url()));
      await bob.request({ op: 'send', to: '#ops', text: `ann: see ${origin}/page`, manner: 'notice' });
      await page.getByRole('link', { name: 'Release notes What is new.' }).waitFor();
      await ann.inspect(t, 'bots');
      t.same(
        requested.filter((url) => url.startsWith(origin)),
        [],
      );
    });

    t.test('services: a cancelled upload sends nothing, and the PDF behind it opens in a tab', async (t) => {
      let release = (): void => undefined;
      const released = new Promise<void>((resolve) => {
        release = resolve;
      });
      await context.route('**/chunks/*', (route) => released.then(() => route.continue()));
      await page.locator('#attach').setInputFiles([
        { name: 'wrong.bin', mimeType: 'application/octet-stream', buffer: randomBytes(1_000) },
        { name: 'page.pdf', mimeType: 'application/pdf', buffer: await page.pdf() },
      ]);
      // Attached files wait while another page is shown.
      await page.getByRole('link', { name: /^Threads/ }).click();
      await page.locator('#composer').waitFor({ state: 'detached' });
      await page.goBack();
      await page.getByRole('list', { name: 'Attached files' }).waitFor();
      await ann.press('Send');
      await ann.press('Cancel sending wrong.bin');
      release();
      const [tab] = await Promise.all([context.waitForEvent('page'), ann.press('Open page.pdf')]);
      const isShown = () => tab.frames().some((frame) => frame.url().startsWith('chrome-extension:'));
      await until('the viewer shows the PDF', screenMs, isShown);
      t.equal(await page.getByText('wrong.bin').count(), 0);

      await page.bringToFront();
      await page.getByRole('link', { name: /^Threads/ }).click();
      await page.locator('#composer').waitFor({ state: 'detached' });
      await page.goBack();
      await page.getByRole('button', { name: 'Open page.pdf' }).waitFor();
      await tab.reload();
      await until('the tab can load it again after its message has left the screen', screenMs, isShown);
      await tab.close();
    });

    t.test('services: of what is dropped, only files are attached, and only on a conversation', async (t) => {
      const folder = join(env.cluster.root, 'Photos');
      const file = join(folder, 'list.txt');
      await mkdir(folder);
      await writeFile(file, 'one');
      const session = await context.newCDPSession(page);
      const drop = async (x: number, files: string[]): Promise<void> => {
        const data = { items: [], files, dragOperationsMask: 1 };
        for (const type of ['dragEnter', 'dragOver', 'drop'] as const)
          await session.send('Input.dispatchDragEvent', { type, x, y: 600, data });
      };
      await drop(100, [file]);
      await drop(700, [folder, file]);
      await page.getByText('Folders cannot be sent').waitFor();
      t.same(await page.locator('.attachments bdi').allTextContents(), ['list.txt']);
      await rm(file);
      await ann.press('Send');
      await page.getByText('The file has changed or cannot be read').waitFor();
      await ann.press('Discard');
      t.equal(context.pages().length, 1, 'the browser has not opened the file');
    });

    t.test('services: an administrator invites people, and the page is an app to install', async (t) => {
      await ann.press('Invite people');
      await ann.press('Create link');
      await page.getByText('Only administrators').waitFor();
      await makeAdministrator(env.cluster, 'ann');
      await ann.press('Create link');
      t.match(await page.getByLabel('Invitation link').inputValue(), /#invite=\w+$/);
      await ann.inspect(t, 'invite');
      await ann.keys('Escape');
      const session = await context.newCDPSession(page);
      const { errors, data = '{}' } = await session.send('Page.getAppManifest');
      t.same(errors, []);
      t.has(JSON.parse(data), { display: 'standalone', start_url: '/' });
    });

    t.test(
      'services: notifications are offered after a mention, pause on request, and reach a closed page',
      async (t) => {
        await context.grantPermissions(['notifications']);
        // Instead of the push service of the browser's maker.
        await page.evaluate(
          `void (PushManager.prototype.subscribe = async () => ({ toJSON: () => (${JSON.stringify({ endpoint: `${origin}/push`, keys })}) }))`,
        );
        await page.evaluate(recordShown);
        await ann.press('Notify me');
        await ann.press(/, Account$/);
        await ann.press('Do not disturb for an hour');
        await ann.list.getByText('Do not disturb').waitFor();
        await bob.send('#lobby', '@ann not now');
        await ann.list.getByRole('link', { name: /^Lobby mentions you/ }).waitFor();
        await ann.press(/, Account$/);
        await ann.press('Resume notifications');
        await ann.list.getByText('Connected').waitFor();
        const shown = () => page.evaluate<string[]>(notifications);
        const isShown = (text: string, by: { evaluate(script: string): Promise<string[]> }) =>
          until(`"${text}" is shown`, screenMs, async () => (await by.evaluate('shownTexts')).includes(text));
        await bob.send('ann', '**now**');
        await isShown('bob: now', page);
        t.same(await shown(), ['bob: now']);

        await page.goto(env.url(1, '/cluster/ui'));
        await bob.send('ann', '*later*');
        const findPayload = () => pushed.find(({ text }) => text === '*later*');
        await until('the leader pushes', screenMs, () => findPayload() !== undefined);
        const worker = await until('the service worker runs', screenMs, () => context.serviceWorkers()[0]);
        await worker.evaluate(recordShown);
        const session = await context.newCDPSession(page);
        await session.send('ServiceWorker.enable');
        await session.send('ServiceWorker.deliverPushMessage', {
          origin: env.url(1, ''),
          registrationId: '0',
          data: JSON.stringify(findPayload()),
        });
        await isShown('bob: later', worker);
        t.same(await shown(), ['bob: later']);
        t.same(ann.errors, []);
      },
    );
  },
);
