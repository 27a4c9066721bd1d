/** Drives the English chat page by roles and names, as a screen reader does. */
import type { Page } from 'playwright-core';

export async function logInOn(page: Page, user: string, password: string): Promise<void> {
  await page.getByLabel('Username').fill(user);
  await page.getByLabel('Password').fill(password);
  await page.getByRole('button', { name: 'Log in' }).click();
  await page.getByRole('navigation', { name: 'Conversations' }).waitFor();
}

/** `name`: a person, or `#` and a group name. */
export async function openConversation(page: Page, name: string): Promise<void> {
  await page.keyboard.press('Control+k');
  await page.getByRole('combobox').fill(name);
  await page
    .getByRole('option', { name: name.replace(/^#/, '') })
    .first()
    .waitFor();
  await page.keyboard.press('Enter');
  await page.locator('#composer').waitFor();
}
