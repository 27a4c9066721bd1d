import t from 'tap';
import { seededRandom } from '../../../src/base/prng.ts';
import { Acknowledgements } from '../../../src/gateway/native/reader-progress.ts';

t.test('acknowledgements: each gives the newest messages up to its index, once', async (t) => {
  const random = seededRandom(1);
  const acknowledgements = new Acknowledgements();
  let open: { index: number; conversation: string }[] = [];
  const [got, wanted]: [unknown[], unknown[]] = [[], []];
  for (let index = 0; index < 5_000; ) {
    for (let burst = random.below(30); burst > 0; burst--) {
      const conversation = `g:${random.below(4)}`;
      open.push({ index: ++index, conversation });
      acknowledgements.note(index, conversation, 2 * index);
    }
    const upTo = index + 10 - random.below(30);
    got.push(acknowledgements.acknowledge(upTo));
    wanted.push(
      new Map(open.filter((one) => one.index <= upTo).map((one) => [one.conversation, 2 * one.index])),
    );
    open = open.filter((one) => one.index > upTo);
  }
  t.strictSame(got, wanted);
});

t.test('acknowledgements: with too many open, a cursor moves later and never too early', async (t) => {
  const acknowledgements = new Acknowledgements();
  acknowledgements.note(1, 'quiet', 1);
  for (let index = 2; index <= 10_000; index++) acknowledgements.note(index, 'busy', index);
  t.strictSame([...acknowledgements.acknowledge(100)], [['quiet', 1]]);
  t.strictSame([...acknowledgements.acknowledge(10_000)], [['busy', 10_000]]);
});
