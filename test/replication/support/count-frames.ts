import { decodeFrame, type PeerFrame } from '../../../src/replication/formats/peer-frames.ts';
import type { TestCluster } from './test-cluster.ts';

/** Counts from now on. Replaces the network's filter. */
export function countFrames(cluster: TestCluster, kind: PeerFrame['kind']): { readonly count: number } {
  const counted = { count: 0 };
  cluster.network.filter = (_from, _to, _lane, frame) => {
    if (decodeFrame(frame)?.kind === kind) counted.count++;
    return true;
  };
  return counted;
}
