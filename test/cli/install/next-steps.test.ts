import t from 'tap';
import { nextSteps } from '../../../src/cli/install/next-steps.ts';

t.test('install: the advice fits the state of the node', async (t) => {
  const nodes = [
    { id: 1, host: 'a' },
    { id: 2, host: 'b' },
  ];
  const advice = (role: string, leader: number | null, count = 2) =>
    nextSteps({ role, leader }, 1, nodes.slice(0, count), true);
  t.equal(nextSteps({ role: 'founding', leader: null }, 1, nodes, false), null);
  t.match(advice('founding', null), /once these run, too: node 2 \(b\)\./);
  t.match(advice('follower', 2), /invite --admin/);
  t.match(advice('observer', 2), /members add 1/);
  t.match(advice('founding', null, 1), /knows no leader yet/, 'a single node waits for nobody');
  t.match(advice('candidate', null), /knows no leader yet/, 'the cluster exists');
  t.match(advice('observer', null), /knows no leader yet/, 'also a node that waits for disk space');
});
