/** Connects a client of the library to the simulated world. */
import type { Random } from '../../src/base/prng.ts';
import type { Digest } from '../../src/client/ports.ts';
import { addressOf } from '../../src/files/digest.ts';
import type { ClientNetwork } from './client-network.ts';
import type { Host } from './host.ts';

export interface ClientPlace {
  readonly host: Host;
  readonly network: ClientNetwork;
  readonly ports: readonly number[];
  readonly random: Random;
}

export const digest: Digest = { sha256: async (bytes) => addressOf(bytes) };

export function clientOptionsOf({ host, network, ports, random }: ClientPlace) {
  return {
    nodes: ports.map((port) => ({ host: '127.0.0.1', port })),
    clock: host.clock,
    random,
    dialer: network.dialerOf(host),
    files: { http: network.httpOf(host), digest },
    secrets: { hex: (bytes: number) => hexOf(random, bytes) },
  };
}

function hexOf(random: Random, bytes: number): string {
  let text = '';
  for (let i = 0; i < bytes; i++) text += random.below(256).toString(16).padStart(2, '0');
  return text;
}
