import type { Outcome } from '../../../src/replication/ports/engine.ts';
import type { TestNode } from './test-cluster.ts';
import type { ToyResult } from './toy-machine.ts';

export function command(text: string): Uint8Array {
  return Buffer.from(text);
}

export function proposeAll(node: TestNode, texts: readonly string[]): Promise<Outcome<ToyResult>[]> {
  return Promise.all(texts.map((text) => node.engine.propose(command(text))));
}

export function numbered(prefix: string, count: number): string[] {
  return Array.from({ length: count }, (_, i) => `${prefix}${i}`);
}
