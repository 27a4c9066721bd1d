/** The chat of `crowd.ts` with minimal readers, which leave most of the machine to the nodes. They keep no standby connection and do not fail over. */
import { setTimeout as delay } from 'node:timers/promises';
import { dialerFor } from '../../../src/client/ws-dialer.ts';
import { quantile } from '../../../test/harness/drill/outages.ts';
import type { RealCluster } from '../../../test/harness/real-cluster.ts';
import { until } from '../../../test/harness/until.ts';
import type { CrowdPlan } from './crowd.ts';
import { keepWriting, type Member, openClient } from './crowd-members.ts';
import { cpuPercentOver } from './footprint.ts';
import { keepAcknowledging, LightReader } from './light-reader.ts';
import { groupMembers, populate } from './population.ts';

type LightCrowdPlan = Pick<CrowdPlan, 'people' | 'seconds' | 'warmUpMs' | 'bytes' | 'groups'>;

const textKey = Buffer.from('"text":"');
const space = 0x20;
const deliveryMs = 60_000;

/** Rounds the people up to whole groups. Rejects unless there are as many deliveries as messages and readers imply. */
export async function measureLightCrowd(cluster: RealCluster, plan: LightCrowdPlan) {
  const count = Math.ceil(plan.people / groupMembers) * groupMembers;
  const size = { accounts: count, sessions: count, groupsEach: plan.groups, messages: 0, messageBytes: 0 };
  const people = await populate(cluster, size);
  const { id, term } = await cluster.leader();
  const node = { host: cluster.node(id).host, port: cluster.node(id).httpPort };
  const dialer = dialerFor(cluster.trust);
  const writers: Member[] = [];
  const closers: (() => void)[] = [];
  const latenciesMs: number[] = [];
  const noteLatencies = (frame: Buffer): void => {
    const nowMs = performance.now();
    for (let at = frame.indexOf(textKey); at >= 0; at = frame.indexOf(textKey, at)) {
      at += textKey.length;
      latenciesMs.push(nowMs - Number(frame.toString('latin1', at, frame.indexOf(space, at))));
    }
  };
  try {
    for (const group of new Set(people.map((person) => person.group))) {
      const [person, ...others] = people.filter((each) => each.group === group);
      if (person === undefined) continue;
      const writer = await openClient({ node, dialer, person, onMessage: () => undefined });
      writers.push(writer);
      closers.push(writer.close);
      const readers = others.map(({ session }) =>
        LightReader.open({ ...node, isSecure: true }, session, noteLatencies),
      );
      // A timer for each group spreads the acknowledgements.
      closers.push(keepAcknowledging(await Promise.all(readers), count));
    }
    const writing = keepWriting(writers, plan.bytes, count);
    closers.push(writing.stop);
    await delay(count + plan.warmUpMs);
    const first = latenciesMs.length;
    const cpu = await cpuPercentOver(1_000 * plan.seconds, [cluster.process(id).pid], [process.pid]);
    const measuredMs = latenciesMs.slice(first);
    writing.stop();
    const due = writing.sent() * (groupMembers - 1);
    await until('every message has reached its group', deliveryMs, () => latenciesMs.length === due);
    return {
      people: count,
      writers: writers.length,
      deliveries: due,
      deliveriesPerSecond: Math.round(measuredMs.length / plan.seconds),
      p50Ms: Math.round(quantile(measuredMs, 0.5)),
      p99Ms: Math.round(quantile(measuredMs, 0.99)),
      nodeCpuPercent: cpu.node,
      loadCpuPercent: cpu.load,
      elections: (await cluster.leader()).term - term,
    };
  } finally {
    for (const close of closers) close();
  }
}
