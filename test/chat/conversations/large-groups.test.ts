/** The work of one entry must not grow with the history of its group. */
import t from 'tap';
import { PackedMap } from '../../../src/base/packed-map.ts';
import { said, textTo, World } from '../support/world.ts';

/** Groups `old` and `kept`, in which each odd message has a reaction and a reply. The second half is not stored yet. */
function withThreads(count: number) {
  const world = new World();
  const ann = world.register('ann');
  const [old = '', kept = ''] = ['old', 'kept'].map((name) => {
    world.raw({ kind: 'join-group', name, seen: null, create: true, passwordHash: null }, ann);
    return world.machine.groupByName(name)?.id;
  });
  for (let sequence = 1; sequence < 2 * count; sequence += 2) {
    if (sequence === count + 1) world.store();
    for (const [name, conversation] of Object.entries({ old, kept })) {
      const send = textTo(`#${name}`, 'text');
      world.raw(send, ann);
      const message = { conversation, sequence, from: ann, index: world.index, isFile: false };
      world.raw({ kind: 'react', message, reaction: 'yes', present: true }, ann);
      world.raw({ ...send, replyTo: sequence, thread: { rootAuthor: ann, mentioned: [] } }, ann);
    }
  }
  return { world, ann, old, kept };
}

/** The number of entries of packed maps that the work iterates over. */
function visitedBy(work: () => void): number {
  const { entries } = PackedMap.prototype;
  let visited = 0;
  PackedMap.prototype.entries = function* (...range) {
    for (const entry of entries.apply(this, range)) {
      visited++;
      yield entry;
    }
  };
  try {
    work();
  } finally {
    PackedMap.prototype.entries = entries;
  }
  return visited;
}

for (const count of [10, 3_000]) {
  t.test(`deleting a group: removes its ${count} threads and reactions, and visits few`, async (t) => {
    const { world, ann, old, kept } = withThreads(count);
    const visited = visitedBy(() =>
      t.equal(said(world.raw({ kind: 'delete-group', name: 'old' }, ann)), 'group-deleted'),
    );
    t.ok(visited < 1_000, `${visited} visited`);
    t.equal([...world.machine.threads.followedBy(ann)].length, count);
    t.strictSame(
      [old, kept].map((id) => world.machine.threads.repliesAfter(id, 0)),
      [0, count],
    );
    const digest = world.machine.digest();
    await world.reload();
    t.equal(world.machine.digest(), digest, 'the stored rows are those in memory');
    const rowsOf = (id: string) => [...world.rows.keys()].filter((key) => key.split('/')[1] === id).length;
    t.equal(rowsOf(old), 0);
    t.ok(rowsOf(kept) > 2 * count);
  });
}

t.test('retention: an entry does not visit the threads of later messages', async (t) => {
  const { world, ann, old } = withThreads(3_000);
  const retain = () => world.raw({ kind: 'retain', conversation: old, defaultMs: 1_000 });
  retain();
  world.clusterMs = 1_000;
  t.ok(visitedBy(retain) < 1_000);
  t.equal(world.machine.conversation(old)?.firstSequence, 257);
  t.equal([...world.machine.threads.followedBy(ann)].length, 6_000 - 128);
});
