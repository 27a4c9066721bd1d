/** The page with a real identity provider. */
import t from 'tap';
import { client, TestIdentityProvider } from '../gateway/api/support/identity-provider.ts';
import { inBrowser } from './support/browser-cluster.ts';
import { Person } from './support/person.ts';

const provider = await TestIdentityProvider.listen();
t.teardown(() => provider.stop());
const signIn = [
  { id: 'work', name: 'Work', issuer: provider.issuer, clientId: client.id, clientSecret: client.secret },
];

await inBrowser({ label: 'sign-in', nodes: 1, config: { signIn } }, async (env) => {
  provider.start([env.url(1, '/api/v1/sign-in/work/callback')]);
  provider.people.set('bob', { preferred_username: 'bob', email: 'bob@example.org', email_verified: true });

  t.test('sign-in: a group link outlasts a refused and a successful sign-in', async (t) => {
    const ann = new Person(await env.open(env.url(1)), 'mouse');
    await ann.register('Ann');
    await ann.press('New group');
    await ann.page.getByLabel('Group name').fill('team');
    await ann.press('Create');
    await ann.press('Set a topic');
    await ann.page.getByRole('tab', { name: 'Members' }).click();
    await ann.press('Invite by link');
    const { page, errors } = await env.open(await ann.page.getByLabel('Invitation link').inputValue());
    const signInLink = page.getByRole('link', { name: 'Work' });
    await signInLink.click();
    await page.getByRole('alert').filter({ hasText: /\w/ }).waitFor();
    provider.person = 'bob';
    await signInLink.click();
    await page.getByRole('dialog').getByRole('button', { name: 'Join' }).click();
    await t.resolves(page.getByLabel('Message to #team').waitFor());
    t.same(errors, []);
  });
});
t.end();
