import t from 'tap';
import { Membership } from '../../src/chat/conversations/membership.ts';

t.test(
  'membership: unsorted acknowledgements of an import give the state that released nodes compute',
  async (t) => {
    const cursors = { delivered: 0, read: 0, outOfOrderAcks: [2, 7, 3] };
    const membership = new Membership({ account: 1, joinedIndex: 0, joinedBehind: 0, ...cursors });
    membership.deliver(1, 9);
    t.strictSame([membership.delivered, membership.outOfOrderAcks], [2, [7, 3]]);
  },
);
