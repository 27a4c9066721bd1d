import t from 'tap';
import { MajorityWatch } from './majority-watch.ts';
import { defaultPath, type Path } from './network.ts';
import { World } from './world.ts';

interface Situation {
  /** Which of the three nodes answer barriers. */
  readonly serving?: readonly number[];
  readonly down?: readonly number[];
  /** Pairs that cannot reach each other. */
  readonly apart?: readonly (readonly [number, number])[];
  readonly elected?: readonly [number, number] | readonly [];
  /** When node 2 enters a term above that of the first leader. */
  readonly higherTermAtMs?: number;
}

/** Returns the violations within `seconds`; the given nodes are elected at the start and one second before the end. */
async function findings(
  { serving = [], down = [], apart = [], elected = [], higherTermAtMs = Number.POSITIVE_INFINITY }: Situation,
  seconds: number,
): Promise<string[]> {
  const world = new World();
  const found: string[] = [];
  const answer = (node: number): Promise<void> =>
    serving.includes(node) ? Promise.resolve() : new Promise(() => undefined);
  const path = (from: number, to: number): Path => {
    const isApart = apart.some((pair) => pair.includes(from) && pair.includes(to) && from !== to);
    return { ...defaultPath, cut: isApart ? 1 : 0 };
  };
  const host = { name: 'node', number: 1, isAlive: true, isPaused: false, backlog: [] };
  const healthyDisk = { failing: 0, freeBytes: Number.POSITIVE_INFINITY, slowMs: { least: 0.2, spread: 1 } };
  const nodes = [1, 2, 3].map((id) => ({
    host,
    engine: { status: () => ({ term: id === 2 && world.nowMs >= higherTermAtMs ? 2 : 1 }) },
    service: { barrier: () => answer(id) },
  }));
  const watch = new MajorityWatch({
    world,
    peers: { path },
    cluster: {
      machines: [1, 2, 3].map((node) => ({ node })),
      machine: () => ({ disk: { faults: healthyDisk } }),
      node: (id) => (down.includes(id) ? undefined : nodes[id - 1]),
    },
    report: ({ text }) => void found.push(text),
  });
  watch.start();
  for (const [i, node] of elected.entries()) {
    world.after(i === 0 ? 0 : (seconds - 1) * 1_000, 'client', null, () => watch.onElection(node, 1 + 2 * i));
  }
  await world.run(seconds * 1_000);
  return found;
}

t.test('majority watch: one serving node suffices for all its majorities', async (t) => {
  t.same(await findings({ serving: [1, 2, 3] }, 30), []);
  t.same(await findings({ serving: [2], down: [3] }, 30), []);
  t.same(await findings({ serving: [3], apart: [[1, 2]] }, 30), []);
});

t.test('majority watch: detects a healthy, connected majority that does not serve', async (t) => {
  t.same(await findings({ serving: [], down: [3] }, 8), []);
  const one =
    'nodes 1 and 2 have been healthy and connected since 0.1 s, and none of them has served since 0.1 s';
  t.same(await findings({ serving: [], down: [3] }, 8.2), [one]);
  const apart = [
    [1, 2],
    [1, 3],
  ] as const;
  t.match(await findings({ serving: [1], apart }, 8.2), [/^nodes 2 and 3 have been healthy/]);
});

t.test('majority watch: nothing is required without a majority', async (t) => {
  t.same(await findings({ down: [1, 3] }, 60), []);
  t.same(
    await findings(
      {
        apart: [
          [1, 2],
          [1, 3],
          [2, 3],
        ],
      },
      60,
    ),
    [],
  );
});

t.test('majority watch: detects an election although a majority can reach the leader', async (t) => {
  const serving = [1, 2, 3];
  t.match(await findings({ serving, apart: [[2, 3]], elected: [3, 2] }, 9), [
    /^node 2 is elected, although node 3 led nodes 1 and 3, which have been healthy/,
  ]);
  t.same(await findings({ serving, apart: [[2, 3]], elected: [3, 2] }, 3), [], 'too soon to tell');
  t.same(await findings({ serving, elected: [3, 2], down: [3] }, 9), [], 'the old leader is down');
});

t.test('majority watch: a higher term explains an election only if it dates from the faults', async (t) => {
  const situation = { serving: [1, 2, 3], apart: [[2, 3]], elected: [3, 3] } as const;
  t.same(await findings({ ...situation, higherTermAtMs: 0 }, 9), []);
  t.equal((await findings({ ...situation, higherTermAtMs: 4_000 }, 9)).length, 1);
});
