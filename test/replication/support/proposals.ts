import type { Outcome } from '../../../src/replication/ports/engine.ts';
import type { TestCluster, TestNode } from './test-cluster.ts';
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

/** Proposes numbered texts all at once, and waits for their outcomes. */
export async function fill(cluster: TestCluster, id: number, prefix: string, count: number): Promise<void> {
  await cluster.finish(proposeAll(cluster.node(id), numbered(prefix, count)));
}

/** Like `fill`, but waits for the outcomes after every 50. */
export async function fillInBatches(
  cluster: TestCluster,
  id: number,
  prefix: string,
  count: number,
): Promise<void> {
  const texts = numbered(prefix, count);
  for (let at = 0; at < count; at += 50)
    await cluster.finish(proposeAll(cluster.node(id), texts.slice(at, at + 50)));
}
