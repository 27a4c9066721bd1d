/** Addresses of the nodes known when the page loads: its own, and those listed in its HTML. */
import type { Seed, ServerAddress } from '../../client/server-pool.ts';

/** `origins`: separated by spaces; a node may appear under several names. Prefers the host name in the page's URL. */
export function parseSeeds(own: Seed, origins: string): readonly Seed[] {
  const found = new Map([[nodeKey(own), own]]);
  for (const origin of origins.split(' ')) {
    const url = URL.parse(origin);
    // Port 0: not assigned yet.
    if (url === null || url.port === '0') continue;
    const address = ownAddress(url);
    const { host } = address;
    const key = nodeKey(address);
    const known = found.get(key);
    if (known === undefined || (host === own.host && known.host !== own.host)) found.set(key, address);
  }
  return [...found.values()];
}

/** Address of the node that served the page. */
export function ownAddress({
  hostname,
  port,
  protocol,
}: Pick<URL, 'hostname' | 'port' | 'protocol'>): ServerAddress {
  return {
    host: hostname.replace(/^\[|\]$/g, ''),
    port: port === '' ? defaultPort(protocol) : Number(port),
  };
}

export function originOf({ host, port }: ServerAddress, isSecure: boolean): string {
  return `${isSecure ? 'https' : 'http'}://${host.includes(':') ? `[${host}]` : host}:${port}`;
}

function defaultPort(protocol: string): number {
  return protocol === 'https:' ? 443 : 80;
}

/** Identifies a node: on the local machine, all host names are equivalent. */
function nodeKey({ host, port }: ServerAddress): string {
  const isOwnMachine = host === 'localhost' || host === '::1' || host.startsWith('127.');
  return `${isOwnMachine ? 'own machine' : host.toLowerCase()} ${port}`;
}
