/** How long requests about the whole team, and an upload, hold up the leader: the longest wait for a receipt of somebody who writes meanwhile. */
import { setTimeout as delay } from 'node:timers/promises';
import { type Client, connect } from '../../../src/client/index.ts';
import { syncPauses } from '../../../src/files/sync.ts';
import { operatorOf } from '../../../test/harness/administrator.ts';
import type { RealCluster } from '../../../test/harness/real-cluster.ts';
import type { Person } from './population.ts';

const lists = [{ op: 'people' }, { op: 'users' }, { op: 'search', pattern: '*7' }, { op: 'groups' }] as const;

export async function measurePauses(cluster: RealCluster, { session, group }: Person) {
  const { id, term } = await cluster.leader();
  const { host, httpPort: port } = cluster.node(id);
  const operator = await operatorOf(cluster, id);
  const client = connect({ nodes: [{ host, port }], session });
  const reader = connect({ nodes: [{ host, port }] });
  const pauseBy = (work: () => Promise<void>): Promise<number> => longestPauseMs(client, `#${group}`, work);
  try {
    await succeed(reader.register('reader', 'reader of lists'));
    await succeed(reader.login('reader', 'reader of lists'));
    await succeed(client.send(`#${group}`, 'connected'));
    return {
      pauseByListsMs: await pauseBy(async () => {
        for (const request of lists) await succeed(reader.ask(request));
      }),
      pauseByExportStartMs: await pauseBy(async () => {
        const failure = await operator.read('/admin/export?files=no', async (pieces) => {
          for await (const _first of pieces) return;
        });
        if (failure !== null) throw new Error(`The export failed: ${failure.text}`);
      }),
      pauseByUploadMs: await pauseBy(async () => {
        const file = { name: 'new', type: 'text/plain', bytes: 1, read: async () => Uint8Array.of(0) };
        await succeed(reader.sendFile('reader', file));
        // Until each node has checked that it has the file.
        await delay(2 * syncPauses.idleMs + syncPauses.settleMs);
      }),
      pauseByBackupMs: await pauseBy(async () => {
        const failure = await operator.read('/admin/backup', async (pieces) => {
          for await (const _piece of pieces);
        });
        if (failure !== null) throw new Error(`The backup failed: ${failure.text}`);
      }),
      pauseElections: (await cluster.leader()).term - term,
    };
  } finally {
    await Promise.all([client.close(), reader.close()]);
  }
}

/** `restMs`: between a receipt and the next message. */
export async function longestPauseMs(
  writer: Client,
  to: string,
  work: () => Promise<unknown>,
  restMs = 0,
): Promise<number> {
  let isWorking = true;
  let longestMs = 0;
  const write = async (): Promise<void> => {
    while (isWorking) {
      const sentMs = performance.now();
      await succeed(writer.send(to, 'meanwhile'));
      longestMs = Math.max(longestMs, performance.now() - sentMs);
      if (restMs > 0) await delay(restMs);
    }
  };
  await Promise.all([
    write(),
    work().finally(() => {
      isWorking = false;
    }),
  ]);
  return Math.round(longestMs);
}

export async function succeed(request: Promise<{ readonly kind: string }>): Promise<void> {
  const outcome = await request;
  if (outcome.kind !== 'receipt') throw new Error(`A request failed: ${JSON.stringify(outcome)}`);
}
