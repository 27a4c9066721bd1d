/** The leader finishes the deletion of large accounts and groups. */
import t from 'tap';
import { encodeProposal } from '../../src/chat/commands/proposal-codec.ts';
import type { Command } from '../../src/chat/commands/registry.ts';
import { defaultPurgeBounds } from '../../src/chat/conversations/purges.ts';
import { Purger, retryMs } from '../../src/gateway/purger.ts';
import { textTo } from '../chat/support/world.ts';
import { startNodes, until } from '../harness/gateway.ts';
import { VirtualClock } from '../harness/virtual-clock.ts';

t.test('purger: the leader begins after a deletion, and so does its successor', async (t) => {
  const { cluster, nodes, stop } = await startNodes(2);
  t.teardown(stop);
  const engines = nodes.map(({ engine }) => engine);
  const append = (command: Command, account?: number): number => {
    const actor = account === undefined ? null : { account, session: null };
    return cluster.append(encodeProposal({ numbering: null, actor, command }));
  };
  const register = (name: string) => append({ kind: 'register', name, passwordHash: 'h' });
  const names = Array.from({ length: 3 * defaultPurgeBounds.purgedPerEntry }, (_, at) => `p${at}`);
  for (const name of names) register(name);
  const deleteBot = (): void => {
    const bot = register('bot');
    for (const name of names) append(textTo(name, 'hello'), bot);
    append({ kind: 'delete-account', name: 'bot' }, bot);
    for (const engine of engines) engine.applyAll();
  };
  const proposalsUntilDone = async (): Promise<readonly number[]> => {
    await until(() => engines.every(({ machine }) => machine.purges.next() === undefined));
    return engines.map(({ proposals }) => proposals);
  };
  deleteBot();
  t.strictSame(await proposalsUntilDone(), [2, 0]);
  for (const engine of engines) engine.setLeader(null);
  deleteBot();
  for (const engine of engines) engine.setLeader(2);
  t.strictSame(await proposalsUntilDone(), [2, 2]);
});

t.test('purger: repeats a refused proposal after a pause, until it stops', async (t) => {
  const clock = new VirtualClock();
  const proposed: Command[] = [];
  const purger = new Purger({
    clock,
    purges: { next: () => ({ group: 'g:1' }) },
    leads: () => true,
    proposeOwn: async (command) => {
      proposed.push(command);
      return { kind: 'refused', code: 'LOW_SPACE' };
    },
  });
  for (let ms = 0; ms < 2.5 * retryMs; ms += 100) {
    purger.check();
    await clock.advance(100);
  }
  t.strictSame(proposed, Array(3).fill({ kind: 'purge-group', group: 'g:1' }));
  purger.stop();
  purger.check();
  t.equal(clock.timers, 0);
});
