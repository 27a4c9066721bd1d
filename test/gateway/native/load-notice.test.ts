import t from 'tap';
import { LoadNotice } from '../../../src/gateway/native/load-notice.ts';

t.test('load notice: tells of a crowd when it forms, doubles, halves and ends', async (t) => {
  const notice = new LoadNotice();
  const told = [1, 31, 32, 31, 63, 4_000, 2_000, 1_999, 31, 1].flatMap((count) => notice.next(count) ?? []);
  t.strictSame(
    told,
    [32, 4_000, 1_999, 0].map((connections) => ({ ev: 'load', connections })),
  );
});
