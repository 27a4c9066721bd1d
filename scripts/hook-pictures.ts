/** Takes the screenshots of docs/bots.md: posts a payload of each service to a real node. Exit codes as in `pictures.ts`. */
import '../src/cli/program/require-node.ts';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Browser } from 'playwright-core';
import { exitCodeFor } from '../src/base/exit-codes.ts';
import { call, join as register, textOf } from '../test/gateway/api/support/http-caller.ts';
import { servicePayloads } from '../test/gateway/bots/support/service-payloads.ts';
import { checkout } from '../test/harness/built-programs.ts';
import { logInOn, openConversation } from '../test/harness/chat-page.ts';
import { chromiumPath, lacksChromium, launchChromium } from '../test/harness/chromium.ts';
import type { RealCluster } from '../test/harness/real-cluster.ts';
import { repack } from './support/pictures/png.ts';
import { runToEnd, withCluster } from './support/program.ts';

const hookNames = [
  ['slack', 'CI'],
  ['discord', 'Backup'],
  ['github', 'GitHub'],
  ['gitlab', 'GitLab'],
  ['grafana', 'Grafana'],
  ['alertmanager', 'Alertmanager'],
  ['sentry', 'Sentry'],
] as const;

async function takeAll(browser: Browser, cluster: RealCluster): Promise<void> {
  const node = cluster.node((await cluster.leader()).id);
  const origin = `http://127.0.0.1:${node.httpPort}`;
  const login = { token: await register(node, 'ann') };
  await call(node, 'POST', '/groups', { group: 'ops' }, login);
  const page = await browser.newPage({ viewport: { width: 820, height: 1_400 }, locale: 'en-GB' });
  await page.goto(origin);
  await logInOn(page, 'ann', 'pw');
  await openConversation(page, '#ops');
  await page.mouse.move(0, 0);
  for (const [at, [service, name]] of hookNames.entries()) {
    const hook = await call(node, 'POST', '/hooks', { to: '#ops', name }, login);
    await fetch(origin + textOf(hook, 'path'), {
      method: 'POST',
      body: JSON.stringify(servicePayloads[service]),
    });
    const file = `docs/images/hook-${service}.png`;
    const picture = await page
      .locator('article[data-sequence]')
      .nth(at)
      .screenshot({ animations: 'disabled' });
    await writeFile(join(checkout, file), repack(picture));
    console.log(file);
  }
}

await runToEnd(async () => {
  const path = chromiumPath();
  if (path === null) {
    console.error(lacksChromium);
    return exitCodeFor('USAGE');
  }
  const browser = await launchChromium(path);
  try {
    await withCluster(
      { label: 'hooks', logLevel: 'warn' },
      (cluster) => takeAll(browser, cluster),
      () => false,
    );
    return 0;
  } finally {
    await browser.close();
  }
});
