import t from 'tap';
import { TestCluster } from '../support/test-cluster.ts';

t.test('a leader blocks only for single entries that follow each other closely', async (t) => {
  const cluster = await TestCluster.led(1);
  t.teardown(() => cluster.stopAll());
  const { id, log } = cluster.led;
  const append = log.append.bind(log);
  let blocked = '';
  log.append = (write) => {
    if (write.entries.length > 0) blocked += write.mayBlock === true ? 'x' : '.';
    return append(write);
  };
  const writes = async (rounds: number, together: number, pauseMs: number): Promise<string> => {
    blocked = '';
    for (let round = 0; round < rounds; round++) {
      for (let at = 0; at < together; at++) void cluster.led.engine.propose(Buffer.from(`${id} ${at}`));
      await cluster.clock.advance(pauseMs);
    }
    return blocked;
  };
  await cluster.clock.advance(100);
  t.equal(await writes(12, 1, 20), '............', 'people');
  t.equal(await writes(12, 1, 4), '........xxxx', 'a program that waits for each receipt');
  t.equal(await writes(12, 2, 4), '............', 'two at a time');
  t.equal(await writes(9, 1, 4), '.......xx');
  await cluster.clock.advance(20);
  t.equal(await writes(1, 1, 4), '.', 'after a pause');
});
