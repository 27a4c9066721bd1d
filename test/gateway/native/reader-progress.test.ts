import t from 'tap';
import { seededRandom } from '../../../src/base/prng.ts';
import { Acknowledgements } from '../../../src/gateway/native/reader-progress.ts';

t.test('acknowledgements: each gives the newest messages up to its index, once', async (t) => {
  const random = seededRandom(1);
  const acknowledgements = new Acknowledgements();
  let open: { index: number; conversation: string; sequence: number }[] = [];
  let [conversation, sequence] = ['g:0', 0];
  const [got, wanted]: [unknown[], unknown[]] = [[], []];
  for (let index = 0; index < 5_000;) {
    for (let burst = random.below(30); burst > 0; burst--) {
      if (random.below(4) === 0) conversation = `g:${random.below(4)}`;
      index += random.below(8) === 0 ? 2 : 1;
      sequence += random.below(8) === 0 ? 2 : 1;
      open.push({ index, conversation, sequence });
      acknowledgements.note(index, conversation, sequence);
    }
    const upTo = index + 10 - random.below(30);
    got.push(acknowledgements.acknowledge(upTo));
    wanted.push(
      new Map(open.filter((one) => one.index <= upTo).map((one) => [one.conversation, one.sequence])),
    );
    open = open.filter((one) => one.index > upTo);
  }
  t.strictSame(got, wanted);
});

t.test('acknowledgements: with too many open, a cursor moves later and never too early', async (t) => {
  const acknowledgements = new Acknowledgements();
  acknowledgements.note(1, 'quiet', 1);
  for (let index = 2; index <= 10_000; index += 2) acknowledgements.note(index, 'busy', index);
  t.strictSame([...acknowledgements.acknowledge(100)], [['quiet', 1]]);
  t.strictSame([...acknowledgements.acknowledge(10_000)], [['busy', 10_000]]);
});

t.test('acknowledgements: a burst counts as one towards that limit', async (t) => {
  const acknowledgements = new Acknowledgements();
  for (let sequence = 1; sequence <= 10_000; sequence++)
    acknowledgements.note(sequence + 5, 'busy', sequence);
  t.strictSame([...acknowledgements.acknowledge(105)], [['busy', 100]]);
});
