import t from 'tap';
import type { ClientEvent, EventListener } from '../../../src/client/types.ts';
import { defaultSettings, initialState } from '../../../src/web/model/app-state.ts';
import { FollowedThreads } from '../../../src/web/session/followed-threads.ts';
import { Store } from '../../../src/web/session/store.ts';
import { settle } from '../../harness/virtual-clock.ts';
import { message } from '../model/samples.ts';

const conversation = 'g:1';

/** `node.roots`: followed threads, the last answered last. */
async function openPage() {
  const node = { roots: [1, 2, 3], refusesSingle: false, refusesAll: false };
  const asked: (number | 'all')[] = [];
  const listeners: EventListener[] = [];
  const ask = async ({ sequence: only }: { sequence?: number }) => {
    asked.push(only ?? 'all');
    if (node.refusesAll || (node.refusesSingle && only !== undefined)) return { kind: 'rejection' };
    const threads = node.roots
      .map((sequence, lastMs) => ({
        root: message({ conversation, sequence, replies: { count: 1, last: 9, lastMs, users: [] } }),
      }))
      .filter(({ root }) => root.sequence === (only ?? root.sequence));
    return { kind: 'receipt', value: { threads: threads.reverse().slice(0, 100) } };
  };
  const store = new Store({ ...initialState(defaultSettings), me: 'ann' });
  const followed = new FollowedThreads({ ask, onEvent: listeners.push.bind(listeners) } as never, store);
  await followed.reloadAll();
  asked.length = 0;
  return {
    node,
    asked,
    reload: (sequence: number) => followed.reload({ conversation, sequence }),
    open(root: number) {
      store.set({ thread: { conversation, root, messages: [], state: 'loaded', marker: null } });
      return followed.includeOpen();
    },
    shown: () => store.state.followedThreads.map(({ root }) => root.sequence),
    async tell(event: object) {
      for (const listener of listeners) listener({ conversation, ...event } as ClientEvent);
      await settle();
    },
  };
}

t.test('threads: a single one is added, moved or removed without loading the others', async (t) => {
  const { node, asked, reload, shown, tell } = await openPage();
  node.roots = [0, 2, 3, 4, 1];
  await Promise.all([1, 4, 4, 5].map(reload));
  t.same(shown(), [1, 4, 3, 2]);
  node.roots[2] = 0;
  await tell({ ev: 'changed', what: 'thread', sequence: 3 });
  for (const sequence of [2, 6]) await tell({ ev: 'amended', sequence });
  t.same(shown(), [1, 4, 2]);
  t.same(asked, [1, 4, 5, 3, 2]);
});

t.test('threads: a full list that loses one gets the next, but needs no reload otherwise', async (t) => {
  const { node, asked, reload, shown, tell } = await openPage();
  node.roots = Array.from({ length: 110 }, (_, at) => at + 1);
  await tell({ ev: 'skipped' });
  node.roots.push(111);
  for (const sequence of [111, 12, 3]) await reload(sequence);
  t.same(asked, ['all', 111, 12, 3]);
  node.roots = node.roots.filter((root) => root !== 50);
  await reload(50);
  t.same(shown(), node.roots.slice(-100).reverse());
});

t.test('threads: the open one is listed while it is followed, however old it is', async (t) => {
  const { node, asked, open, reload, shown, tell } = await openPage();
  await open(7);
  t.same(asked, [], 'a short list is complete');
  node.roots = Array.from({ length: 110 }, (_, at) => at + 1);
  const older = () => shown().slice(100);
  await tell({ ev: 'skipped' });
  t.same(older(), [7], 'after a reload of all');
  await open(3);
  t.same(older(), [3]);
  for (const [sequence, expected] of [
    [0, []],
    [3, [3]],
  ] as const) {
    node.roots[2] = sequence;
    await reload(3);
    t.same(older(), expected);
  }
  await open(11);
  node.roots.push(111);
  await reload(111);
  t.same(shown(), node.roots.slice(-101).reverse(), 'when it leaves the latest');
});

t.test('threads: all are loaded when the user joins or leaves a group, not when others do', async (t) => {
  const { asked, tell } = await openPage();
  await tell({ ev: 'group', kind: 'left', user: 'bob' });
  t.same(asked, []);
  await tell({ ev: 'group', kind: 'left', user: 'ann' });
  await tell({ ev: 'group', kind: 'joined', user: 'ann', conversation: 'g:2' });
  await tell({ ev: 'group', kind: 'deleted' });
  t.same(asked, ['all', 'all', 'all']);
});

t.test('threads: all are loaded from an older node, and after a failed request', async (t) => {
  const { node, reload, shown } = await openPage();
  Object.assign(node, { roots: [1, 4], refusesSingle: true });
  await reload(4);
  t.same(shown(), [4, 1]);
  Object.assign(node, { roots: [1, 4, 5, 6], refusesSingle: false, refusesAll: true });
  await reload(5);
  node.refusesAll = false;
  await reload(6);
  t.same(shown(), [6, 5, 4, 1]);
});
