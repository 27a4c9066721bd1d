/** Somebody who registers, writes to a page's user and deletes the account again. All visitors take the same name. */
import { Client } from '../../src/client/client.ts';
import type { ClientOptions } from '../../src/client/types.ts';

const NAME = 'vic';
const PASSWORD = 'secret';

export class PageVisitor {
  readonly #options: ClientOptions;
  #present: Client | null = null;
  #isBusy = false;

  constructor(options: ClientOptions) {
    this.#options = options;
  }

  async comeOrGo(host: string, displayName: string | null): Promise<void> {
    if (this.#isBusy) return;
    this.#isBusy = true;
    const leaving = this.#present;
    this.#present = leaving === null ? await this.#come(host, displayName) : null;
    await leaving?.ask({ op: 'delete', user: NAME });
    await leaving?.close();
    this.#isBusy = false;
  }

  /** Null if another visitor has the name. */
  async #come(host: string, displayName: string | null): Promise<Client | null> {
    const client = new Client(this.#options);
    const isRegistered = (await client.register(NAME, PASSWORD)).kind === 'receipt';
    if (!isRegistered || (await client.login(NAME, PASSWORD)).kind !== 'receipt') {
      await client.close();
      return null;
    }
    if (displayName !== null) await client.ask({ op: 'set-profile', displayName });
    await client.send(host, 'hello');
    return client;
  }
}
