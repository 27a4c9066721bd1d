import t from 'tap';
import { defaultSettings } from '../../../src/base/config.ts';
import { seededRandom } from '../../../src/base/prng.ts';
import { type BasicStatus, makeMessage, NONE } from '../../../src/raft/index.ts';
import { ElectionHints } from '../../../src/replication/replica/election-hints.ts';
import { VirtualClock } from '../../harness/virtual-clock.ts';

/** Whether voter 3, which ranks behind voter 2, campaigns at once when leader 1 is lost. */
function campaignsAtOnce(before: (hints: ElectionHints) => void): boolean {
  const clock = new VirtualClock();
  const status = { leader: 1, role: 'follower' } as BasicStatus;
  const driver = { status: () => status, forgetLeader: () => Object.assign(status, { leader: NONE }) };
  let campaigns = 0;
  const { timings } = defaultSettings;
  const hints = new ElectionHints({
    self: 3,
    clock,
    random: seededRandom(1),
    timings,
    driver,
    voters: () => [1, 2, 3],
    campaign: () => campaigns++,
  });
  hints.leaderElected(1);
  before(hints);
  hints.linkDown(1);
  return campaigns > 0;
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
