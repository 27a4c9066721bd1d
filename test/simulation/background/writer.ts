/** A user who writes to a group with webhooks, mentions a subscriber in new groups, and searches for what she wrote. */
import { createECDH } from 'node:crypto';
import type { Random } from '../../../src/base/prng.ts';
import { Client } from '../../../src/client/client.ts';
import type { ClientOptions } from '../../../src/client/types.ts';
import type { Violation } from '../../checkers/history.ts';

export const SUBSCRIBER = 'joe';
export const COMMAND = 'echo';
const HOOKED_GROUP = 'hooked';
const WRITER = 'ida';
const PASSWORD = 'secret';
const RECEIVER = 'https://receiver.example.org/';

interface Written {
  readonly conversation: string;
  readonly sequence: number;
  /** Occurs in no other message. */
  word: string;
}

export class Writer {
  readonly violations: Violation[] = [];
  isDone = false;
  readonly #options: ClientOptions;
  readonly #random: Random;
  readonly #client: Client;
  readonly #written: Written[] = [];
  #words = 0;

  constructor(options: ClientOptions) {
    this.#options = options;
    this.#random = options.random;
    this.#client = new Client(options);
  }

  async run(goesOn: () => boolean): Promise<void> {
    await this.#prepare();
    // In parallel, so that messages change while they are being indexed for a search.
    await Promise.all([
      this.#repeat(goesOn, [this.#write, this.#write, this.#edit, this.#delete, this.#mention]),
      this.#repeat(goesOn, [this.#searchOlder]),
      this.#repeat(goesOn, [this.#visit]),
    ]);
    await this.#client.close();
    this.isDone = true;
  }

  async #repeat(goesOn: () => boolean, steps: readonly (() => Promise<void>)[]): Promise<void> {
    while (goesOn()) {
      await steps[this.#random.below(steps.length)]?.call(this);
      const restMs = this.#random.below(this.#random.below(3) === 0 ? 1_000 : 8);
      await new Promise<void>((resolve) => this.#options.clock.after(restMs, resolve));
    }
  }

  /** The subscriber stays logged in, and never reads. */
  async #prepare(): Promise<void> {
    const [client, subscriber] = [this.#client, new Client(this.#options)];
    await enter(subscriber, SUBSCRIBER);
    const pair = createECDH('prime256v1');
    pair.setPrivateKey(Buffer.alloc(32, 1));
    const keys = { p256dh: pair.getPublicKey('base64url'), auth: Buffer.alloc(16).toString('base64url') };
    await insist(() => subscriber.ask({ op: 'subscribe-push', endpoint: RECEIVER, ...keys, content: true }));
    await subscriber.close();
    await enter(client, WRITER);
    await insist(() => client.createGroup(HOOKED_GROUP), 'GROUP_TAKEN');
    const hooks = [{ name: 'feed' }, { name: 'bot', answers: true }, { name: 'command', command: COMMAND }];
    for (const hook of hooks) {
      const request = { op: 'create-hook', to: `#${HOOKED_GROUP}`, url: RECEIVER, ...hook } as const;
      await insist(() => client.ask(request), 'NAME_TAKEN');
    }
  }

  async #write(): Promise<void> {
    const word = this.#newWord();
    const text = this.#random.below(4) === 0 ? `/${COMMAND} ${word}` : word;
    const sent = await this.#client.send(`#${HOOKED_GROUP}`, text);
    if (sent.kind !== 'receipt') return;
    const written = { conversation: sent.value.conversation, sequence: sent.value.sequence, word };
    if (text === word) this.#written.push(written);
    if (this.#random.below(2) === 0) await this.#search(written);
  }

  async #edit(): Promise<void> {
    const written = this.#takeRecent();
    if (written === undefined) return;
    const [before, word] = [written.word, this.#newWord()];
    if ((await this.#client.edit(written.conversation, written.sequence, word)).kind !== 'receipt') return;
    written.word = word;
    this.#written.push(written);
    if (this.#random.below(2) === 0) return;
    if (((await this.#countHits(before)) ?? 0) > 0)
      this.#report(`finds the text from before an edit, ${before}`);
    await this.#search(written);
  }

  async #delete(): Promise<void> {
    const written = this.#random.below(2) === 0 ? this.#takeRecent() : undefined;
    if (written !== undefined) await this.#client.deleteMessage(written.conversation, written.sequence);
  }

  /** In a group of its own, since a newer notification of a conversation replaces an older one. */
  async #mention(): Promise<void> {
    const [client, group] = [this.#client, this.#newWord()];
    await client.createGroup(group);
    await client.ask({ op: 'add-member', group, user: SUBSCRIBER });
    await client.send(`#${group}`, `@${SUBSCRIBER}`);
    if (this.#random.below(4) === 0) await client.ask({ op: 'delete-group', group });
  }

  /** A conversation with oneself is deleted with the account. */
  async #visit(): Promise<void> {
    const [client, name] = [new Client(this.#options), this.#newWord()];
    await enter(client, name);
    await client.send(name, 'a note');
    await new Promise<void>((resolve) => this.#options.clock.after(this.#random.below(5_000), resolve));
    await client.deleteAccount(name);
    await client.close();
  }

  async #searchOlder(): Promise<void> {
    const written = this.#written[this.#random.below(this.#written.length + 1)];
    if (written !== undefined) await this.#search(written);
  }

  async #search({ conversation, sequence, word }: Written): Promise<void> {
    if ((await this.#countHits(word)) !== 0) return;
    const read = await this.#client.history(conversation, { after: sequence - 1, limit: 1 });
    // Otherwise it has expired.
    if (read.kind === 'receipt' && read.value.messages[0]?.text === word) this.#report(`misses ${word}`);
  }

  /** Null unless the answer is complete. */
  async #countHits(word: string): Promise<number | null> {
    const found = await this.#client.find(`${word} `);
    return found.kind === 'receipt' && found.value.complete ? found.value.messages.length : null;
  }

  #takeRecent(): Written | undefined {
    return this.#written.splice(-1 - this.#random.below(4), 1)[0];
  }

  #newWord(): string {
    return `word${++this.#words}`;
  }

  #report(fault: string): void {
    this.violations.push({ kind: 'wrong-search', text: `a complete search ${fault}` });
  }
}

async function enter(client: Client, user: string): Promise<void> {
  await insist(() => client.register(user, PASSWORD), 'NAME_TAKEN');
  await insist(() => client.login(user, PASSWORD), 'ALREADY_LOGGED_IN');
}

/** `doneCode` shows that an earlier attempt has succeeded. */
async function insist(
  request: () => Promise<{ readonly kind: string; readonly code?: string }>,
  doneCode = '',
): Promise<void> {
  for (;;) {
    const { kind, code } = await request();
    if (kind === 'receipt' || code === doneCode) return;
  }
}
