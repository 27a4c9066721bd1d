import { chmodSync } from 'node:fs';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { deflateSync } from 'node:zlib';
import t from 'tap';
import { BareFanOut, openDriver as openBareFanOut } from '../../scripts/support/bench/bare-fan-out.ts';
import { measureBot } from '../../scripts/support/bench/bot.ts';
import { compare, comparisonTable, medianRows } from '../../scripts/support/bench/comparison.ts';
import { comparisonPicture } from '../../scripts/support/bench/comparison-picture.ts';
import { conclaveTarget } from '../../scripts/support/bench/conclave-target.ts';
import { openClient, openPage } from '../../scripts/support/bench/crowd-members.ts';
import { openDriver as openFanOut } from '../../scripts/support/bench/fan-out-driver.ts';
import { measureFlood } from '../../scripts/support/bench/flood.ts';
import { measureExport } from '../../scripts/support/bench/growth.ts';
import { measureLightCrowd } from '../../scripts/support/bench/light-crowd.ts';
import { measureCosts } from '../../scripts/support/bench/message-cost.ts';
import { measurePauses } from '../../scripts/support/bench/pauses.ts';
import { findPeer, peerSystems } from '../../scripts/support/bench/peer-targets.ts';
import { populate } from '../../scripts/support/bench/population.ts';
import { type BenchRow, runBench } from '../../scripts/support/bench/run.ts';
import { formatFacts } from '../../scripts/support/bench/table.ts';
import type { BenchTarget } from '../../scripts/support/bench/target.ts';
import { wordTexts } from '../../scripts/support/bench/texts.ts';
import { connect } from '../../src/client/index.ts';
import { dialerFor } from '../../src/client/ws-dialer.ts';
import { plainTrust } from '../../src/tls/trust.ts';
import { RealCluster } from '../harness/real-cluster.ts';
import { until } from '../harness/until.ts';

function system(name: string, rates: readonly number[], serverCpuSecondsPer10k: number | null) {
  const common = { inFlight: 64, p50Ms: 1, p99Ms: 2, largestMs: 3, loadCpuPercent: 4, serverCpuPercent: [] };
  const rows = rates.map((perSecond): BenchRow => ({ ...common, perSecond, serverCpuSecondsPer10k }));
  return { name, durability: 'synced', rows: medianRows(rows) };
}

t.test('bench: table and picture compare the median rounds', async (t) => {
  const systems = [system('ours', [900, 100, 200], 1), system('other', [800, 700, 1_000], null)];
  t.match(comparisonTable(systems), /other +800 +700-1000 .* 0\.25 +\?$/);
  t.match(comparisonPicture(systems, 'a < b'), /a &lt; b.*width="100" .*width="400" /s);
});

t.test('bench: JetStream is told to sync only if its version can', async (t) => {
  const directory = t.testdir({ 'nats-server': '#!/bin/sh\necho "nats-server: v$NATS_VERSION"\n' });
  chmodSync(join(directory, 'nats-server'), 0o755);
  const find = (version: string, doesSync: boolean) => {
    t.intercept(process, 'env', { value: { PATH: directory, NATS_VERSION: version } });
    return findPeer(peerSystems(doesSync)[1]);
  };
  t.throws(() => find('2.9.10', true), /is version 2\.9\.10, but .*sync_interval.* needs 2\.10 or later/);
  t.match(find('2.9.10', false), { version: '2.9.10', system: { durability: /not synced/ } });
  for (const version of ['2.10.0', '2.14.4', '3.0.0'])
    t.match(find(version, true), { version, system: { durability: /^synced/ } });
});

t.test("bench: background processes and unsynced writes stay out of another system's turn", async (t) => {
  const answers = `require('node:readline').createInterface(process.stdin).on('line', (order) => {
    for (const kind of order.includes('"open"') ? ['opened'] : ['begun', 'measured'])
      console.log(JSON.stringify({ kind }));
  })`;
  const steps: string[] = [];
  t.capture(process, 'kill', (pid, signal) => steps.push(`${signal} ${pid}`) > 0);
  const target = (name: string, backgroundPid: number): BenchTarget => ({
    name,
    driver: 'conclave',
    settings: { nodes: [], connections: 1, valueBytes: 1, text: 'words', readers: 0 },
    loadCommand: [process.execPath, '--eval', answers],
    durability: '',
    backgroundPids: () => [backgroundPid],
    async flush() {
      await setImmediate();
      steps.push(`flush ${name}`);
    },
    pids() {
      if (steps.at(-1) !== name) steps.push(name);
      return [];
    },
  });
  // No process has such an id.
  const [first, second] = [2 ** 30, 2 ** 30 + 1];
  const plan = { inFlight: [1], firstWarmUpMs: 0, warmUpMs: 0, measureMs: 1 };
  await compare([target('first', first), target('second', second)], plan, 1);
  t.same(steps, [
    'flush first',
    'flush second',
    `SIGSTOP ${second}`,
    'first',
    `SIGCONT ${second}`,
    'flush first',
    `SIGSTOP ${first}`,
    'second',
    `SIGCONT ${first}`,
    'flush second',
  ]);
});

t.test('bench: a populated cluster has its people, messages and files, and takes more', async (t) => {
  const cluster = await RealCluster.start({ label: 'populated', nodes: 1 });
  t.teardown(() => cluster.dispose());
  const people = await populate(cluster, {
    accounts: 50,
    sessions: 1,
    messages: 4_997,
    files: 3,
    messageBytes: 20,
    groupsEach: 2,
    hasProfiles: true,
  });
  t.equal(people.length, 1);
  for (const { session, group } of people) {
    const client = connect({ nodes: cluster.httpAddresses, session });
    t.match(await client.send(`#${group}`, 'one more'), { kind: 'receipt', value: { sequence: 5_001 } });
    const history = await client.history(`#${group}`, { limit: 2 });
    const file = history.kind === 'receipt' ? history.value.messages[0]?.file : undefined;
    const pieces: Uint8Array[] = [];
    if (file !== undefined) await client.fetchFile(file, async (piece) => void pieces.push(piece));
    t.equal(Buffer.concat(pieces).toString(), 'file 2');
    await client.close();
  }
  const [headAndEnd, accounts, profiles, groups, members] = [2, 50, 50, 2, 100];
  t.match(await measureExport(cluster, 1), {
    exportLines: headAndEnd + accounts + profiles + groups + members + 5_001,
  });
  for (const person of people)
    t.match(await measurePauses(cluster, person), {
      pauseByListsMs: Number,
      pauseByExportStartMs: Number,
      pauseByUploadMs: Number,
      pauseByBackupMs: Number,
    });
});

t.test('bench: measures the pauses by a bot', async (t) => {
  const cluster = await RealCluster.start({ label: 'bot', nodes: 1 });
  t.teardown(() => cluster.dispose());
  t.match(await measureBot(cluster, 600), { pauseByThreadsMs: Number, pauseByDeletionMs: Number });
});

t.test('bench: a page and a client of a crowd get each message of their group once', async (t) => {
  const cluster = await RealCluster.start({ label: 'crowd', nodes: 1 });
  t.teardown(() => cluster.dispose());
  const people = await populate(cluster, { accounts: 50, sessions: 2, messages: 0, messageBytes: 0 });
  const node = { host: cluster.node(1).host, port: cluster.node(1).httpPort };
  const members = await Promise.all(
    people.map(async (person, at) => {
      const got: string[] = [];
      const open = at === 0 ? openPage : openClient;
      const member = await open({
        node,
        dialer: dialerFor(plainTrust),
        person,
        onMessage: (text) => got.push(text),
      });
      t.teardown(() => member.close());
      return { member, got };
    }),
  );
  for (const [at, { member }] of members.entries()) member.send(`from ${at}`);
  await until('both have both messages', 20_000, () =>
    members.every(({ member, got }) => got.length >= 2 && member.unconfirmed() === 0),
  );
  for (const { got } of members) t.same(got.toSorted(), ['from 0', 'from 1']);
});

t.test('bench: the minimal readers of a crowd get every message over TLS', async (t) => {
  const cluster = await RealCluster.start({ label: 'light-crowd', nodes: 1, tls: true });
  t.teardown(() => cluster.dispose());
  const plan = { people: 50, seconds: 2, warmUpMs: 0, bytes: 50, groups: 1 };
  const { p99Ms, deliveries, ...figures } = await measureLightCrowd(cluster, plan);
  t.match(figures, { people: 50, writers: 1, elections: 0 });
  t.ok(deliveries >= 49);
  t.notOk(Number.isNaN(p99Ms));
});

t.test('bench: texts have the given length, and compress only about as well as English', async (t) => {
  for (const bytes of [1, 200, 8_000]) {
    const texts = Array.from({ length: 6_000 }, wordTexts(bytes));
    t.same(new Set(texts.map(({ length }) => length)), new Set([bytes]));
  }
  const prose = Array.from({ length: 256 }, wordTexts(200)).join('');
  const ratio = deflateSync(prose).length / prose.length;
  t.ok(ratio > 0.3 && ratio < 0.45, `${ratio}`);
});

t.test('bench: the load generator measures a cluster, and its failure is reported', async (t) => {
  const cluster = await RealCluster.start({ label: 'loaded', nodes: 1 });
  t.teardown(() => cluster.dispose());
  const target = conclaveTarget(cluster, { connections: 1, valueBytes: 20, text: 'words', readers: 0 });
  const plan = { inFlight: [4], firstWarmUpMs: 0, warmUpMs: 0, measureMs: 50 };
  t.match(await runBench(target, plan, () => undefined), [{ inFlight: 4, perSecond: Number }]);
  await t.rejects(
    runBench({ ...target, loadCommand: [process.execPath, '--eval', ''] }, plan, () => undefined),
    /the load generator failed: it ended/,
  );
});

t.test('bench: a load is spread over the groups of a history, and its whole cost is measured', async (t) => {
  const cluster = await RealCluster.start({ label: 'spread', nodes: 1 });
  t.teardown(() => cluster.dispose());
  const [person] = await populate(cluster, { accounts: 50, sessions: 1, messages: 0, messageBytes: 20 });
  if (person === undefined) throw new Error('nobody is logged in');
  const load = { connections: 2, conversations: 3, valueBytes: 20, text: 'words', readers: 0 } as const;
  const plan = { inFlight: [64], firstWarmUpMs: 0, warmUpMs: 0, measureMs: 50 };
  const [cost] = await measureCosts([cluster], load, plan, 1);
  t.ok(cost !== undefined && cost.cpuSecondsPer10k > 0 && Number.isFinite(cost.cpuSecondsPer10k));
  const client = connect({ nodes: cluster.httpAddresses, session: person.session });
  t.teardown(() => client.close());
  t.match(await client.request({ op: 'history', with: `#${person.group}`, limit: 1 }), {
    value: { messages: [{ from: 'sender0' }] },
  });
});

t.test("bench: during a flood, all readers stay connected and a person's messages arrive", async (t) => {
  const cluster = await RealCluster.start({ label: 'flood' });
  t.teardown(() => cluster.dispose());
  const plan = { members: 300, inFlight: [1_024], measureMs: 300, bytes: 20 };
  t.match(await measureFlood(cluster, plan), [
    { failed: 0, outsiderMs: Number, memberMs: Number, smallGroupMs: Number, sameGroupMs: Number },
  ]);
});

t.test('bench: messages reach all readers of a node, and of bare sockets', async (t) => {
  const load = { connections: 1, valueBytes: 200, text: 'one letter', readers: 25 } as const;
  const cluster = await RealCluster.start({ label: 'fan-out', nodes: 1 });
  t.teardown(() => cluster.dispose());
  const bare = await BareFanOut.listen(load);
  t.teardown(() => bare.close());
  for (const [target, open] of [
    [conclaveTarget(cluster, load), openFanOut],
    [bare.target, openBareFanOut],
  ] as const) {
    const driver = await open(target.settings);
    await t.resolves(driver.send(0), `${target.name}: one message`);
    await t.resolves(Promise.all([0, 1, 2].map(driver.send)), `${target.name}: several at once`);
    driver.close();
  }
});

t.test('bench: an unknown figure is marked, and a setting that was not given is omitted', async (t) => {
  t.equal(formatFacts({ zero: 0, cpu: null, none: undefined }), '  zero  0\n  cpu   ?');
});
