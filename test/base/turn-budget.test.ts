import t from 'tap';
import { TurnBudget } from '../../src/base/turn-budget.ts';
import { TurnClock } from '../harness/turn-clock.ts';

t.test('turn budget: jobs beyond it wait, owners take turns, and no timer stays', async (t) => {
  const clock = new TurnClock(4);
  const budget = new TurnBudget(clock, 10);
  const [a, b] = [{}, {}];
  const done: string[] = [];
  for (const name of ['a1', 'a2', 'a3', 'a4', 'a5', 'a6', 'b1'])
    void budget.run(name < 'b' ? a : b, () => done.push(name));
  for (const expected of ['a1 a2 a3', 'a4 b1 a5', 'a6']) {
    t.equal(done.splice(0).join(' '), expected);
    await clock.turn();
  }
  t.equal(clock.timers, 0);
});

t.test('turn budget: a job that throws rejects, and the next one runs', async (t) => {
  const clock = new TurnClock(10);
  const budget = new TurnBudget(clock, 10);
  const results = Promise.allSettled(['1', '{', '3'].map((text) => budget.run(t, () => JSON.parse(text))));
  while (clock.timers > 0) await clock.turn();
  t.match(await results, [{ value: 1 }, { reason: SyntaxError }, { value: 3 }]);
});
