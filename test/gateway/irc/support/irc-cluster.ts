/** Two gateways with IRC listeners on a fake cluster, with the accounts ann, bob and cat. */
import assert from 'node:assert/strict';
import type { Test } from 'tap';
import type { Timer } from '../../../../src/base/clock.ts';
import { systemClock } from '../../../../src/base/system-clock.ts';
import { startNodes, type TestNode } from '../../../harness/gateway.ts';
import { LineClient } from '../../../harness/line-client.ts';
import { VirtualClock } from '../../../harness/virtual-clock.ts';
import { IrcClient } from './irc-client.ts';

/** Short timers, which batch work, run by themselves. Longer ones wait for the test. */
class TestClock extends VirtualClock {
  override after(delayMs: number, action: () => void): Timer {
    return delayMs <= 500 ? systemClock.after(delayMs, action) : super.after(delayMs, action);
  }
}

export const ircListener = { dialect: 'irc', port: 0, dialBack: false };

export async function startIrc(t: Test, overrides: Parameters<typeof startNodes>[1] = {}) {
  const clock = new TestClock();
  const { cluster, nodes, stop } = await startNodes(2, overrides, { clock }, [ircListener]);
  const clients: IrcClient[] = [];
  t.teardown(async () => {
    for (const { lines } of clients) lines.close();
    await stop();
  });
  const node = (id = 1): TestNode => nodes[id - 1] ?? assert.fail(`no node ${id}`);
  const connect = async (id = 1): Promise<IrcClient> => {
    const client = await IrcClient.open(node(id).listenerPorts[0] ?? 0);
    clients.push(client);
    return client;
  };
  /** Logged in, and in #team. */
  const member = async (identity: string, capabilities = '', id = 1): Promise<IrcClient> => {
    const client = await connect(id);
    await client.logIn(identity, capabilities);
    await client.ask('JOIN #team');
    return client;
  };
  const pipe = await LineClient.open(node().chatPort);
  for (const name of ['ann', 'bob', 'cat']) await pipe.ask(`1|${name}|pw`);
  pipe.close();
  return { clock, cluster, node, connect, member };
}

export type IrcCluster = Awaited<ReturnType<typeof startIrc>>;
