import t from 'tap';
import { measureAbsence } from '../../scripts/support/bench/absence.ts';
import { chromiumPath, lacksChromium } from '../harness/chromium.ts';
import { RealCluster } from '../harness/real-cluster.ts';

const chromium = chromiumPath();
const skip = chromium === null && lacksChromium;

t.test('bench: after an absence, a page shows its history and then a new message', { skip }, async (t) => {
  const cluster = await RealCluster.start({ label: 'absence', nodes: 1 });
  t.teardown(() => cluster.dispose());
  const plan = { missed: 1_200, bytes: 20 };
  const { historyMs, newMessageMs } = await measureAbsence(cluster, chromium ?? '', plan);
  t.ok(historyMs > 0 && newMessageMs > historyMs);
});
