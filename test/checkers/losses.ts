import { type Acknowledge, type History, type Read, requestKey, sendsOf, type Violation } from './history.ts';

/**
 * Every acknowledged message is with every reader of the whole conversation, at the acknowledged sequence and with the sent text. A
 * subscriber must have everything acknowledged before its `complete`, from sequence 1 on; a read on request everything acknowledged before
 * its `begin`, from its first message on, since it may be limited to the newest.
 */
export function checkLosses(history: History): Violation[] {
  const violations: Violation[] = [];
  const tracks = progressOf(history);
  const known = knownMessages(history);
  const texts = sendsOf(history);
  const acknowledged = new Map<string, Acknowledge[]>();
  const begun = new Map<string, number>();
  /** First message that retention has left: by conversation, and for each reader when it got its first message. */
  const firsts = new Map<string, number>();
  const firstsAtStart = new Map<string, number>();
  for (const event of history) {
    if (event.kind === 'expired') {
      firsts.set(event.conversation, event.below);
    } else if (event.kind === 'read') {
      const key = progressKey(event);
      if (!firstsAtStart.has(key)) firstsAtStart.set(key, firsts.get(event.conversation) ?? 1);
    } else if (event.kind === 'ack') {
      const list = acknowledged.get(event.conversation) ?? [];
      list.push(event);
      acknowledged.set(event.conversation, list);
    } else if (event.kind === 'begin') {
      begun.set(progressKey(event), acknowledged.get(event.conversation)?.length ?? 0);
    } else if (event.kind === 'complete') {
      const scanned = begun.get(progressKey(event));
      const due = (acknowledged.get(event.conversation) ?? []).slice(0, scanned);
      const track = tracks.get(progressKey(event)) ?? noTrack;
      const from = scanned === undefined ? 1 : track.first;
      const expiredBelow = (sequence: number): number =>
        (sequence < track.first ? firstsAtStart.get(progressKey(event)) : firsts.get(event.conversation)) ??
        1;
      for (const ack of due) {
        if (ack.sequence < from) continue;
        const text = texts.get(requestKey(ack.client, ack.n))?.text;
        const read = track.reads.get(ack.sequence);
        if (read === undefined && ack.sequence < expiredBelow(ack.sequence)) continue;
        if (read !== undefined && (text === undefined || read.payload === text)) continue;
        violations.push(
          loss(event.reader, ack, read, scanned !== undefined && known.has(describeMessage(ack))),
        );
      }
    }
  }
  return violations;
}

interface ReaderProgress {
  first: number;
  readonly reads: Map<number, Read>;
}

const noTrack: ReaderProgress = { first: 1, reads: new Map() };

function progressOf(history: History): ReadonlyMap<string, ReaderProgress> {
  const tracks = new Map<string, ReaderProgress>();
  for (const event of history) {
    if (event.kind !== 'read') continue;
    const track = tracks.get(progressKey(event)) ?? { first: event.sequence, reads: new Map<number, Read>() };
    track.first = Math.min(track.first, event.sequence);
    track.reads.set(event.sequence, event);
    tracks.set(progressKey(event), track);
  }
  return tracks;
}

function loss(reader: string, ack: Acknowledge, read: Read | undefined, elsewhere: boolean): Violation {
  const name = `${ack.client} #${ack.n}, acknowledged at ${describeMessage(ack)},`;
  if (read !== undefined) {
    return {
      kind: 'lost',
      text: `${name} is not there for ${reader}, who read ${JSON.stringify(read.payload)}`,
    };
  }
  return elsewhere
    ? { kind: 'stale', text: `${name} is missing for ${reader}, who read too old a state` }
    : { kind: 'lost', text: `${name} is missing for ${reader}` };
}

function knownMessages(history: History): ReadonlySet<string> {
  const messages = new Set<string>();
  for (const event of history) if (event.kind === 'read') messages.add(describeMessage(event));
  return messages;
}

function progressKey(of: { readonly reader: string; readonly conversation: string }): string {
  return `${of.reader}\n${of.conversation}`;
}

function describeMessage(at: { readonly conversation: string; readonly sequence: number }): string {
  return `${at.conversation}/${at.sequence}`;
}
