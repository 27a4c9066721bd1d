import { getPriority } from 'node:os';
import { isDeepStrictEqual } from 'node:util';
import t from 'tap';
import { priorities } from '../../src/base/background-process.ts';
import { silentLogger } from '../../src/base/logger.ts';
import { sliceItems } from '../../src/base/slices.ts';
import { systemClock } from '../../src/base/system-clock.ts';
import { ChildIndex } from '../../src/search/child-index.ts';
import { brokenPrograms, withExecPath } from '../harness/failing-spawn.ts';
import { document, question, temporaryPath } from './support/index.ts';

const path = temporaryPath(t);
const index = new ChildIndex(path, systemClock, silentLogger);
t.teardown(() => index.stop());

t.test(
  'search process: starts with the first request and keeps written data when it is killed',
  async (t) => {
    t.equal(index.pid, null);
    await index.readProgress();
    const documents = [document(1, 'kept', ['g1'])];
    await index.write({
      documents,
      progressById: [['g:1', { first: 1, sequence: 1, revision: 0 }]],
      gone: [],
      removed: [],
    });
    t.same(new Map(await index.readProgress()), new Map([['g:1', { first: 1, sequence: 1, revision: 0 }]]));
    const first = index.pid;
    if (first === null) throw new Error('no process');
    const refused = index.find(question('kept', ['g1']));
    process.kill(first, 'SIGKILL');
    await refused.catch((error: unknown) => t.match(error, { code: 'UNAVAILABLE' }));
    const deadlineMs = Date.now() + 60_000;
    let hits: readonly { readonly id: number }[] = [];
    while (hits.length === 0 && Date.now() < deadlineMs) {
      hits = await index.find(question('kept', ['g1'])).catch(() => []);
      await new Promise((resolve) => setTimeout(resolve, 50));
    }
    t.same(
      hits.map(({ id }) => id),
      [1],
    );
    t.not(index.pid, first);
  },
);

t.test('search process: reports the progress of more conversations than fit into one answer', async (t) => {
  const progressById = Array.from(
    { length: 2 * sliceItems },
    (_, at) => [`g:${at + 1}`, { first: 1, sequence: at, revision: 0 }] as const,
  );
  await index.write({ documents: [], progressById, gone: [], removed: [] });
  t.ok(isDeepStrictEqual(new Map(await index.readProgress()), new Map(progressById)));
});

t.test('search process: starts at low priority unless a search waits', async (t) => {
  for (const isAwaited of [true, false]) {
    const started = new ChildIndex(temporaryPath(t), systemClock, silentLogger, () => isAwaited);
    const answered = started.readProgress();
    // The process is started in a microtask, and cannot have reported yet.
    await Promise.resolve();
    const lowered = Math.min(19, getPriority() + priorities.search);
    t.equal(getPriority(started.pid ?? -1), isAwaited ? getPriority() : lowered);
    await answered;
    t.equal(getPriority(started.pid ?? -1), lowered);
    await started.stop();
  }
});

t.test('search process: `stop` ends the process, and later requests are rejected', async (t) => {
  const { pid } = index;
  await index.stop();
  if (pid === null) throw new Error('no process');
  t.throws(() => process.kill(pid, 0), { code: 'ESRCH' });
  await t.rejects(index.readProgress(), { code: 'UNAVAILABLE' });
});

t.test('search process: refuses while it cannot be started, and works afterwards', async (t) => {
  let nowMs = 0;
  const clock = { ...systemClock, monotonicMs: () => nowMs };
  const own = new ChildIndex(temporaryPath(t), clock, silentLogger);
  t.teardown(() => own.stop());
  const read = () => own.readProgress();
  for (const program of brokenPrograms) {
    await t.rejects(withExecPath(program, read), { code: 'UNAVAILABLE' });
    nowMs += 2_000;
  }
  t.strictSame([...(await read())], []);
});
