import t from 'tap';
import { TurnBudget } from '../../../src/base/turn-budget.ts';
import { Output } from '../../../src/gateway/irc/output.ts';
import type { LineTransport } from '../../../src/gateway/lines/line-connection.ts';
import { TurnClock } from '../../harness/turn-clock.ts';

/** Each slice of a reply takes a whole turn. */
function connections(count: number) {
  const clock = new TurnClock(1);
  const budget = new TurnBudget(clock, 1);
  const written = Array.from({ length: count }, (): string[] => []);
  const outputs = written.map((texts) => {
    const transport = { write: (text: string) => void texts.push(text), drained: async () => true };
    return new Output(transport as LineTransport, 'irc', clock, budget);
  });
  return { clock, written, outputs };
}

t.test('irc: long replies to many share the time of a turn, and arrive whole', async (t) => {
  const { clock, written, outputs } = connections(20);
  const commands = Array.from({ length: 512 }, (_, at) => `${at}`);
  const replies = outputs.map((output) => output.replyAll(commands.map((command) => ({ command }))));
  await clock.turn();
  t.equal(written.flat().length, 2);
  while (clock.timers > 0) await clock.turn();
  await Promise.all(replies);
  t.ok(written.every((texts) => texts.join('') === `${commands.join('\r\n')}\r\n`));
});

t.test('irc: a hint for many has the tags that each has asked for', async (t) => {
  const { written, outputs } = connections(4);
  outputs[1]?.capabilities.add('account-tag');
  outputs[2]?.capabilities.add('server-time');
  Output.hintAll(outputs, { source: 'ann', tags: { account: 'ann' }, command: 'AWAY' });
  t.strictSame(
    written.flat(),
    ['', '@account=ann ', '@time=1970-01-01T00:00:00.000Z ', ''].map((tags) => `${tags}:ann AWAY\r\n`),
  );
});

t.test('irc: a long search without hits also takes turns', async (t) => {
  const { clock, written, outputs } = connections(1);
  let examined = 0;
  function* search() {
    for (; examined < 10_000; examined++) yield null;
    yield { command: 'END' };
  }
  const reply = outputs[0]?.replyAll(search());
  await clock.turn();
  t.ok(examined < 1_000);
  while (examined < 10_000) await clock.turn();
  await reply;
  t.equal(written.flat().join(''), 'END\r\n');
});
