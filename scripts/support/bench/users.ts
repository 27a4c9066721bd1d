import { type Client, connect } from '../../../src/client/index.ts';
import type { RealCluster } from '../../../test/harness/real-cluster.ts';
import { succeed } from './pauses.ts';

export const password = 'password of the benchmark';

/** Registers and logs in. Missing groups are created. */
export async function newUser(
  cluster: RealCluster,
  name: string,
  groups: readonly string[] = [],
): Promise<Client> {
  const client = connect({ nodes: cluster.httpAddresses });
  await succeed(client.register(name, password));
  await succeed(client.login(name, password));
  for (const group of groups) await succeed(client.request({ op: 'join-group', group, create: true }));
  return client;
}
