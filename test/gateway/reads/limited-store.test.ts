import t from 'tap';
import { bytesPerTurn } from '../../../src/delivery/record-pacer.ts';
import { limitReads, storeReadsAtOnce } from '../../../src/gateway/reads/limited-store.ts';
import { TurnClock } from '../../harness/turn-clock.ts';
import { settle } from '../../harness/virtual-clock.ts';

t.test(
  'limited store: large results take turns and keep their place, and small ones pass them',
  async (t) => {
    const clock = new TurnClock(0);
    let begun = 0;
    const readStream = async (stream: string) => {
      begun++;
      return [{ sequence: 1, record: new Uint8Array(stream === 'large' ? bytesPerTurn / 2 : 200) }];
    };
    const store = limitReads({ readStream }, clock);
    const done: string[] = [];
    for (const stream of ['large', 'large', 'large', 'small', ...Array(2 * storeReadsAtOnce).fill('large')])
      void store.readStream(stream, { from: 1, to: 1, limit: 1 }).then(() => done.push(stream));
    await settle();
    t.strictSame([begun, done.toSorted()], [storeReadsAtOnce + 3, ['large', 'large', 'small']]);
    await clock.turn();
    t.strictSame([begun, done.length], [storeReadsAtOnce + 5, 5]);
    while (clock.timers > 0) await clock.turn();
    t.equal(done.length, 2 * storeReadsAtOnce + 4);
  },
);
