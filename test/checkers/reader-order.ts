import type { History, Violation } from './history.ts';

/**
 * Each reader gets each conversation in ascending order, every message once, without gaps between the first and the last. `losses.ts`
 * checks where a reader starts.
 */
export function checkReaderOrder(history: History): Violation[] {
  const tracks = new Map<string, ReaderProgress>();
  const violations: Violation[] = [];
  const firsts = new Map<string, number>();
  for (const event of history) {
    if (event.kind === 'expired') firsts.set(event.conversation, event.below);
    if (event.kind !== 'read') continue;
    const { reader, conversation, sequence } = event;
    const key = `${reader}\n${conversation}`;
    const track = tracks.get(key);
    if (track === undefined) {
      const name = `reader ${reader} of ${conversation}`;
      tracks.set(key, { name, lowest: sequence, highest: sequence, seen: new Set([sequence]) });
      continue;
    }
    const first = Math.min(sequence, firsts.get(conversation) ?? 1);
    for (let expired = track.highest + 1; expired < first; expired++) track.seen.add(expired);
    const violation = advance(track, sequence);
    if (violation !== null) violations.push(violation);
  }
  for (const track of tracks.values()) violations.push(...gaps(track));
  return violations;
}

interface ReaderProgress {
  readonly name: string;
  lowest: number;
  highest: number;
  readonly seen: Set<number>;
}

function advance(track: ReaderProgress, sequence: number): Violation | null {
  const before = track.highest;
  const again = track.seen.has(sequence);
  track.seen.add(sequence);
  track.lowest = Math.min(track.lowest, sequence);
  track.highest = Math.max(track.highest, sequence);
  if (sequence > before) return null;
  if (again) return { kind: 'duplicated', text: `${track.name} got ${sequence} twice` };
  return { kind: 'reordered', text: `${track.name} got ${sequence} after ${before}` };
}

/** Reports only the first messages of a long gap, which is one fault rather than many. */
const namedPerTrack = 100;

function gaps(track: ReaderProgress): Violation[] {
  const violations: Violation[] = [];
  const missing = track.highest - track.lowest + 1 - track.seen.size;
  const named = Math.min(missing, namedPerTrack);
  for (let sequence = track.lowest; violations.length < named; sequence++) {
    if (track.seen.has(sequence)) continue;
    violations.push({
      kind: 'lost',
      text: `${track.name} got ${track.highest} without ever getting ${sequence}`,
    });
  }
  return violations;
}
