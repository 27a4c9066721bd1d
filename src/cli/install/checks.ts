/** What would keep a node from running on this machine. Nothing is changed; each problem is one sentence with its remedy. */

import { lookup } from 'node:dns/promises';
import { readFileSync, statSync } from 'node:fs';
import { createServer } from 'node:net';
import { networkInterfaces } from 'node:os';
import { dirname } from 'node:path';
import { isUnspecified, listenHost, type NodeConfig } from '../../base/config.ts';
import { isLoopback } from '../../base/loopback.ts';
import { errorCodeOf } from '../../base/system-error.ts';

/** The unit hides them: ProtectHome and PrivateTmp. */
const hiddenDirectories = ['/home', '/root', '/run/user', '/tmp', '/var/tmp'];
const othersMayEnter = 0o001;
const othersMayRead = 0o004;

/** Whether a service that runs as another user can use the file. Null: yes. */
export function findPathProblem(path: string): string | null {
  const hidden = hiddenDirectories.find((directory) => path.startsWith(`${directory}/`));
  if (hidden !== undefined) return `${path} is below ${hidden}, which services do not see`;
  for (let at = dirname(path); at !== '/'; at = dirname(at)) {
    if ((statSync(at).mode & othersMayEnter) === 0)
      return `${at} is closed to other users, so ${path} is, too`;
  }
  return (statSync(path).mode & othersMayRead) === 0 ? `${path} cannot be read by other users` : null;
}

export interface AddressQuery {
  readonly node: NodeConfig;
  readonly nodes: readonly NodeConfig[];
  /** Ports that the installed node uses itself. */
  readonly ownPorts: ReadonlySet<number>;
}

export async function findAddressProblems({ node, nodes, ownPorts }: AddressQuery): Promise<string[]> {
  const { id, host, listen } = node;
  const bound = listenHost(node);
  const address = await addressOf(bound);
  if (address === null)
    return [
      `This machine does not know the name ${bound} of node ${id}: enter it in the DNS or in /etc/hosts.`,
    ];
  if (listen === undefined && isLoopback(address) && !isLoopback(host)) {
    return [
      `${host} stands for ${address} on this machine (see /etc/hosts), where no other machine reaches node ${id}. Add "listen": "0.0.0.0" to node ${id} in the configuration, and make the archives again.`,
    ];
  }
  const mistaken = isUnspecified(address) ? await findOtherNode(node, nodes) : null;
  if (mistaken !== null) {
    return [
      `The archive is for node ${id} on ${host}, but this machine is ${mistaken.host}, node ${mistaken.id}.`,
    ];
  }
  const problems: string[] = [];
  const lowest = lowestOpenPort();
  for (const port of portsOf(node)) {
    if (port < lowest) {
      problems.push(
        `Port ${port} is open to root only: use one from ${lowest}, behind a proxy or a forwarded port.`,
      );
    }
    const failure = ownPorts.has(port) ? null : await failureOfListening(address, port);
    if (failure === 'EADDRNOTAVAIL') {
      return [
        `${bound} is ${address}, which is no address of this machine (it has ${ownAddresses().join(', ')}). If node ${id} belongs here, add "listen" with one of them to the configuration, and make the archives again.`,
      ];
    }
    if (failure !== null) {
      const why = failure === 'EADDRINUSE' ? 'is in use by another program' : `cannot be opened: ${failure}`;
      problems.push(`Port ${port} of ${address} ${why}. \`ss -ltnp\` lists the programs and their ports.`);
    }
  }
  return problems;
}

export function portsOf({ peerPort, chatPort, httpPort, listeners }: NodeConfig): number[] {
  return [peerPort, chatPort, httpPort, ...listeners.map(({ port }) => port)];
}

/** The address that a node would listen on. */
async function addressOf(host: string): Promise<string | null> {
  try {
    return (await lookup(host)).address;
  } catch {
    return null;
  }
}

/** Another node whose name stands for this machine, while that of `node` does not. */
async function findOtherNode(node: NodeConfig, nodes: readonly NodeConfig[]): Promise<NodeConfig | null> {
  const own = ownAddresses();
  const isHere = async ({ host }: NodeConfig): Promise<boolean> => {
    const address = await addressOf(host);
    return address !== null && (own.includes(address) || isLoopback(address));
  };
  if (await isHere(node)) return null;
  for (const other of nodes) if (await isHere(other)) return other;
  return null;
}

function ownAddresses(): string[] {
  return Object.values(networkInterfaces())
    .flatMap((all) => all ?? [])
    .filter(({ internal }) => !internal)
    .map(({ address }) => address);
}

function lowestOpenPort(): number {
  try {
    return Number(readFileSync('/proc/sys/net/ipv4/ip_unprivileged_port_start', 'utf8'));
  } catch {
    return 1_024;
  }
}

function failureOfListening(host: string, port: number): Promise<string | null> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once('error', (error) => resolve(errorCodeOf(error) ?? error.message));
    server.listen({ host, port, exclusive: true }, () => server.close(() => resolve(null)));
  });
}
