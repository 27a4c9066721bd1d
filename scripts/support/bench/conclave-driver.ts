import { randomBytes } from 'node:crypto';
import { seededRandom } from '../../../src/base/prng.ts';
import { type Client, connect } from '../../../src/client/index.ts';
import type { Reply } from '../../../src/protocol/requests.ts';
import type { DriverSettings, LoadDriver } from './target.ts';
import { groupName, wordTexts } from './texts.ts';

const receiver = 'sink';

/** Each connection is a session of its own account; it writes to an account that is not online, or to its share of the groups. */
export async function openDriver(settings: DriverSettings): Promise<LoadDriver> {
  const password = randomBytes(12).toString('hex');
  const senders: { readonly client: Client; readonly targets: readonly string[] }[] = [];
  for (let at = 0; at <= settings.connections; at++) {
    const client = connect({ nodes: settings.nodes });
    const name = at === settings.connections ? receiver : `sender${at}`;
    done(await client.register(name, password));
    if (name === receiver) {
      client.close();
    } else {
      done(await client.login(name, password));
      client.onMessage(() => undefined);
      senders.push({ client, targets: await joinShare(client, at, settings) });
    }
  }
  const letters = 'x'.repeat(settings.valueBytes);
  const nextText = settings.text === 'words' ? wordTexts(settings.valueBytes) : () => letters;
  const random = seededRandom(1);
  return {
    async send(slot) {
      const sender = senders[slot % senders.length];
      if (sender === undefined) throw new Error('no connection');
      const { client, targets } = sender;
      done(await client.send(targets[random.below(targets.length)] ?? receiver, nextText()));
    },
    close: () => {
      for (const { client } of senders) client.close();
    },
  };
}

/** Returns what the sender with this number writes to. */
async function joinShare(
  client: Client,
  sender: number,
  { conversations, connections }: DriverSettings,
): Promise<readonly string[]> {
  if (conversations === undefined) return [receiver];
  const targets: string[] = [];
  for (let number = sender; number < conversations; number += connections) {
    done(await client.request({ op: 'join-group', group: groupName(number), create: true }));
    targets.push(`#${groupName(number)}`);
  }
  return targets;
}

function done(reply: Reply): void {
  if (reply.kind !== 'receipt') throw new Error(reply.text);
}
