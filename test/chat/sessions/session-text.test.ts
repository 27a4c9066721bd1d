import { deepStrictEqual } from 'node:assert';
import t from 'tap';
import { limits } from '../../../src/base/limits.ts';
import { seededRandom } from '../../../src/base/prng.ts';
import { encodeSessionText } from '../../../src/chat/commands/session-text.ts';
import { numbering, said, textTo, World } from '../support/world.ts';

function loggedIn(format = 6): World {
  const world = new World();
  world.format = format;
  const account = world.register('ann');
  const credential = world.machine.accountById(account)?.credential ?? 0;
  for (const session of [1, 2]) world.numbered(session, 1, { kind: 'login', account, credential });
  return world;
}

t.test(
  'session text: has the effect of the long form, in retries, after restarts and after the session',
  async (t) => {
    const random = seededRandom(1);
    const [long, mixed, gateway] = [loggedIn(), loggedIn(), loggedIn()];
    const answers = new Set<string>();
    for (let step = 0; step < 600; step++) {
      if (step % 50 === 0) await mixed.reload();
      for (const world of [long, mixed]) {
        if (step === 300) world.numbered(1, 500, { kind: 'logout' });
        if (step === 500) world.clusterMs += limits.sessionAbsoluteMs;
      }
      const sequence = 2 + (step >> 2) + random.below(5);
      const position = numbering(1 + random.below(2), sequence, Math.max(0, sequence - random.below(6)));
      const command = textTo(random.below(9) === 0 ? 'nobody' : 'ann', random.below(5) === 0 ? '' : 'grüße');
      const proposal = { numbering: position, actor: null, command };
      const short = encodeSessionText(gateway.machine, position, command) ?? new Uint8Array();
      const answer = random.below(3) === 0 ? mixed.apply(proposal) : mixed.applyBytes(short);
      deepStrictEqual([answer, mixed.machine.digest()], [long.apply(proposal), long.machine.digest()]);
      answers.add(said(answer));
    }
    for (const world of [long, mixed]) world.store();
    deepStrictEqual(mixed.streams, long.streams);
    t.same([...answers].sort(), [
      'BAD_REQUEST',
      'CONFLICT',
      'SESSION_EXPIRED',
      'STALE_SEQUENCE',
      'UNKNOWN_USER',
      'sent',
    ]);
  },
);

t.test('session text: needs format 6, a login, its secret and a plain text', async (t) => {
  const world = loggedIn();
  const text = textTo('ann', 'hi');
  const own = numbering(1, 2);
  world.numbered(3, 1, { kind: 'register', name: 'bob', passwordHash: 'x' });
  t.equal(encodeSessionText(loggedIn(5).machine, own, text), null);
  t.equal(encodeSessionText(world.machine, numbering(3, 2), text), null);
  t.equal(encodeSessionText(world.machine, numbering(4, 2), text), null);
  t.equal(encodeSessionText(world.machine, { ...own, secretHash: numbering(2, 2).secretHash }, text), null);
  t.equal(encodeSessionText(world.machine, own, { ...text, replyTo: 1 }), null);
  const bytes = encodeSessionText(world.machine, own, text) ?? new Uint8Array();
  for (let end = 0; end < bytes.length; end++)
    t.equal(said(world.applyBytes(bytes.subarray(0, end))), 'BAD_REQUEST');
  t.equal(said(world.applyBytes(bytes)), 'sent');
});
