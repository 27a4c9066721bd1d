import t from 'tap';
import { defaultSettings } from '../../../src/base/config.ts';
import { seededRandom } from '../../../src/base/prng.ts';
import { type BasicStatus, makeMessage, NONE, type Role } from '../../../src/raft/index.ts';
import { ElectionHints } from '../../../src/replication/replica/election-hints.ts';
import { VirtualClock } from '../../harness/virtual-clock.ts';

/** Voter 3 of four, which follows voter 1. */
function voter(role: Role = 'follower') {
  const clock = new VirtualClock();
  const status = { leader: role === 'follower' ? 1 : NONE, role, term: 1, lastIndex: 0, lastTerm: 0 };
  const driver = {
    status: () => status as BasicStatus,
    forgetLeader: () => Object.assign(status, { leader: NONE }),
  };
  let campaigns = 0;
  const hints = new ElectionHints({
    self: 3,
    clock,
    random: seededRandom(1),
    timings: defaultSettings.timings,
    driver,
    pace: { waitsForDisk: false },
    voters: () => [1, 2, 3, 4],
    campaign: () => campaigns++,
  });
  hints.leaderElected(1);
  return { hints, clock, campaigns: () => campaigns };
}

/** Whether it campaigns at once when the leader is lost, although it ranks behind voter 2. */
function campaignsAtOnce(before: (hints: ElectionHints) => void): boolean {
  const { hints, campaigns } = voter();
  before(hints);
  hints.linkDown(1);
  return campaigns() > 0;
}

t.test('election hints: a voter does not wait for one whose pre-vote it has just ignored', async (t) => {
  const ask = (hints: ElectionHints) => hints.observe(makeMessage('MsgPreVote', 3, 2, 2));
  t.notOk(campaignsAtOnce(() => undefined));
  t.ok(campaignsAtOnce(ask));
  t.notOk(
    campaignsAtOnce((hints) => [ask(hints), hints.heard(1)]),
    'the leader was heard since',
  );
});

t.test('election hints: of two pre-votes that cross, the higher voter gives way, once a term', async (t) => {
  const { hints, clock, campaigns } = voter('pre-candidate');
  const granted = makeMessage('MsgPreVoteResp', 3, 2, 2);
  hints.observe(makeMessage('MsgPreVote', 3, 4, 2));
  t.notOk(hints.withholds(granted), 'not to a higher one');
  hints.observe(makeMessage('MsgPreVote', 3, 2, 2));
  t.ok(hints.withholds(granted));
  await clock.advance(60);
  t.ok(campaigns() > 0, 'the other one has not won');
  hints.observe(makeMessage('MsgPreVote', 3, 2, 2));
  t.notOk(hints.withholds(granted));
});

t.test(
  'election hints: a split vote is repeated soon, also if the timeout of the core began it',
  async (t) => {
    const { hints, clock, campaigns } = voter('candidate');
    await clock.advance(10_000);
    hints.observe({ ...makeMessage('MsgVoteResp', 3, 2, 1), reject: true });
    await clock.advance(25);
    t.equal(campaigns(), 1);
  },
);
