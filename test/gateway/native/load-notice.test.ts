import t from 'tap';
import { LoadNotice } from '../../../src/gateway/native/load-notice.ts';

t.test('load notice: tells of a crowd when it forms, doubles, halves and ends', async (t) => {
  const notice = new LoadNotice();
  const told = [1, 511, 512, 511, 1_023, 4_000, 2_000, 1_999, 400, 1].flatMap(
    (count) => notice.next(count) ?? [],
  );
  t.strictSame(
    told,
    [512, 4_000, 1_999, 0].map((connections) => ({ ev: 'load', connections })),
  );
});
