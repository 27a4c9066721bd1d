/** Again and again: registers, writes to everybody at a page, fills a group with files, and deletes its account. */
import { Client } from '../../src/client/client.ts';
import type { ClientOptions } from '../../src/client/types.ts';
import { PAGE_USERS } from './page-steps.ts';

const PASSWORD = 'secret';
const REST_MS = 500;

export async function runBots(options: ClientOptions, goesOn: () => boolean): Promise<void> {
  for (let round = 0; goesOn(); round++) {
    const client = new Client(options);
    await visit(client, `bot${round}`);
    await client.close();
    await new Promise<void>((resolve) => options.clock.after(REST_MS, resolve));
  }
}

async function visit(client: Client, name: string): Promise<void> {
  await client.register(name, PASSWORD);
  if ((await client.login(name, PASSWORD)).kind !== 'receipt') return;
  await client.createGroup(name);
  const visits = PAGE_USERS.map(async (user, at) => {
    await client.send(user, 'hello');
    await client.send(user, 'again', { thread: 1 });
    const content = Buffer.from(`${name} ${at}`);
    const file = { name: `${at}.txt`, type: 'text/plain', bytes: content.length, read: async () => content };
    await client.sendFile(`#${name}`, file);
  });
  await Promise.all(visits);
  await client.deleteAccount(name);
}
