import t from 'tap';
import { defaultSettings } from '../../../src/base/config.ts';
import type { ProposalTag } from '../../../src/replication/formats/envelope.ts';
import type { ForwardedProposal } from '../../../src/replication/formats/peer-frames.ts';
import type { Outcome } from '../../../src/replication/ports/engine.ts';
import { ForwardedProposals } from '../../../src/replication/requests/forwarded.ts';
import { Proposals, type Route } from '../../../src/replication/requests/proposals.ts';
import { settle, VirtualClock } from '../../harness/virtual-clock.ts';

interface Sent {
  readonly node: number;
  readonly term: number;
  readonly proposals: readonly ForwardedProposal[];
}

/** The proposals of a node, with a simulated route and link. */
function proposalsOf(clock: VirtualClock): {
  proposals: Proposals<string>;
  sent: Sent[];
  route: (route: Route | null) => void;
  propose: (text: string) => { outcome: Outcome<string> | null };
  tag: (counter: number) => ProposalTag;
} {
  let route: Route | null = null;
  const sent: Sent[] = [];
  const proposals = new Proposals<string>({
    member: 1,
    bootId: 2,
    clock,
    timings: defaultSettings.timings,
    route: () => route,
    append: () => false,
    forward: (node, term, batch) => {
      sent.push({ node, term, proposals: batch });
      return true;
    },
    isLowOnSpace: () => false,
    wake: () => clock.after(0, () => proposals.flush()),
  });
  return {
    proposals,
    sent,
    route: (next) => {
      route = next;
    },
    propose: (text) => {
      const found: { outcome: Outcome<string> | null } = { outcome: null };
      proposals.propose(Buffer.from(text)).then((outcome) => {
        found.outcome = outcome;
      });
      return found;
    },
    tag: (counter) => ({ member: 1, bootId: 2, counter }),
  };
}

t.test(
  'proposals: a refused proposal is retried, but if it was sent twice, only after an entry of a later term',
  async (t) => {
    const clock = new VirtualClock();
    const { proposals, sent, route, propose, tag } = proposalsOf(clock);
    route({ kind: 'peer', node: 2, term: 5 });
    const first = propose('a');
    await clock.advance(1);
    t.match(sent, [{ node: 2, term: 5, proposals: [{ counter: 1 }] }]);
    proposals.refused([1]);
    await clock.advance(10);
    t.match(sent[1], { proposals: [{ counter: 2 }] }, 'proposed again under a new counter');
    proposals.linkRenewed(2);
    await clock.advance(1);
    t.match(sent[2], { proposals: [{ counter: 2 }] }, 'repeated under the same counter over the new link');
    proposals.refused([2]);
    await clock.advance(50);
    t.equal(sent.length, 3, 'not sent again, because the first attempt may be in the log');
    proposals.applied([], 5);
    await clock.advance(1);
    t.equal(
      sent.length,
      3,
      'an applied entry of the same term does not show that it is missing from the log',
    );
    route({ kind: 'peer', node: 3, term: 7 });
    proposals.applied([], 7);
    await clock.advance(1);
    t.match(
      sent[3],
      { node: 3, term: 7, proposals: [{ counter: 3 }] },
      'an applied entry of a later term shows that it is not in the log',
    );
    proposals.applied([{ tag: tag(3), index: 9, result: 'done' }], 7);
    await settle();
    t.strictSame(first.outcome, { kind: 'applied', index: 9, result: 'done' });
  },
);

t.test('proposals: at the deadline, unsent proposals are refused and sent ones are unknown', async (t) => {
  const clock = new VirtualClock();
  const { proposals, route, propose } = proposalsOf(clock);
  route({ kind: 'peer', node: 2, term: 5 });
  const sent = propose('sent');
  await clock.advance(1);
  route(null);
  const unsent = propose('unsent');
  await clock.advance(4_999);
  proposals.tick(clock.monotonicMs());
  await settle();
  t.strictSame(sent.outcome, { kind: 'unknown' });
  t.equal(unsent.outcome, null, 'its deadline is one millisecond later');
  await clock.advance(1);
  proposals.tick(clock.monotonicMs());
  await settle();
  t.strictSame(unsent.outcome, { kind: 'refused', code: 'UNAVAILABLE' });
  t.equal(proposals.waiting, 0);
});

t.test(
  'proposals: a snapshot makes proposals unknown that it may cover, but not those of later terms',
  async (t) => {
    const clock = new VirtualClock();
    const { proposals, route, propose } = proposalsOf(clock);
    route({ kind: 'peer', node: 2, term: 5 });
    const old = propose('old');
    await clock.advance(1);
    route({ kind: 'peer', node: 3, term: 7 });
    const last = propose('of the term in which it ends');
    await clock.advance(1);
    route({ kind: 'peer', node: 3, term: 8 });
    const young = propose('young');
    await clock.advance(1);
    proposals.snapshotInstalled(7);
    await settle();
    t.strictSame(old.outcome, { kind: 'unknown' });
    t.strictSame(last.outcome, { kind: 'unknown' });
    t.equal(young.outcome, null);
  },
);

t.test('proposals: a local log that refuses is retried after a delay, not in a busy loop', async (t) => {
  const clock = new VirtualClock();
  let asked = 0;
  const proposals: Proposals<string> = new Proposals<string>({
    member: 1,
    bootId: 2,
    clock,
    timings: defaultSettings.timings,
    route: () => ({ kind: 'own', term: 1 }),
    append: () => {
      asked++;
      return false;
    },
    forward: () => false,
    isLowOnSpace: () => false,
    wake: () => clock.after(0, () => proposals.flush()),
  });
  const outcome = proposals.propose(Buffer.from('x'));
  await clock.advance(100);
  t.ok(asked > 5 && asked <= 21, `${asked} times in 100 ms`);
  proposals.close();
  t.strictSame(await outcome, { kind: 'refused', code: 'UNAVAILABLE' });
});

t.test('forwarded: duplicates are dropped only within the same term and boot of the sender', async (t) => {
  const appended: number[] = [];
  let full = false;
  const forwarded = new ForwardedProposals((proposals) => {
    if (!full) appended.push(...proposals.map(({ tag }) => tag.counter));
    return !full;
  });
  const batch = (...counters: number[]): ForwardedProposal[] =>
    counters.map((counter) => ({ counter, command: Buffer.from('x') }));
  t.strictSame(forwarded.accept(9, 1, 1, batch(1, 2, 3)), []);
  t.strictSame(forwarded.accept(9, 1, 1, batch(2, 3, 4)), []);
  t.strictSame(appended, [1, 2, 3, 4]);
  full = true;
  t.strictSame(
    forwarded.accept(9, 1, 1, batch(4, 5, 6)),
    [5, 6],
    'only proposals that were not appended before are refused',
  );
  full = false;
  t.strictSame(forwarded.accept(9, 1, 2, batch(1)), [], 'counters restart with each boot');
  t.strictSame(forwarded.accept(8, 1, 1, batch(1)), [], 'counters are separate for each member');
  t.strictSame(
    forwarded.accept(9, 2, 2, batch(1)),
    [],
    'earlier proposals may be missing from the log of another term',
  );
  t.strictSame(appended, [1, 2, 3, 4, 1, 1, 1]);
});
