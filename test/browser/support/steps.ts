/** Common steps on the chat page. */
import type { Page } from 'playwright-core';
import { until } from '../../harness/until.ts';
import { type BrowserCluster, type PageOptions, screenMs } from './browser-cluster.ts';
import { password } from './person.ts';

async function register(page: Page, name: string): Promise<void> {
  await page.getByRole('button', { name: 'Create account' }).click();
  await page.getByLabel('Username').fill(name);
  await page.getByLabel('Password').fill(password);
  await page.getByRole('button', { name: 'Create account' }).click();
  await page.getByLabel('Message to Lobby').waitFor();
}

/** Uses single key presses without a pause, because `fill` sets a field's text even where keys would have no effect. */
export async function jumpTo(page: Page, name: string): Promise<void> {
  await page.keyboard.press('Control+k');
  await page.keyboard.type(name);
  await page
    .getByRole('option', { name: name.replace(/^#/, '') })
    .first()
    .waitFor();
  await page.keyboard.press('Enter');
}

export async function say(page: Page, text: string): Promise<void> {
  await page.keyboard.type(text);
  await page.keyboard.press('Enter');
}

export async function mark(page: Page, text: string, name: string): Promise<void> {
  const row = page.getByRole('article').filter({ hasText: text });
  await row.getByRole('img', { name, exact: true }).waitFor();
}

/** Registers a new user on the page of a node. */
export async function registerOn(env: BrowserCluster, name: string, node: number, options: PageOptions = {}) {
  const opened = await env.open(env.url(node), options);
  await register(opened.page, name);
  return opened;
}

/** Playwright keeps every page visible and focused. */
export async function setWindow(page: Page, state: 'hidden' | 'unfocused' | 'focused'): Promise<void> {
  await page.evaluate(`
    Object.defineProperty(document, 'hidden', { value: ${state === 'hidden'}, configurable: true });
    document.hasFocus = () => ${state === 'focused'};
    document.dispatchEvent(new Event('visibilitychange'));
  `);
}

/** Waits until the element is shown where a failover notice would not hide it. */
export async function aboveFailoverNotice(page: Page, selector: string): Promise<void> {
  await until(`${selector} is above the failover notice`, screenMs, () =>
    page.evaluate<boolean>(`document.querySelector('${selector}')?.getBoundingClientRect().bottom <=
      document.querySelector('.failover')?.getBoundingClientRect().top`),
  );
}
