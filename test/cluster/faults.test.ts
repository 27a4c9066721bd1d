/** Faults under load: nothing acknowledged is lost, duplicated or reordered. */
import { spawn, spawnSync } from 'node:child_process';
import t, { type Test } from 'tap';
import { EXIT_DISK_FAILED } from '../../src/base/exit-codes.ts';
import { seededRandom } from '../../src/base/prng.ts';
import { runDrill } from '../harness/drill/drill.ts';
import { worstGapMs } from '../harness/drill/outages.ts';
import { type LoadContext, type LoadResult, runUnderLoad } from '../harness/drill/under-load.ts';
import { LineClient } from '../harness/line-client.ts';
import { RealCluster } from '../harness/real-cluster.ts';
import { fileTimeoutMs } from './support/file-timeout.ts';
import { scan } from './support/scans.ts';

const seed = 20_240_607;
const rate = 60;
const writers = 4;

t.setTimeout(fileTimeoutMs);
const cluster = await RealCluster.start({ label: 'faults' });
t.teardown(() => cluster.dispose({ keep: !t.passing() }));
t.afterEach((test) => {
  if (!test.passing()) test.comment(cluster.reportAll(30));
});

const play = (label: string, faults: (stage: LoadContext) => Promise<void>): Promise<LoadResult> =>
  runUnderLoad(cluster, { label, rate, writers, random: seededRandom(seed) }, faults);

/** No violation, and every send was acknowledged, since clients that retry end without unknown outcomes. */
function promisesHeld(t: Test, played: LoadResult): void {
  t.same(played.verdict.violations, [], 'no message is lost, duplicated, reordered or invented');
  t.equal(played.readFailure, null, 'everything can be read at the end');
  t.match(played.verdict, { unknown: 0, rejected: 0 }, 'every send was acknowledged');
  t.ok(played.verdict.acknowledged > writers, 'messages were sent');
}

function tellGap(t: Test, { recorder }: LoadContext, sinceMs: number): void {
  const gapMs = worstGapMs(recorder.acknowledgedAt.values(), sinceMs, performance.now());
  t.comment(`longest time between two acknowledgements of one writer: ${gapMs.toFixed(0)} ms`);
}

t.test('kill: no acknowledged message is lost when the leader is killed twice', async (t) => {
  const report = await runDrill(cluster, { kills: 2, rate, writers, seed, label: 'kill' });
  t.same(report.failures, []);
  t.match(report, { kills: 2, lost: 0, duplicated: 0, reordered: 0, unknown: 0, rejected: 0 });
  t.ok(report.longestFailoverMs > 0 && report.longestFailoverMs <= report.maxMs);
  t.comment(`outages ${report.outagesMs.join(' ms, ')} ms`);
});

t.test('kill: every acknowledged message survives the death of all nodes at once', async (t) => {
  const played = await play('crash', async (stage) => {
    const ids = cluster.runningIds;
    await Promise.all(ids.map((id) => cluster.end(id, 'SIGKILL')));
    for (const id of ids) cluster.run(id);
    await cluster.allReady();
    await stage.goesOn();
  });
  promisesHeld(t, played);
});

t.test('hand-over: a stopping leader transfers leadership first, so that no request fails', async (t) => {
  const statuses: string[] = [];
  const leader = await cluster.leader();
  const played = await play('plan', async (stage) => {
    for (const { client } of stage.cast.members) client.onStatus((status) => statuses.push(status.kind));
    const toldMs = performance.now();
    const exit = await cluster.end(leader.id, 'SIGTERM');
    t.same(exit, { code: 0, signal: null }, 'a clean stop');
    await stage.goesOn();
    tellGap(t, stage, toldMs);
    await cluster.restart(leader.id);
  });
  promisesHeld(t, played);
  const after = await cluster.leader();
  t.not(after.id, leader.id, 'the restarted node does not become leader on its own');
  t.notOk(statuses.includes('unreachable'), 'every client always reached a node');
});

t.test('shutdown: the last node gives up its requests, and nothing acknowledged is lost', async (t) => {
  const line = await LineClient.open(cluster.node(3).chatPort);
  await line.ask('1|last|pw');
  t.equal(await line.ask('2|last|pw'), 'Login successful - welcome back last!');
  const played = await play('down', async (stage) => {
    // Node 3 has to store that its user has left.
    for (const id of [1, 2, 3]) t.same(await cluster.end(id, 'SIGTERM'), { code: 0, signal: null });
    t.match(cluster.process(3).output.join('\n'), 'stopping without a majority');
    for (const id of [1, 2, 3]) cluster.run(id);
    await cluster.allReady();
    await stage.goesOn();
  });
  promisesHeld(t, played);
});

t.test('pause: a paused leader is replaced and serves no stale read afterwards', async (t) => {
  const paused = await cluster.leader();
  const played = await play('pause', async (stage) => {
    const [member] = stage.cast.members;
    if (member === undefined) throw new Error('there is no member');
    const client = await stage.cast.session(member, cluster.node(paused.id));
    await scan(stage.recorder, member, client, 'before the pause', 2);
    cluster.signal(paused.id, 'SIGSTOP');
    const stoppedMs = performance.now();
    await cluster.leader(paused.term);
    await stage.goesOn(stoppedMs);
    tellGap(t, stage, stoppedMs);
    const early = scan(stage.recorder, member, client, 'over the pause', 10);
    cluster.signal(paused.id, 'SIGCONT');
    await early;
    await cluster.converged();
    await scan(stage.recorder, member, client, 'after the pause', 5);
    await client.close();
  });
  promisesHeld(t, played);
});

const tracer = spawnSync('strace', ['-qq', '-o', '/dev/null', 'true']);
const skip = tracer.status === 0 ? false : 'needs strace and the right to trace (Debian package strace)';

/** The log is written synchronously, everything else is synced separately. A failure of either is fatal. */
const failingCalls = ['pwrite64', 'fdatasync,fsync'];

t.test(
  'disk: a leader with a failing disk exits with code 74, and nothing acknowledged is lost',
  { skip },
  async (t) => {
    const played = await play('disk', async (stage) => {
      for (const calls of failingCalls) {
        const leader = await cluster.leader();
        const node = cluster.process(leader.id);
        const inject = ['-e', `trace=${calls}`, '-e', `inject=${calls}:error=EIO`];
        spawn('strace', ['-f', '-qq', '-o', '/dev/null', ...inject, '-p', `${node.pid}`], {
          stdio: 'ignore',
        });
        t.same(await node.exited, { code: EXIT_DISK_FAILED, signal: null }, `${calls} of node ${leader.id}`);
        await cluster.leader(leader.term);
        await stage.goesOn();
        await cluster.restart(leader.id);
        await stage.goesOn();
      }
    });
    promisesHeld(t, played);
  },
);
