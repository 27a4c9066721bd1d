import t from 'tap';
import { limits } from '../../../src/base/limits.ts';
import { seededRandom } from '../../../src/base/prng.ts';
import { TurnBudget } from '../../../src/base/turn-budget.ts';
import { MentionIndex } from '../../../src/gateway/requests/mention-index.ts';
import type { MessageEntry } from '../../../src/protocol/requests.ts';
import { VirtualClock } from '../../harness/virtual-clock.ts';
import { message } from '../../web/model/samples.ts';

const ann = 1;

class Group {
  readonly messages: MessageEntry[] = [];
  readMessages = 0;
  failures = 0;
  readonly #index = new MentionIndex(
    { accountByName: (name) => (name === 'ann' ? Object({ id: ann }) : undefined) },
    {
      page: async (_id, from, to) => {
        if (this.failures-- > 0) throw new Error('busy');
        this.readMessages += to + 1 - from;
        return this.messages.slice(from - 1, to);
      },
    },
    new TurnBudget(new VirtualClock(), 10),
  );

  write(fields: Partial<MessageEntry>, count = 1): void {
    for (let at = 0; at < count; at++)
      this.messages.push(message({ ...fields, sequence: this.messages.length + 1 }));
  }

  find(read: number, account = ann): Promise<number | null> {
    const view = {
      id: 'g:1',
      kind: 'group',
      firstSequence: 1,
      lastSequence: this.messages.length,
      read: () => read,
    };
    return this.#index.newestUnread(account, Object(view));
  }
}

t.test('mention index: readers at random marks get their newest mention, and share one search', async (t) => {
  const texts = ['hi @ann', 'ann: hi', '＠ann', '@all', '`@ann`', 'see@ann.org'];
  for (let seed = 1; seed <= 20; seed++) {
    const [group, random] = [new Group(), seededRandom(seed)];
    const found: (number | null)[] = [];
    const expected: (number | null)[] = [];
    for (let round = 0; round < 20; round++) {
      group.write({
        text: texts[random.below(texts.length)] ?? '',
        ...(random.below(4) === 0 && { thread: 1 }),
      });
      group.write({ text: 'x' }, random.below(100));
      const searches = Array.from({ length: random.below(4) }, () => {
        const [read, account] = [random.below(group.messages.length + 1), ann + random.below(2)];
        const wanted = account === ann ? texts.slice(0, 4) : ['@all'];
        const unread = group.messages.slice(read).filter(({ thread }) => thread === undefined);
        expected.push(unread.findLast(({ text }) => wanted.includes(text))?.sequence ?? null);
        return group.find(read, account);
      });
      found.push(...(await Promise.all(searches)));
    }
    t.strictSame(found, expected, `seed ${seed}`);
    t.ok(group.readMessages <= group.messages.length);
  }
});

t.test(
  'mention index: it reads only unread messages, up to its limit, and recovers from a failure',
  async (t) => {
    const group = new Group();
    group.write({ text: '@ann' });
    group.write({ text: 'x' }, limits.historyMessages - 1);
    t.strictSame([await group.find(limits.historyMessages - 5), group.readMessages], [null, 5]);
    group.failures = 1;
    await t.rejects(group.find(0), /busy/);
    t.equal(await group.find(0), 1);
    group.write({ text: 'x' }, 3 * limits.historyMessages);
    t.strictSame([await group.find(0), group.readMessages], [null, 2 * limits.historyMessages]);
  },
);
