import { readdirSync } from 'node:fs';
import { getPriority } from 'node:os';
import t, { type Test } from 'tap';
import { limits } from '../../../src/base/limits.ts';
import { silentLogger } from '../../../src/base/logger.ts';
import { systemClock } from '../../../src/base/system-clock.ts';
import { ChildHasher } from '../../../src/gateway/secrets/hasher.ts';
import { brokenPrograms, withExecPath } from '../../harness/failing-spawn.ts';
import { until } from '../../harness/until.ts';
import { VirtualClock } from '../../harness/virtual-clock.ts';

/** Multiplies timeouts by ten, because a busy test machine starts processes slowly. */
const slowClock = {
  ...systemClock,
  after: (ms: number, action: () => void) => systemClock.after(10 * ms, action),
};
const hasher = new ChildHasher(slowClock, silentLogger);
t.teardown(() => hasher.stop());

t.test('hasher: creates argon2id hashes of the required strength and verifies them', async (t) => {
  const hash = await hasher.hash('correct horse');
  t.match(hash, /^\$argon2id\$v=19\$m=19456,(t=2,p=1|p=1,t=2)\$/);
  t.equal(await hasher.verify(hash, 'correct horse'), true);
  t.equal(await hasher.verify(hash, 'correct horse1'), false, 'the password is not truncated');
});

t.test('hasher: verification without a stored hash never succeeds', async (t) => {
  t.equal(await hasher.verify(null, ''), false);
  t.equal(await hasher.verify(null, 'anything'), false);
});

t.test('hasher: rejects requests beyond its queue with BUSY and answers the others', async (t) => {
  const capacity = limits.hashQueue + limits.hashConcurrency;
  const answers = await Promise.allSettled(
    Array.from({ length: capacity + 10 }, () => hasher.verify('no hash at all', 'pw')),
  );
  const busy = answers.filter((one) => one.status === 'rejected' && one.reason.code === 'BUSY');
  t.equal(busy.length, 10);
  t.equal(hasher.load, 0);
});

t.test('hasher: replaces a child process that dies and repeats its work', async (t) => {
  const first = hasher.pid;
  t.ok(first);
  const pending = hasher.hash('again');
  if (first !== null) process.kill(first, 'SIGKILL');
  t.match(await pending, /^\$argon2id\$/);
  t.not(hasher.pid, first);
});

t.test('hasher: runs the child process at a lower CPU priority', async (t) => {
  const threads = readdirSync(`/proc/${hasher.pid}/task`).map(Number);
  t.ok(threads.length > limits.hashConcurrency);
  t.same(
    threads.filter((thread) => getPriority(thread) <= 0),
    [],
    'also the threads that hash',
  );
});

async function inVirtualTime(t: Test) {
  const clock = new VirtualClock();
  const own = new ChildHasher(clock, silentLogger);
  t.teardown(() => own.stop());
  await own.hash('starts the child');
  if (own.pid === null) throw new Error('no child runs');
  return { clock, own, pid: own.pid };
}

t.test('hasher: finishes requests that leave the queue just before their deadline', async (t) => {
  const { clock, own, pid } = await inVirtualTime(t);
  process.kill(pid, 'SIGSTOP');
  const requests = Array.from({ length: 100 }, () => own.verify(null, 'pw').catch(({ code }) => code));
  await clock.advance(limits.operationMs - 1);
  process.kill(pid, 'SIGCONT');
  await Promise.all(requests.slice(0, limits.hashConcurrency));
  await clock.advance(2);
  t.equal(await requests[2 * limits.hashConcurrency - 1], false);
  t.equal(await requests.at(-1), 'BUSY');
  await own.hash('afterwards');
  t.equal(own.pid, pid);
});

t.test('hasher: replaces a child process that hangs', async (t) => {
  const { clock, own, pid } = await inVirtualTime(t);
  process.kill(pid, 'SIGSTOP');
  const refused = t.rejects(own.hash('pw'), { code: 'BUSY' });
  await clock.advance(limits.operationMs);
  await refused;
  await until('the child has ended', 10_000, () => own.pid === null);
  await clock.advance(1);
  t.match(await own.hash('pw'), /^\$argon2id\$/);
});

t.test('hasher: waits for a child that starts slowly, but not forever', async (t) => {
  for (const [pauseMs, isKept] of [
    [30_000, true],
    [60_000, false],
  ] as const) {
    const clock = new VirtualClock();
    const own = new ChildHasher(clock, silentLogger);
    t.teardown(() => own.stop());
    const refused = t.rejects(own.hash('pw'), { code: 'UNAVAILABLE' });
    const { pid } = own;
    if (pid === null) throw new Error('no child runs');
    process.kill(pid, 'SIGSTOP');
    await clock.advance(pauseMs);
    await refused;
    if (isKept) process.kill(pid, 'SIGCONT');
    else await until('the child has ended', 10_000, () => own.pid === null);
    await clock.advance(1_000);
    t.match(await own.hash('pw'), /^\$argon2id\$/);
    t.equal(own.pid === pid, isKept);
  }
});

t.test('hasher: tries again when no process could be started', async (t) => {
  for (const path of brokenPrograms) {
    const clock = new VirtualClock();
    const own = new ChildHasher(clock, silentLogger);
    t.teardown(() => own.stop());
    const { hash } = await withExecPath(path, async () => ({ hash: own.hash('pw') }));
    t.equal(own.pid, null);
    await clock.advance(1_000);
    t.not(own.pid, null);
    t.match(await hash, /^\$argon2id\$/);
  }
});

t.test('hasher: sends clients to another node while no child works, and recovers by itself', async (t) => {
  const clock = new VirtualClock();
  const own = new ChildHasher(clock, silentLogger);
  t.teardown(() => own.stop());
  await withExecPath(`${process.execPath}-missing`, async () => {
    await Promise.all([t.rejects(own.hash('pw'), { code: 'UNAVAILABLE' }), clock.advance(30_000)]);
    await t.rejects(own.verify(null, 'pw'), { code: 'UNAVAILABLE' }, 'without waiting');
  });
  t.match(own.alarms(), [/^passwords: /]);
  await clock.advance(1_000);
  await until('the alarm ends', 30_000, () => own.alarms().length === 0);
  t.match(await own.hash('pw'), /^\$argon2id\$/);
});
