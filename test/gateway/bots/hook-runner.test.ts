/** Outgoing webhooks in virtual time: order, retries, suspension, and a change of leader. */

import t from 'tap';
import { limits } from '../../../src/base/limits.ts';
import { silentLogger } from '../../../src/base/logger.ts';
import { seededRandom } from '../../../src/base/prng.ts';
import type { Command } from '../../../src/chat/commands/registry.ts';
import { HookRunner } from '../../../src/gateway/bots/hook-runner.ts';
import type { OutboundAnswer, OutboundCall } from '../../../src/gateway/http/outbound-caller.ts';
import { HookSecrets } from '../../../src/gateway/secrets/hook-secrets.ts';
import { textTo, World } from '../../chat/support/world.ts';
import { VirtualClock } from '../../harness/virtual-clock.ts';

interface Attempt {
  readonly hook: number;
  readonly sequence: number;
  readonly id: string;
  readonly atMs: number;
  readonly reusesConnection: boolean;
}

const ends = new WeakMap<AbortSignal, Promise<OutboundAnswer>>();

function failOnAbort(signal: AbortSignal): Promise<OutboundAnswer> {
  const known = ends.get(signal);
  if (known !== undefined) return known;
  const end = new Promise<OutboundAnswer>((resolve) => {
    signal.addEventListener('abort', () => resolve({ kind: 'failed', fault: 'given up' }));
  });
  ends.set(signal, end);
  return end;
}

/** Two accounts with webhooks between them, one node that delivers, and a fake receiver. */
function startRunner(hooks = 1, format = 3) {
  const clock = new VirtualClock();
  const world = new World();
  const ann = world.register('ann');
  world.register('bob');
  for (let count = 1; count <= hooks; count++) {
    world.raw({ kind: 'create-hook', to: 'bob', name: `hook ${count}`, url: 'https://ci.example/' }, ann);
  }
  const attempts: Attempt[] = [];
  let inFlight = 0;
  const seen = { maxInFlight: 0, reads: 0 };
  const answers: { of: (attempt: Attempt) => OutboundAnswer | Promise<OutboundAnswer> } = {
    of: () => ({ kind: 'answered', status: 200 }),
  };
  const log = {
    barrier: async (): Promise<void> => undefined,
    propose: async (command: Command): Promise<{ readonly kind: string }> => {
      world.raw(command);
      return { kind: 'applied' };
    },
  };
  const read = async (stream: string, { from, to }: { from: number; to: number }) => {
    seen.reads += 1;
    world.store();
    const records = world.streams.get(stream)?.slice(from - 1, to) ?? [];
    return records.map((record, at) => ({ sequence: from + at, record }));
  };
  const runner = new HookRunner({
    cluster: 'c',
    origin: 'https://chat.example',
    view: world.machine,
    store: { readStream: read },
    clock,
    random: seededRandom(1),
    logger: silentLogger,
    counters: { hookDeliveries: 0, hookFailures: 0 },
    secrets: new HookSecrets(new Uint8Array(32)),
    caller: {
      call: async ({ body, headers, reusesConnection = false }: OutboundCall, signal: AbortSignal) => {
        const { hook, sequence } = JSON.parse(String(body)).data as { hook: number; sequence: number };
        const attempt = {
          hook,
          sequence,
          id: headers['webhook-id'] ?? '',
          atMs: clock.monotonicMs(),
          reusesConnection,
        };
        attempts.push(attempt);
        inFlight += 1;
        seen.maxInFlight = Math.max(seen.maxInFlight, inFlight);
        const answer = await Promise.race([answers.of(attempt), failOnAbort(signal)]);
        inFlight -= 1;
        return answer;
      },
    },
    format: () => format,
    barrier: () => log.barrier(),
    proposeOwn: (command) => log.propose(command),
  });
  const say = (text: string): void => {
    const { events } = world.raw(textTo('bob', text), ann);
    runner.applied(events);
  };
  return { clock, world, ann, runner, attempts, answers, seen, log, say };
}

t.test('runner: only the leader sends webhooks', async (t) => {
  const { clock, runner, attempts, say } = startRunner();
  say('one');
  await clock.advance(10_000);
  t.same(attempts, []);
  runner.setLeading(true);
  await clock.advance(1_000);
  t.match(attempts, [{ sequence: 1, reusesConnection: true }]);
  runner.setLeading(false);
  say('two');
  await clock.advance(10_000);
  t.equal(attempts.length, 1);
});

t.test('runner: retries a refused message with growing delays, and holds back later messages', async (t) => {
  const { clock, runner, attempts, answers, say } = startRunner();
  answers.of = () => ({ kind: 'answered', status: 500 });
  runner.setLeading(true);
  for (const text of ['one', 'two']) say(text);
  await clock.advance(20_000);
  t.ok(attempts.every(({ sequence }) => sequence === 1));
  t.equal(new Set(attempts.map(({ id }) => id)).size, 1, 'retries keep the id');
  const gaps = attempts.slice(1).map(({ atMs }, at) => atMs - (attempts[at]?.atMs ?? 0));
  t.ok(gaps.length >= 3 && gaps.every((gap, at) => gap >= 500 * 2 ** at), gaps.join(' '));
  answers.of = () => ({ kind: 'answered', status: 204 });
  await clock.advance(30_000);
  t.match(attempts.slice(-2), [{ sequence: 1 }, { sequence: 2 }]);
});

t.test(
  'runner: suspends a webhook after 24 consecutive failures and sends nothing until it is resumed',
  async (t) => {
    const { clock, world, runner, attempts, answers, say } = startRunner();
    answers.of = () => ({ kind: 'failed', fault: 'ECONNREFUSED' });
    runner.setLeading(true);
    say('one');
    await clock.advance(2.5 * 3_600_000);
    const [hook] = [...world.machine.hooks()];
    t.match(hook, { suspended: true, failures: 24, fault: 'ECONNREFUSED', cursor: 0 });
    t.same(runner.alarms(), ['webhooks suspended: 1']);
    t.equal(attempts.length, 24);
    say('two');
    await clock.advance(3_600_000);
    t.equal(attempts.length, 24);
    answers.of = () => ({ kind: 'answered', status: 200 });
    world.raw({ kind: 'resume-hook', hook: hook?.id ?? 0 }, world.machine.accountByName('ann')?.id ?? null);
    await clock.advance(2_000);
    t.match(attempts.slice(24), [{ sequence: 1 }, { sequence: 2 }]);
    t.same(runner.alarms(), []);
  },
);

t.test('runner: replicates its cursor once a second, and the next leader continues from there', async (t) => {
  const { clock, world, runner, attempts, answers, say } = startRunner();
  runner.setLeading(true);
  for (const text of ['one', 'two', 'three']) say(text);
  const before = world.index;
  await clock.advance(1_500);
  t.equal(world.index, before + 1, 'one log entry for three messages');
  t.match([...world.machine.hooks()], [{ cursor: 3 }]);
  answers.of = () => new Promise(() => undefined);
  say('four');
  await clock.advance(10);
  runner.setLeading(false);
  answers.of = () => ({ kind: 'answered', status: 200 });
  runner.setLeading(true);
  await clock.advance(2_000);
  const sequences = attempts.map(({ sequence }) => sequence);
  t.same(sequences, [1, 2, 3, 4, 4], 'the unfinished delivery is repeated');
  t.equal(attempts[3]?.id, attempts[4]?.id);
});

t.test(
  'runner: calls at most eight webhooks at once, and a stuck one does not delay the others',
  async (t) => {
    const { clock, runner, attempts, answers, seen, say } = startRunner(limits.hooksPerConversation);
    const stuck = new Set<number>();
    answers.of = ({ hook }) => {
      if (stuck.size < 3) stuck.add(hook);
      if (stuck.has(hook)) return new Promise(() => undefined);
      return { kind: 'answered', status: 200 };
    };
    runner.setLeading(true);
    for (const text of ['one', 'two', 'three']) say(text);
    await clock.advance(3_000);
    t.equal(attempts.length, 3 + 3 * (limits.hooksPerConversation - 3));
    t.ok(seen.maxInFlight <= 8, String(seen.maxInFlight));
  },
);

t.test(
  'runner: repeats a cursor update with unknown outcome, and never overwrites a newer cursor',
  async (t) => {
    const { clock, world, runner, log, say } = startRunner();
    const { propose } = log;
    let answer: (outcome: { readonly kind: string }) => void = () => undefined;
    log.propose = () =>
      new Promise((resolve) => {
        answer = resolve;
      });
    runner.setLeading(true);
    say('one');
    await clock.advance(1_500);
    say('two');
    await clock.advance(10);
    log.propose = propose;
    answer({ kind: 'unknown' });
    await clock.advance(3_000);
    t.match([...world.machine.hooks()], [{ cursor: 2 }]);
  },
);

t.test(
  'runner: after status 410 it sends nothing more, even while it cannot replicate the suspension',
  async (t) => {
    const { clock, world, runner, attempts, answers, log, say } = startRunner();
    const { propose } = log;
    log.propose = async () => ({ kind: 'refused' });
    answers.of = () => ({ kind: 'answered', status: 410 });
    runner.setLeading(true);
    say('one');
    await clock.advance(60_000);
    t.equal(attempts.length, 1);
    log.propose = propose;
    await clock.advance(3_000);
    const [hook] = [...world.machine.hooks()];
    t.match(hook, { suspended: true });
    t.equal(runner.failing, 1);
    answers.of = () => ({ kind: 'answered', status: 200 });
    world.raw({ kind: 'resume-hook', hook: hook?.id ?? 0 }, world.machine.accountByName('ann')?.id ?? null);
    await clock.advance(2_000);
    t.match([...world.machine.hooks()], [{ cursor: 1, suspended: false }]);
    t.equal(runner.failing, 0);
    t.equal(attempts.length, 2);
  },
);

t.test('runner: a new leader sends nothing before it knows what earlier leaders sent', async (t) => {
  const { clock, runner, attempts, log, say } = startRunner();
  let pass: () => void = () => undefined;
  log.barrier = () =>
    new Promise((resolve) => {
      pass = resolve;
    });
  runner.setLeading(true);
  say('one');
  await clock.advance(5_000);
  t.same(attempts, []);
  pass();
  await clock.advance(1_000);
  t.match(attempts, [{ sequence: 1 }]);
});

t.test('runner: waits as long as the receiver asks with Retry-After', async (t) => {
  const { clock, runner, attempts, answers, say } = startRunner();
  answers.of = () => ({ kind: 'answered', status: 429, retryAfterMs: 90_000 });
  runner.setLeading(true);
  say('one');
  await clock.advance(89_000);
  t.equal(attempts.length, 1);
  answers.of = () => ({ kind: 'answered', status: 200 });
  await clock.advance(3_000);
  t.match(attempts, [{ sequence: 1 }, { sequence: 1 }]);
});

t.test('runner: after a restore, new messages do not reuse the ids of lost ones', async (t) => {
  const sent = async (text: string, laterMs: number, format?: number) => {
    const { clock, world, runner, attempts, say } = startRunner(1, format);
    runner.setLeading(true);
    say('before the backup');
    world.clusterMs += laterMs;
    say(text);
    await clock.advance(1_000);
    return attempts.map(({ id }) => id);
  };
  const [lost, restored] = [await sent('lost', 1_000), await sent('new', 5_000)];
  t.equal(lost[0], restored[0], 'a message in the backup keeps its id');
  t.not(lost[1], restored[1]);
  t.same(await sent('older members', 1_000, 2), ['c-3-1', 'c-3-2'], 'the ids of the released version');
});

t.test('runner: a receiver that hangs with many webhooks does not delay another', async (t) => {
  const { clock, world, runner, attempts, answers, say } = startRunner(limits.hooksPerConversation - 1);
  const ann = world.machine.accountByName('ann')?.id ?? null;
  world.raw({ kind: 'create-hook', to: 'bob', name: 'other', url: 'https://other.example/' }, ann);
  const other = world.index;
  answers.of = ({ hook }) =>
    hook === other ? { kind: 'answered', status: 200 } : new Promise(() => undefined);
  runner.setLeading(true);
  for (const text of ['one', 'two']) say(text);
  await clock.advance(100);
  t.equal(attempts.filter(({ hook }) => hook === other).length, 2);
  t.equal(attempts.length, 2 + 8);
});

t.test('runner: finds the commands among many messages with few reads', async (t) => {
  const { clock, world, ann, runner, attempts, seen, say } = startRunner(0);
  const bot = { command: 'deploy', description: '', form: 'conclave' } as const;
  world.raw({ kind: 'create-hook', to: 'bob', name: 'bot', url: 'https://ci.example/', bot }, ann);
  // The third follows a full page of other messages.
  const commands = [1, 2, 259, 1_000];
  for (let sequence = 1; sequence <= 1_000; sequence++)
    say(commands.includes(sequence) ? ' /deploy' : `${'/'.repeat(sequence % 2)}other`);
  runner.setLeading(true);
  await clock.advance(2_000);
  t.same(
    attempts.map(({ sequence, reusesConnection }) => [sequence, reusesConnection]),
    commands.map((sequence) => [sequence, false]),
    'a command is tried once, so it gets a new connection',
  );
  t.ok(seen.reads < 20, `${seen.reads} reads`);
});
