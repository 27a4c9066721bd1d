import { type ClusterConfig, nodeConfig } from '../../base/config.ts';
import { isPlainText } from '../../base/transport-config.ts';

/** Where other services reach the cluster: the first of `origins`, else this node. */
export function publicOrigin(config: ClusterConfig, node: number): string {
  const { host, httpPort } = nodeConfig(config, node);
  const scheme = isPlainText(config, 'http') ? 'http' : 'https';
  return config.origins[0] ?? `${scheme}://${host.includes(':') ? `[${host}]` : host}:${httpPort}`;
}
