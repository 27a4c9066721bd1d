import { deepStrictEqual } from 'node:assert';
import * as fc from 'fast-check';
import t from 'tap';
import type { Message } from '../../src/chat/vocabulary/types.ts';
import { type CatchUpPorts, readMissed } from '../../src/delivery/catch-up.ts';
import { maxRecentBytes, overheadBytes, RecentMessages } from '../../src/delivery/recent-messages.ts';
import { textTo } from '../chat/support/world.ts';
import { World } from './support/outbox-world.ts';

const toGroup = 3;

function openWorld() {
  const world = new World();
  const recent = new RecentMessages();
  const state = { isRecording: true, sent: [] as Message[] };
  world.engine.onApplied(({ events }) => {
    if (state.isRecording) recent.add(events);
    for (const event of events) if (event.kind === 'message') state.sent.push(event.message);
  });
  const read = async (index: number, extra: Partial<CatchUpPorts>) => {
    const ports = {
      view: world.engine.machine,
      store: world.store,
      clock: world.ports.clock,
      pause: async () => undefined,
      ...extra,
    };
    const pushes = [];
    const before = world.reads;
    for await (const push of readMissed(ports, world.accounts[1] ?? 0, { kind: 'after', index }, index))
      pushes.push(push);
    return { pushes, reads: world.reads - before };
  };
  return {
    world,
    state,
    recent,
    withRecent: (index: number) => read(index, { recent }),
    fromStore: (index: number) => read(index, {}),
  };
}

t.test('recent messages: a reader gets the same as from the store, whatever has happened', async (t) => {
  const rare = ['direct', 'edit', 'react', 'delete', 'rejoin', 'recreate', 'gap'] as const;
  const kind = fc.oneof(fc.constant('send' as const), fc.constantFrom(...rare));
  let savedReads = 0;
  await fc.assert(
    fc.property(fc.array(fc.tuple(kind, fc.nat()), { minLength: 15, maxLength: 30 }), async (steps) => {
      const { world, state, withRecent, fromStore } = openWorld();
      const [ann = 0, bob = 0] = world.accounts;
      const join = {
        kind: 'join-group',
        name: 'team',
        seen: null,
        create: true,
        passwordHash: null,
      } as const;
      for (const [step, which] of steps) {
        const message = state.sent[which % state.sent.length];
        state.isRecording = step !== 'gap';
        if (step === 'rejoin') {
          world.append(bob, { kind: 'leave-group', name: 'team' });
          world.append(bob, join);
        } else if (step === 'recreate') {
          world.append(ann, { kind: 'delete-group', name: 'team' });
          for (const account of [ann, bob]) world.append(account, join);
        } else if (step === 'edit' && message)
          world.append(ann, { kind: 'edit-message', message, text: 'new' });
        else if (step === 'delete' && message) world.append(ann, { kind: 'delete-message', message });
        else if (step === 'react' && message)
          world.append(ann, { kind: 'react', message, reaction: 'a', present: true });
        else world.send(0, step === 'direct' ? 1 : toGroup, `${which}`);
        world.apply();
      }
      for (let index = 0; index <= world.engine.index; index++) {
        const [got, expected] = [await withRecent(index), await fromStore(index)];
        deepStrictEqual(got.pushes, expected.pushes);
        savedReads += expected.reads - got.reads;
      }
    }),
    { seed: 1 },
  );
  t.ok(savedReads > 500);
});

t.test('recent messages: replace the store for up to a page, until newer ones displace them', async (t) => {
  const { world, withRecent } = openWorld();
  const send = (count: number) => {
    for (let at = 0; at < count; at++) world.send(0, toGroup, 'x');
    world.apply();
    return world.engine.index;
  };
  const seen = send(1);
  send(64);
  t.match(await withRecent(seen), { pushes: { length: 64 }, reads: 0 });
  const latest = send(1);
  t.not((await withRecent(seen)).reads, 0);

  const [ann = 0] = world.accounts;
  const text = 'x'.repeat(2_000);
  world.append(ann, { kind: 'join-group', name: 'other', seen: null, create: true, passwordHash: null });
  const fill = (bytes: number) => {
    for (let left = bytes; left > 0; left -= overheadBytes + text.length)
      world.append(ann, textTo('#other', text));
    world.apply();
  };
  fill(0.9 * maxRecentBytes);
  t.match(await withRecent(latest - 1), { pushes: { length: 1 }, reads: 0 });
  fill(0.1 * maxRecentBytes);
  const { pushes, reads } = await withRecent(latest - 1);
  t.strictSame([pushes.length, reads > 0], [1, true]);
});

t.test('recent messages: one that arrives during a read does not hide a gap', async (t) => {
  const { world, state, recent } = openWorld();
  for (const isRecording of [true, false, true, true]) {
    state.isRecording = isRecording;
    world.send(0, toGroup, 'x');
    world.apply();
  }
  const after = (seen: number, last: number) => {
    const { conversation = '', index = 0 } = state.sent[seen - 1] ?? {};
    return recent.after(conversation, index, last, 64)?.map(({ sequence }) => sequence);
  };
  t.strictSame([after(1, 3), after(3, 4)], [undefined, [4]]);
});
