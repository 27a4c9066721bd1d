/** How a node compares the messages of a repeated import with its own. */
import t from 'tap';
import { Inventory } from '../../../src/gateway/transfer/inventory.ts';
import { textTo, World } from '../../chat/support/world.ts';
import { storeOf } from '../../harness/transfer.ts';
import { act, groupOf } from './support/state.ts';

t.test('inventory: finds the claims of another time, with one read for each run of sequences', async (t) => {
  const world = new World();
  world.register('ann');
  const [a, b] = ['a', 'b'].map((name) => {
    const sends = Array.from({ length: 9 }, () => textTo(`#${name}`, 'text'));
    act(world, 'ann', { kind: 'create-group', name, passwordHash: null }, ...sends);
    const conversation = groupOf(world, name).id;
    const history = world.history(conversation);
    return (sequence: number, laterMs = 0) => ({
      conversation,
      sequence,
      sentMs: (history[sequence - 1]?.sentMs ?? 0) + laterMs,
    });
  });
  if (a === undefined || b === undefined) throw new Error('two groups');
  const reads: string[] = [];
  const firstKept = 2;
  const inventory = new Inventory(
    world.machine,
    {
      readStream(stream, range) {
        reads.push(`${range.from}-${range.to}`);
        return storeOf(world).readStream(stream, { ...range, from: Math.max(firstKept, range.from) });
      },
    },
    { names: 'ascii', keepDays: null },
  );
  const claims = [a(0, 1), a(1, 1), a(2), a(3, 1), a(3), a(4, 1), b(5), b(6, 1), b(9), b(10, 1), b(2, 1)];
  t.strictSame([...(await inventory.conflicts(claims))], [a(3, 1), a(4, 1), b(6, 1), b(2, 1)]);
  t.strictSame(reads, ['1-4', '5-6', '9-9', '2-2']);
});
