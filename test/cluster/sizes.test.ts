/** Clusters of five nodes and of one, and rolling restarts, under load. */
import t from 'tap';
import { seededRandom } from '../../src/base/prng.ts';
import { runDrill } from '../harness/drill/drill.ts';
import { runRolling } from '../harness/drill/rolling.ts';
import { runTransfers } from '../harness/drill/transfers.ts';
import { runUnderLoad } from '../harness/drill/under-load.ts';
import { RealCluster } from '../harness/real-cluster.ts';
import { fileTimeoutMs } from './support/file-timeout.ts';

const load = { rate: 40, writers: 2, seed: 20_250_411 };
const flawless = { failures: [], lost: 0, duplicated: 0, reordered: 0, otherViolations: 0 };

t.setTimeout(fileTimeoutMs);

async function withNodes(nodes: number, work: (cluster: RealCluster) => Promise<void>): Promise<void> {
  const cluster = await RealCluster.start({ nodes, label: `of-${nodes}` });
  try {
    await work(cluster);
  } catch (error) {
    t.comment(cluster.reportAll(30));
    throw error;
  } finally {
    await cluster.dispose();
  }
}

t.test('five nodes: the cluster survives the death of the leader and another node', async (t) => {
  await withNodes(5, async (cluster) => {
    const options = { ...load, label: 'pair', random: seededRandom(load.seed) };
    const played = await runUnderLoad(cluster, options, async (stage) => {
      const leader = await cluster.leader();
      const other = cluster.runningIds.find((id) => id !== leader.id) ?? 0;
      const killedMs = performance.now();
      await Promise.all([leader.id, other].map((id) => cluster.end(id, 'SIGKILL')));
      await stage.goesOn(killedMs);
      await Promise.all([leader.id, other].map((id) => cluster.restart(id)));
      await cluster.converged();
    });
    t.same(played.verdict.violations, []);
    t.match(played, { trouble: null, verdict: { unknown: 0, rejected: 0 } });
  });
});

t.test('transfers and a rolling restart: no request of a library client fails', async (t) => {
  await withNodes(3, async (cluster) => {
    const { term } = await cluster.leader();
    const moved = await runTransfers(cluster, { ...load, transfers: 2, label: 'move' });
    t.match(moved, { ...flawless, failed: 0 });
    t.same(moved.failures, []);
    t.ok((await cluster.leader()).term >= term + 2, 'each transfer began a term');
    const report = await runRolling(cluster, { ...load, rounds: 1, label: 'roll' });
    t.match(report, { ...flawless, restarts: 3, failed: 0 });
    t.same(report.failures, []);
    t.ok(report.handOvers > 0, 'leadership was transferred');
    t.comment(`gaps of hand-overs: ${report.handOverGapsMs.join(' ms, ')} ms`);
  });
});

t.test('one node: nothing is lost when it is killed or restarted', async (t) => {
  await withNodes(1, async (cluster) => {
    const killed = await runDrill(cluster, { ...load, kills: 1, label: 'kill' });
    t.match(killed, { ...flawless, kills: 1, unknown: 0 });
    t.same(killed.failures, []);
    const rolled = await runRolling(cluster, { ...load, rounds: 1, label: 'roll' });
    t.match(rolled, { ...flawless, restarts: 1, failed: 0 });
    t.same(rolled.failures, []);
  });
});
