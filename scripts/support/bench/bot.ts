/** A bot that has written to everybody: how long its requests, an export and its deletion hold up somebody who writes meanwhile. */
import { setTimeout as delay } from 'node:timers/promises';
import { assert } from '../../../src/base/assert.ts';
import { connect } from '../../../src/client/index.ts';
import { deletedAccountName } from '../../../src/protocol/requests.ts';
import type { RealCluster } from '../../../test/harness/real-cluster.ts';
import { measureExport } from './growth.ts';
import { longestPauseMs, succeed } from './pauses.ts';
import { populate } from './population.ts';

const writeEveryMs = 5;
/** The nodes finish a deletion after its receipt, in a fraction of this time. */
const purgeMsPerPerson = 0.2;

/** For a new cluster. */
export async function measureBot(cluster: RealCluster, people: number) {
  const size = { accounts: people, sessions: 2, messages: 0, messageBytes: 0, hasBot: true };
  const [botLogin, writerLogin] = await populate(cluster, size);
  assert(botLogin !== undefined && writerLogin !== undefined, 'two people are logged in');
  const { id, term } = await cluster.leader();
  const { host, httpPort: port } = cluster.node(id);
  const writer = connect({ nodes: [{ host, port }], session: writerLogin.session });
  const pauseBy = (work: () => Promise<unknown>): Promise<number> =>
    longestPauseMs(writer, writerLogin.name, work, writeEveryMs);
  await succeed(writer.send(writerLogin.name, 'connected'));
  const bot = connect({ nodes: [{ host, port }], session: botLogin.session });
  try {
    return {
      people,
      pauseByBacklogMs: await pauseBy(() => {
        bot.onMessage(() => undefined);
        return bot.caughtUp();
      }),
      pauseByConversationsMs: await pauseBy(() => succeed(bot.conversations())),
      pauseByThreadsMs: await pauseBy(() => succeed(bot.ask({ op: 'threads' }))),
      pauseByDeletedPartnerMs: await pauseBy(async () => {
        const outcome = await bot.history(deletedAccountName);
        assert(outcome.kind === 'rejection' && outcome.code === 'UNKNOWN_USER', 'nobody is deleted yet');
      }),
      pauseByExportMs: await pauseBy(() => measureExport(cluster, id)),
      pauseByDeletionMs: await pauseBy(async () => {
        await succeed(bot.deleteAccount(botLogin.name));
        await delay(people * purgeMsPerPerson);
      }),
      elections: (await cluster.leader()).term - term,
    };
  } finally {
    await Promise.all([writer.close(), bot.close()]);
  }
}
