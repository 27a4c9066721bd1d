import t from 'tap';
import { newConversation } from '../../../src/web/model/conversations.ts';
import { RowHeights } from '../../../src/web/model/row-heights.ts';
import { buildRows } from '../../../src/web/model/timeline.ts';
import { VirtualList } from '../../../src/web/model/virtual-list.ts';
import { message, outboxEntry } from './samples.ts';

function keys(from: number, to: number): string[] {
  return Array.from({ length: to - from + 1 }, (_, at) => `m${from + at}`);
}

t.test(
  'heights: offsets and rows are found correctly when measured heights differ from the estimate',
  async (t) => {
    const heights = new RowHeights(() => 50);
    heights.setKeys(keys(1, 1_000));
    t.equal(heights.total, 50_000);
    t.equal(heights.offsetOf(10), 500);
    t.equal(heights.rowAt(499), 9);
    t.equal(heights.rowAt(500), 10);
    t.equal(heights.rowAt(-5), 0);
    t.equal(heights.rowAt(1e9), 999);
    t.ok(heights.measure(3, 250));
    t.notOk(heights.measure(3, 250));
    t.equal(heights.total, 50_200);
    t.equal(heights.rowAt(200), 3);
    t.equal(heights.rowAt(400), 4);
    const plain = Array.from({ length: 1_000 }, (_, row) => (row === 3 ? 250 : 50));
    let sum = 0;
    const wrong = plain.filter((height, row) => {
      const isRight = heights.offsetOf(row) === sum && heights.rowAt(sum) === row;
      sum += height;
      return !isRight;
    });
    t.same(wrong, [], 'offsets equal the sums of the heights');
  },
);

t.test('heights: keeps measured heights when rows are inserted before them', async (t) => {
  const heights = new RowHeights(() => 50);
  heights.setKeys(keys(11, 20));
  heights.measure(0, 80);
  heights.setKeys(keys(1, 20));
  t.equal(heights.offsetOf(11), 580);
  heights.setKeys([]);
  t.equal(heights.total, 0);
});

t.test('virtual list: stays at the end when messages are added', async (t) => {
  const frame = new VirtualList(() => 50);
  frame.heights.setKeys(keys(1, 100));
  t.equal(frame.scrollTop(500), 4_500);
  frame.heights.setKeys(keys(1, 101));
  t.equal(frame.scrollTop(500), 4_550);
  t.ok(frame.isAtEnd(500));
  const { start, end } = frame.range(500);
  t.ok(start > 0 && end === 101, 'only rows near the viewport are rendered');
});

t.test('virtual list: keeps the visible row in place when rows above it are added or grow', async (t) => {
  const frame = new VirtualList(() => 50);
  frame.heights.setKeys(keys(51, 150));
  frame.scrolled({ scrollTop: 1_020, height: 500 }, () => true, false);
  t.notOk(frame.isAtEnd(500));
  t.equal(frame.scrollTop(500), 1_020);
  frame.heights.setKeys(keys(1, 150));
  t.equal(frame.scrollTop(500), 1_020 + 50 * 50);
  frame.heights.measure(2, 90);
  t.equal(frame.scrollTop(500), 1_020 + 50 * 50 + 40);
  frame.scrolled({ scrollTop: 7_030, height: 500 }, () => true, false);
  t.ok(frame.isAtEnd(500), 'after scrolling to the end, it stays there');
});

t.test('virtual list: does not stay at the end while newer messages are not loaded', async (t) => {
  const frame = new VirtualList(() => 50);
  frame.heights.setKeys(keys(1, 100));
  frame.scrolled({ scrollTop: 4_500, height: 500 }, () => true, true);
  frame.heights.setKeys(keys(1, 200));
  t.equal(frame.scrollTop(500), 4_500);
});

t.test(
  'timeline: has rows for days, the unread marker, continued messages and unconfirmed entries',
  async (t) => {
    const day = 86_400_000;
    const start = 20_000 * day;
    const messages = [
      message({ sequence: 1, sentMs: start }),
      message({ sequence: 2, sentMs: start + 1_000 }),
      message({ sequence: 3, sentMs: start + day, from: 'ann', to: 'bob' }),
      message({ sequence: 4, sentMs: start + day + 1_000 }),
    ];
    const conversation = {
      ...newConversation('bob', 'd:1:2'),
      unread: 1,
      marker: 4,
      window: { messages, hasOlder: false, hasNewer: false },
    };
    const outbox = [
      outboxEntry(),
      outboxEntry({ key: 'k2', to: 'cy' }),
      outboxEntry({ key: 'k3', claimed: 3 }),
    ];
    const rows = buildRows(conversation, outbox, 'ann', (atMs) => Math.floor(atMs / day));
    t.same(
      rows.map((row) => (row.kind === 'message' ? `${row.key}${row.isContinued ? '+' : ''}` : row.key)),
      ['start', 'd1', 'm1', 'm2+', 'd3', 'm3', 'unread', 'm4', 'ok1'],
    );
  },
);

t.test('list: a kept row is rendered once and in order, wherever it is', async (t) => {
  const list = new VirtualList(() => 50);
  list.heights.setKeys(keys(0, 9));
  const positions = (kept: string | null) => list.positions({ start: 4, end: 6 }, kept);
  t.same(positions('m3'), [3, 4, 5]);
  t.same(positions('m6'), [4, 5, 6]);
  for (const kept of ['m4', 'm5', 'm99', null]) t.same(positions(kept), [4, 5]);
});
