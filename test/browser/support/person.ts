/** Somebody in front of the chat page, who uses only keys, or a mouse, or a finger. */
import { join } from 'node:path';
import type { Locator, Page } from 'playwright-core';
import type { Test } from 'tap';
import { violationsOf } from './accessibility.ts';
import type { OpenPage, PageErrors } from './browser-cluster.ts';

export const password = 'a long enough one';
const maxTabs = 120;

type Device = 'keyboard' | 'mouse' | 'finger';
type Name = string | RegExp;

/** Elements that reach beyond the window or make their container scroll sideways. */
const overflowing = `[...document.querySelectorAll('html, .shell, .column, .feed, .conversations, .digests, dialog')]
  .filter((each) => each.scrollWidth > each.clientWidth + 1 || each.getBoundingClientRect().right > innerWidth + 1)
  .map((each) => 'too wide: ' + each.tagName + ' ' + each.className)`;

export class Person {
  readonly page: Page;
  readonly errors: PageErrors;
  readonly #device: Device;

  constructor({ page, errors }: OpenPage, device: Device) {
    this.page = page;
    this.errors = errors;
    this.#device = device;
  }

  get list(): Locator {
    return this.page.getByRole('navigation');
  }

  get dialog(): Locator {
    return this.page.getByRole('dialog');
  }

  get thread(): Locator {
    return this.page.getByRole('region', { name: 'Thread' });
  }

  /** A message that the cluster has confirmed. */
  message(text: Name, within = this.page.getByRole('region', { name: 'Conversation' })): Locator {
    return within.getByRole('article', { name: text }).and(this.page.locator('[data-sequence]'));
  }

  async use(target: Locator): Promise<void> {
    if (this.#device === 'mouse') return await target.click();
    if (this.#device === 'finger') return await target.tap();
    await this.#reach(target, 'Tab');
    await this.keys('Enter');
  }

  /** The button in the open dialog, or else in the page. */
  async press(name: Name): Promise<void> {
    const scope = this.page.locator('dialog[open], body:not(:has(dialog[open]))');
    await this.use(scope.getByRole('button', { name, exact: true }).last());
  }

  async showList(): Promise<void> {
    const back = this.page.getByRole('link', { name: 'Back to conversations' });
    if (await back.isVisible()) await this.use(back);
    await this.list.waitFor();
  }

  async open(name: Name): Promise<void> {
    await this.showList();
    const link = this.list.getByRole('link', { name });
    await this.use(link);
    await this.page.locator('nav [aria-current]', { hasText: name }).waitFor({ state: 'attached' });
  }

  async keys(...keys: readonly string[]): Promise<void> {
    for (const key of keys) await this.page.keyboard.press(key);
  }

  async type(text: string, label?: string): Promise<void> {
    if (label !== undefined) {
      const field = this.page.getByLabel(label, { exact: true }).first();
      await (this.#device === 'keyboard' ? this.#reach(field, 'Tab') : this.use(field));
    }
    await this.page.keyboard.type(text);
  }

  /** Types, and takes what the page then proposes. */
  async choose(text: string, option: Name): Promise<void> {
    await this.type(text);
    const proposed = this.page.getByRole('option', { name: option, selected: true });
    await proposed.waitFor();
    await (this.#device === 'keyboard' ? this.keys('Enter') : this.use(proposed));
  }

  async say(text: string): Promise<void> {
    if (this.#device === 'finger') await this.use(this.page.getByRole('textbox'));
    await this.type(text);
    await (this.#device === 'finger' ? this.press('Send') : this.keys('Enter'));
  }

  /** Makes the actions of the message available. */
  async select(message: Locator): Promise<void> {
    if (this.#device === 'mouse') return await message.hover();
    if (this.#device === 'finger') return await message.tap({ position: { x: 5, y: 10 } });
    await message.waitFor();
    await this.keys('Control+ArrowUp');
    await this.#reach(message, 'ArrowUp');
  }

  /** Returns the user name that the page proposed. */
  async register(fullName: string): Promise<string> {
    await this.press('Create account');
    await this.type(fullName, 'Full name');
    const proposed = await this.page.getByLabel('Username').inputValue();
    await this.type(`${password}\n`, 'Password');
    await this.page.locator('nav').waitFor({ state: 'attached' });
    return proposed;
  }

  /** Checks what is on the screen with axe and for overflow. Saves a picture of it in `CONCLAVE_SCREENSHOTS`, if that is set. */
  async inspect(t: Test, name: string): Promise<void> {
    const directory = process.env.CONCLAVE_SCREENSHOTS;
    if (directory !== undefined) await this.page.screenshot({ path: join(directory, `${name}.png`) });
    t.same(
      [...(await violationsOf(this.page)), ...(await this.page.evaluate<string[]>(overflowing))],
      [],
      `${name} is accessible`,
    );
  }

  async #reach(target: Locator, key: string): Promise<void> {
    const element = await target.elementHandle();
    for (let presses = 0; presses < maxTabs; presses++) {
      if (await element?.evaluate((each) => each.matches(':focus'))) return;
      await this.keys(key);
    }
    throw new Error(`${key} does not reach ${target}`);
  }
}
