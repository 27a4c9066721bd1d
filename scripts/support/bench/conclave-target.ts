import { existsSync } from 'node:fs';
import type { RealCluster } from '../../../test/harness/real-cluster.ts';
import type { BenchTarget, LoadSettings } from './target.ts';

/** Three Conclave nodes, used through the client library. With readers, messages go to a group of all readers. */
export function conclaveTarget(cluster: RealCluster, load: LoadSettings): BenchTarget {
  return {
    name: 'conclave',
    driver: load.readers > 0 ? 'fan-out' : 'conclave',
    settings: { nodes: cluster.httpAddresses, ...load },
    pids: () => cluster.runningIds.map((id) => cluster.process(id).pid),
    backgroundPids: () =>
      existsSync('/proc/thread-self/children')
        ? cluster.runningIds.flatMap((id) => cluster.process(id).children)
        : [],
    durability:
      'written through to the disks of a majority (O_DSYNC), deduplicated by session and number, applied, receipted',
  };
}
