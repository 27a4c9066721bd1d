/** Chooses the backlogs that a returning client does not get, because new messages would wait behind them. */
import {
  firstAfter,
  type IndexedStream,
  isAfter,
  readExisting,
  type StreamPorts,
  type StreamTail,
} from './indexed-streams.ts';
import { weightOfBytes } from './weight.ts';

/**
 * Groups with more than `each` missed messages are skipped if their weight is above `together`. Delivering fewer is cheaper than reloading.
 * If many groups remain, the rule applies to them again with `eachOfMany`.
 */
export const maxUnskipped = { each: 100, eachOfMany: 10, together: 1_000 };
const sampledMessages = 9;

/** Direct conversations are never skipped, since their senders are told of each delivery. */
export async function backlogsToSkip<Tail extends StreamTail>(
  ports: StreamPorts,
  tails: readonly Tail[],
): Promise<readonly Tail[]> {
  const { each, eachOfMany, together } = maxUnskipped;
  const groups = tails.filter(
    ({ source }) => ports.view.conversation(source.conversation)?.kind !== 'direct',
  );
  const busiest = new Set(await longBacklogs(ports, groups, each));
  const others = groups.filter((tail) => !busiest.has(tail));
  // A few groups are not worth the extra store reads, which every client would cause after a failover.
  if (others.length * each <= together) return [...busiest];
  return [...busiest, ...(await longBacklogs(ports, others, eachOfMany))];
}

async function longBacklogs<Tail extends StreamTail>(
  ports: StreamPorts,
  tails: readonly Tail[],
  each: number,
): Promise<readonly Tail[]> {
  const { together } = maxUnskipped;
  const long: Tail[] = [];
  let weight = 0;
  for (const tail of tails) {
    const { source, first, after } = tail;
    if (!(await hasMoreThan(ports, tail, each))) continue;
    long.push(tail);
    if (weight > together) continue;
    const behind = after === null ? source.first() : await firstAfter(ports, source, after);
    const missed = source.last + 1 - Math.max(first, behind);
    weight += missed * (await typicalWeight(ports, source));
  }
  return weight > together ? long : [];
}

/** An estimate: the median of up to `sampledMessages` near the end. A crowd shares the read, which may therefore return fewer. */
async function typicalWeight(ports: StreamPorts, source: IndexedStream): Promise<number> {
  const { last } = source;
  const records = await readExisting(ports, source, last + 1 - sampledMessages, last, sampledMessages);
  const sizes = records.map(({ record }) => record.length).sort((a, b) => a - b);
  return weightOfBytes(sizes[Math.floor(sizes.length / 2)] ?? 0);
}

async function hasMoreThan(
  ports: StreamPorts,
  { source, first, after }: StreamTail,
  count: number,
): Promise<boolean> {
  const sequence = source.last - count;
  if (sequence < Math.max(first, source.first())) return false;
  if (after === null) return true;
  const recent = ports.recent?.after(source.stream, after, source.last, count) ?? null;
  return recent === null && (await isAfter(ports, source, sequence, after));
}
