/** An administrator resets a password and disables an account on the cluster view, while the other person watches the chat. */
import type { Page } from 'playwright-core';
import t from 'tap';
import { makeAdministrator } from '../harness/administrator.ts';
import { logInOn, openConversation } from '../harness/chat-page.ts';
import { NativeClient } from '../harness/native-client.ts';
import { violationsOf } from './support/accessibility.ts';
import { type BrowserCluster, inBrowser } from './support/browser-cluster.ts';

/** `NativeClient` registers with it. */
const password = 'pw';
const nextPassword = 'a new one for bob';

async function register(env: BrowserCluster, ...users: readonly string[]): Promise<void> {
  for (const user of users) (await NativeClient.join(env.cluster.node(1).httpPort, user)).close();
}

async function logInAsAdministrator(page: Page, user: string): Promise<void> {
  await page.getByLabel('Username or email').fill(user);
  await page.getByLabel('Password').fill(password);
  await page.getByRole('button', { name: 'Log in' }).click();
}

/** Opens the account's dialog and confirms the action. */
async function manage(page: Page, user: string, action: string): Promise<void> {
  await page.getByRole('button', { name: `Manage: ${user}` }).click();
  await page.getByRole('dialog', { name: user }).getByRole('button', { name: action }).click();
  await page.getByRole('dialog', { name: action }).getByRole('button', { name: action }).click();
}

await inBrowser({ label: 'people', nodes: 1 }, async (env) => {
  await register(env, 'ann', 'bob', 'eve');
  await makeAdministrator(env.cluster, 'ann');

  t.test('people: an administrator resets a password and disables the account', async (t) => {
    const bob = await env.open(env.url(1));
    await logInOn(bob.page, 'bob', password);
    const { page, errors } = await env.open(env.url(1, '/cluster/ui'));
    await logInAsAdministrator(page, 'eve');
    await page.getByText('This account is not an administrator.').waitFor();
    await logInAsAdministrator(page, 'ann');
    await page.getByRole('row', { name: /^bob now/ }).waitFor();
    t.same(await violationsOf(page), [], 'axe: the table');

    await manage(page, 'bob', 'Reset password');
    const link = await page.getByLabel('Link for bob').inputValue();
    t.same(await violationsOf(page), [], 'axe: the link');
    await page.getByRole('button', { name: 'Close' }).click();
    await bob.page.goto(link);
    await bob.page.getByLabel('New password').fill(nextPassword);
    t.notMatch(bob.page.url(), /reset/, 'the code is not in the address');
    t.same(await violationsOf(bob.page), [], 'axe: the form for a new password');
    await bob.page.getByRole('button', { name: 'Set password and log in' }).click();
    await bob.page.getByRole('navigation', { name: 'Conversations' }).waitFor();

    await manage(page, 'bob', 'Disable account');
    await page.getByText('bob is disabled.').waitFor();
    await bob.page.getByText('Your session has ended.').waitFor();
    await bob.page.getByLabel('Username or email').fill('bob');
    await bob.page.getByLabel('Password').fill(nextPassword);
    await bob.page.getByRole('button', { name: 'Log in' }).click();
    await bob.page.getByRole('alert').filter({ hasText: /./ }).waitFor();

    await manage(page, 'bob', 'Enable account');
    await page.getByText('bob can log in again.').waitFor();
    await bob.page.getByRole('button', { name: 'Log in' }).click();
    await bob.page.getByRole('navigation', { name: 'Conversations' }).waitFor();
    t.same([...errors, ...bob.errors], []);
  });

  t.test('people: the link of an invitation opens the form for a new account', async (t) => {
    const { page, context } = await env.open(env.url(1, '/cluster/ui'));
    await logInAsAdministrator(page, 'ann');
    await page.getByRole('button', { name: 'Invite people' }).click();
    await page.getByRole('button', { name: 'Create link' }).click();
    const link = await page.getByLabel('Invitation link').inputValue();
    const guest = await env.open(env.url(1));
    await guest.page.getByRole('button', { name: 'Log in' }).waitFor();
    // The same page: browsers do not load it again for another fragment.
    await guest.page.goto(link);
    await guest.page.getByText('You have been invited.').waitFor();
    t.equal(await guest.page.getByLabel('Invitation code or link').inputValue(), link.split('=')[1]);
    await context.close();
  });

  t.test('people: a group owner adds somebody, and a program gets its own password', async (t) => {
    const { page, errors } = await env.open(env.url(1));
    await logInOn(page, 'ann', password);
    await page.getByRole('button', { name: 'New group' }).click();
    await page.getByLabel('Group name').fill('team');
    await page.keyboard.press('Enter');
    await page.getByRole('button', { name: 'Group details' }).click();
    await page.getByRole('combobox', { name: 'Add people' }).fill('eve');
    await page.getByRole('option', { name: 'eve' }).waitFor();
    await page.keyboard.press('Enter');
    await page.getByText('eve is now a member.').waitFor();
    await page.getByRole('button', { name: 'Remove eve' }).waitFor();
    await page.keyboard.press('Escape');

    await page.getByRole('button', { name: /, Account$/ }).click();
    await page.getByRole('button', { name: 'Profile and account' }).click();
    await page.getByText('Passwords for other programs').click();
    await page.getByLabel('Program', { exact: true }).fill('irssi');
    await page.keyboard.press('Enter');
    const token = await page.getByLabel('Password for irssi').inputValue();
    t.match(token, /^cvt_[0-9a-f]{64}$/);
    t.same(await violationsOf(page), [], 'axe: the account dialog');
    const useToken = (): Promise<Response> =>
      fetch(env.url(1, '/api/v1/account'), { headers: { authorization: `Bearer ${token}` } });
    t.equal((await useToken()).status, 200);
    await page.getByRole('button', { name: 'Revoke: irssi' }).click();
    await page.getByRole('button', { name: 'Yes' }).click();
    await page.getByRole('button', { name: 'Revoke: irssi' }).waitFor({ state: 'detached' });
    await page.getByLabel('Password for irssi').waitFor({ state: 'detached' });
    t.equal((await useToken()).status, 401, 'revoked');
    await page.keyboard.press('Escape');

    const eve = await env.open(env.url(1));
    await logInOn(eve.page, 'eve', password);
    await openConversation(eve.page, '#team');
    t.same([...errors, ...eve.errors], []);
  });
});
