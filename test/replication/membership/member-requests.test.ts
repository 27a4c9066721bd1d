/** A refusal means that the change has no effect, so no other copy of the request may be under way. */
import t from 'tap';
import { limits } from '../../../src/base/limits.ts';
import { MemberRequests } from '../../../src/replication/membership/member-requests.ts';
import type { ChangeOutcome } from '../../../src/replication/ports/engine.ts';
import { VirtualClock } from '../../harness/virtual-clock.ts';

const tag = 'tag';
const refusal = { kind: 'refused', code: 'QUORUM_AT_RISK', text: 'Too few.' } as const;

/** A request that was sent to node 1. */
function sentRequest() {
  const clock = new VirtualClock();
  let leader = { node: 1, term: 1 };
  let outcome: ChangeOutcome | null = null;
  const sentTo: number[] = [];
  const requests = new MemberRequests({
    clock,
    nextTag: () => tag,
    route: () => ({ kind: leader.node === 3 ? 'own' : 'peer', ...leader }),
    handle: () => ({ kind: 'wait' }),
    send: (node) => sentTo.push(node) > 0,
  });
  void requests.submit({ kind: 'remove', node: 5 }).then((known) => {
    outcome = known;
  });
  const elapse = async (ms: number) => {
    await clock.advance(ms);
    requests.tick(clock.monotonicMs());
    await clock.advance(1);
    return outcome;
  };
  return {
    sentTo,
    elapse,
    /** Node 3 is the one that asks. */
    elect(node: number) {
      leader = { node, term: leader.term + 1 };
      requests.leaderChanged();
      return elapse(1);
    },
    answer(node: number, reply: typeof refusal | { kind: 'done' | 'elsewhere' }) {
      requests.receive(node, { tag, ...reply });
      return elapse(1);
    },
  };
}

t.test('member requests: the refusal of the only copy is final', async (t) => {
  t.match(await sentRequest().answer(1, refusal), refusal);
});

for (const successor of [2, 3]) {
  t.test(`member requests: a deposed leader cannot refuse what node ${successor} has got`, async (t) => {
    const request = sentRequest();
    await request.elect(successor);
    t.equal(await request.answer(1, refusal), null);
    t.match(await request.answer(successor, { kind: 'done' }), { kind: 'done' });
  });
}

t.test('member requests: the refusal of a later leader is final without the earlier one', async (t) => {
  const request = sentRequest();
  await request.elect(2);
  t.match(await request.answer(2, refusal), refusal);
});

for (const last of [refusal, { kind: 'done' } as const]) {
  t.test(`member requests: of two copies to one leader, the last decides: ${last.kind}`, async (t) => {
    const request = sentRequest();
    await request.elapse(600);
    t.equal(await request.answer(1, refusal), null);
    await request.elapse(600);
    t.strictSame(request.sentTo, [1, 1], 'a further copy would postpone the outcome again');
    t.match(await request.answer(1, last), last);
  });
}

t.test('member requests: a refusal from an earlier term of the same leader is not final', async (t) => {
  const request = sentRequest();
  await request.elect(2);
  await request.elect(1);
  t.equal(await request.answer(1, refusal), null);
});

t.test('member requests: the outcome is unknown if a copy stays unanswered', async (t) => {
  const request = sentRequest();
  await request.elapse(600);
  await request.answer(1, refusal);
  t.strictSame(await request.elapse(limits.operationMs), { kind: 'unknown' });
});
