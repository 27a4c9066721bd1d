/** Runs writers and readers at a steady rate while the caller injects faults, then checks all guarantees. */

import { setTimeout as delay } from 'node:timers/promises';
import type { Random } from '../../../src/base/prng.ts';
import { judge, type Verdict } from '../../checkers/verdict.ts';
import type { NodeStatus, RealCluster } from '../real-cluster.ts';
import { until } from '../until.ts';
import { Cast } from './cast.ts';
import { Load } from './load.ts';
import { Recorder } from './recorder.ts';

export interface LoadOptions {
  /** Prefix of the account names; must differ between loads on one cluster. */
  readonly label?: string;
  /** Sends per second of all writers together. */
  readonly rate: number;
  readonly writers: number;
  readonly random: Random;
  readonly roaming?: boolean;
}

export interface LoadContext {
  readonly recorder: Recorder;
  readonly load: Load;
  readonly cast: Cast;
  /** Waits until every writer has an acknowledgement for a send that began after `sinceMs` (default: now). */
  goesOn(sinceMs?: number): Promise<void>;
}

export interface LoadResult extends LoadContext {
  readonly verdict: Verdict;
  /** Why the final read was incomplete, if it was. The verdict then covers the rest. */
  readonly readFailure: string | null;
}

export const recoveryMs = 20_000;
const quietMs = 100;
const readersMs = 30_000;

/**
 * Runs `faults` under load, waits for all outcomes, reads every conversation with a new client and waits for the live readers. The
 * required nodes must be running again when `faults` returns.
 */
export async function runUnderLoad(
  cluster: RealCluster,
  options: LoadOptions,
  faults: (stage: LoadContext) => Promise<void>,
): Promise<LoadResult> {
  const { label = 'member', rate, writers, random, roaming } = options;
  const recorder = new Recorder();
  const people = writers + (writers % 2);
  const cast = await Cast.create(cluster, { label, people, recorder, random, roaming });
  const load = new Load(cast, writers, rate, recorder);
  const goesOn = (sinceMs = performance.now()): Promise<void> => waitForWriters(load, recorder, sinceMs);
  try {
    load.start();
    for (const watcher of cast.watchers) watcher.startDisconnecting();
    await goesOn();
    await faults({ recorder, load, cast, goesOn });
    load.stop();
    for (const watcher of cast.watchers) watcher.stopDisconnecting();
    await load.drain();
    const readFailure = await readEverything(cast, recorder).then(() => null, textOf);
    return { recorder, load, cast, goesOn, readFailure, verdict: judge(recorder.history()) };
  } finally {
    load.stop();
    cast.close();
  }
}

/**
 * The leader, right before a fault. Asking the nodes opens a connection to each, which delays receipts, so that lies `quietMs` back. The
 * clients have seen no election since.
 */
export async function leaderBeforeFault(cluster: RealCluster, { cast }: LoadContext): Promise<NodeStatus> {
  let elections = 0;
  const removers = cast.members.map(({ client }) =>
    client.onStatus(({ kind }) => {
      if (kind === 'electing' || kind === 'leader') elections++;
    }),
  );
  try {
    return await until('one node stays leader', recoveryMs, async () => {
      const before = elections;
      const leader = await cluster.leader();
      await delay(quietMs);
      return elections === before && leader;
    });
  } finally {
    for (const remove of removers) remove();
  }
}

async function waitForWriters(load: Load, recorder: Recorder, sinceMs: number): Promise<void> {
  await until('every writer is acknowledged again', recoveryMs, () =>
    load.names.every((name) => recorder.acknowledgedSince(name, sinceMs)),
  );
}

async function readEverything(cast: Cast, recorder: Recorder): Promise<void> {
  for (const readable of cast.conversations()) {
    const whole = await cast.readWhole(recorder, readable);
    if (whole === null) continue;
    const { conversation, last } = whole;
    const { readers } = readable;
    await Promise.all(readers.map((reader) => waitForReader(recorder, reader, conversation, last)));
    for (const reader of readers) recorder.complete(reader, conversation);
  }
}

/** A timeout is no error here: the checkers report what is missing. */
async function waitForReader(
  recorder: Recorder,
  reader: string,
  conversation: string,
  last: number,
): Promise<void> {
  const arrived = until(`${reader} has read ${last}`, readersMs, () => {
    return recorder.highestRead(reader, conversation) >= last;
  });
  await Promise.allSettled([arrived]);
}

function textOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
