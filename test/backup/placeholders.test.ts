import t from 'tap';
import { lostText, Placeholders } from '../../src/backup/placeholders.ts';
import { seededRandom } from '../../src/base/prng.ts';
import { presentForms } from '../../src/delivery/present-form.ts';
import type { Gap } from '../../src/store/salvage.ts';
import { textOf, textTo, World } from '../chat/support/world.ts';

/** Replaces the chosen records of each stream in the world. */
function lose(world: World, choose: (stream: string) => readonly [number, number] | null): Placeholders {
  world.store();
  const placeholders = new Placeholders(world.machine, 0);
  const gaps: Gap[] = [];
  for (const [stream, stored] of world.streams) {
    const [from, to] = choose(stream) ?? [0, 0];
    const records = stored.map((record, at) => ({ sequence: at + 1, record }));
    for (const one of records)
      if (one.sequence < from || one.sequence > to) placeholders.noteIntact(stream, one);
    if (from > 0) gaps.push({ stream, from, to, before: records[from - 2], after: records[to] });
  }
  for (const [{ stream, from }, records] of placeholders.fill(gaps))
    world.streams.get(stream)?.splice(from - 1, records.length, ...records);
  return placeholders;
}

t.test('placeholders: log indexes stay unique, ascending and within their conversation', async (t) => {
  const wrong = Array.from({ length: 100 }, (_, seed) => seed).filter((seed) => {
    const [world, random] = [new World(), seededRandom(seed)];
    const names = ['ann', 'bob', 'cat'];
    const [ann = 0] = names.map((name) => world.register(name));
    for (let n = 0; n < 60; n++) world.raw(textTo(names[random.below(4)] ?? '#lobby', 'hi'), ann);
    lose(world, (stream) => {
      const count = world.history(stream).length;
      const from = 1 + random.below(count);
      return [from, from + random.below(count - from + 1)];
    });
    const all = [...world.streams.keys()].flatMap((id) => {
      const end = (world.machine.conversation(id)?.lastIndex ?? 0) + 1;
      return world.history(id).filter(({ index }, at, messages) => index < (messages[at + 1]?.index ?? end));
    });
    return new Set(all.map(({ index }) => index)).size !== 60;
  });
  t.same(wrong, []);
});

t.test('placeholders: a lost edit does not bring back the text that it replaced', async (t) => {
  const world = new World();
  const [ann, bob] = [world.register('ann'), world.register('bob')];
  const conversation = `d:${ann}:${bob}`;
  world.raw(textTo('bob', 'my password'), ann);
  const message = { conversation, sequence: 1, index: world.index, from: ann };
  world.raw({ kind: 'edit-message', message, text: 'sorry' }, ann);
  world.raw({ kind: 'set-picture', picture: '/9j/AAAA' }, ann);
  const { losses } = lose(world, (stream) => (stream === conversation ? null : [1, 1]));
  t.same(losses, { messages: 0, amendments: 1, pictures: 1 });
  const readStream = async (stream: string) =>
    (world.streams.get(stream) ?? []).map((record) => ({ sequence: 1, record }));
  const ports = { view: world.machine, store: { readStream }, pause: async () => undefined };
  const shown = await presentForms(ports, world.history(conversation));
  t.same(
    shown.map((one) => textOf(one.message.body)),
    [lostText],
  );
});
