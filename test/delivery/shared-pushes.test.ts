import t from 'tap';
import { readMissed } from '../../src/delivery/catch-up.ts';
import { maxSharedBytes } from '../../src/delivery/shared-pushes.ts';
import { keptMs } from '../../src/delivery/shared-reads.ts';
import { World } from './support/outbox-world.ts';

/** Everybody has missed one message of the group; a first reader has got it as `first`. */
async function scene() {
  const world = new World();
  const { index } = world.engine;
  world.send(0, 3, 'news');
  world.apply();
  const read = async (reader: number) => {
    const ports = { ...world.ports, pause: () => Promise.reject(new Error('paused')) };
    const { value } = await readMissed(ports, world.accounts[reader] ?? 0, { kind: 'after', index }).next();
    if (value?.kind !== 'message') throw new Error('no message');
    return value;
  };
  return { world, read, first: await read(1) };
}

t.test('shared pushes: readers of a missed message share its encoding', async (t) => {
  const { read, first } = await scene();
  t.equal((await read(2)).forms, first.forms);
});

t.test('shared pushes: a later reader gets what has changed meanwhile', async (t) => {
  const { message } = (await scene()).first;
  for (const [command, expected] of [
    [{ kind: 'edit-message', message, text: 'corrected' }, { message: { body: { text: 'corrected' } } }],
    [{ kind: 'react', message, reaction: 'a', present: true }, { state: { reactions: [{ reaction: 'a' }] } }],
    [{ kind: 'delete-message', message }, { state: { deleted: true } }],
    [{ kind: 'pin', message, pinned: true }, { state: { pinned: true } }],
    [{ kind: 'rename-group', name: 'team', newName: 'crew' }, { toName: '#crew' }],
  ] as const) {
    const { world, read, first } = await scene();
    world.append(message.from, command);
    world.apply();
    const push = await read(2);
    t.has(push, expected, command.kind);
    t.not(push.forms, first.forms);
  }
});

t.test('shared pushes: they are kept for a limited time, and up to a limited size', async (t) => {
  const { world, first } = await scene();
  const { sharedPushes } = world.ports;
  await world.clock.advance(keptMs);
  const second = sharedPushes.share({ ...first });
  t.not(second, first);
  t.equal(sharedPushes.share({ ...first }), second);
  for (const text of ['x'.repeat(maxSharedBytes), 'y'])
    sharedPushes.share({ ...first, message: { ...first.message, body: { kind: 'text', text } } });
  t.not(sharedPushes.share({ ...first }), second);
});
