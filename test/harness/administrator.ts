import { OperatorClient } from '../../src/cli/cluster/operator-client.ts';
import { httpCaller } from '../../src/client/http-caller.ts';
import { loadClusterKey } from '../../src/replication/transport/cluster-key.ts';
import type { RealCluster } from './real-cluster.ts';

/** An operator who talks to this node only. */
export async function operatorOf(cluster: RealCluster, id: number): Promise<OperatorClient> {
  const { host, httpPort: port } = cluster.node(id);
  return new OperatorClient([{ host, port }], await loadClusterKey(cluster.configPath, false), httpCaller);
}

/** Makes the account an administrator, as the operator does. */
export async function makeAdministrator(cluster: RealCluster, user: string): Promise<void> {
  const [id] = cluster.runningIds;
  if (id === undefined) throw new Error('no node runs');
  const operator = await operatorOf(cluster, id);
  await operator.ask({ method: 'POST', path: '/admin/role', body: { user, administrator: true } });
}
