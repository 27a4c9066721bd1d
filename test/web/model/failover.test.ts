import t from 'tap';
import { FailoverMonitor, type FailoverStatus } from '../../../src/web/model/failover.ts';

function watched(pending = 0) {
  const lines: (FailoverStatus | null)[] = [];
  const world = { nowMs: 1_000, pending };
  const monitor = new FailoverMonitor(
    () => world.nowMs,
    () => world.pending,
    (line) => lines.push(line),
  );
  monitor.update({ kind: 'connected', node: 2, leader: 2, planned: true });
  return { monitor, world, lines, last: () => lines.at(-1) };
}

t.test(
  'failover status: names the lost node, the new leader and the outage, and later the unknown outcomes',
  async (t) => {
    const { monitor, world, last } = watched(3);
    monitor.update({ kind: 'down', node: 2, reason: 'connection lost' });
    t.same(last(), { kind: 'connecting', node: 2, sinceMs: 1_000 });
    world.nowMs = 1_040;
    monitor.update({ kind: 'connected', node: 1, leader: null, planned: false });
    t.same(last(), { kind: 'electing', sinceMs: 1_000 });
    world.nowMs = 1_096;
    monitor.update({ kind: 'leader', leader: 3 });
    const line = {
      kind: 'recovered',
      node: 2,
      isNodeUp: false,
      leader: 3,
      retried: 3,
      unknownOutcomes: null,
      outageMs: 96,
    };
    t.same(last(), line);
    monitor.settled();
    t.same(last(), { ...line, unknownOutcomes: 0 });
    monitor.clear();
    t.equal(last(), null);
  },
);

t.test('failover status: the outage includes the silence of a node that hangs', async (t) => {
  const { monitor, world, last } = watched();
  monitor.update({ kind: 'down', node: 2, reason: 'no answer', silentMs: 500 });
  world.nowMs += 1;
  monitor.update({ kind: 'connected', node: 1, leader: 1, planned: false });
  t.match(last(), { kind: 'recovered', outageMs: 501 });
});

t.test('failover status: reports the number of unknown outcomes', async (t) => {
  const { monitor, last } = watched(1);
  monitor.update({ kind: 'down', node: 2, reason: '' });
  monitor.update({ kind: 'connected', node: 1, leader: 1, planned: false });
  monitor.addUnknownOutcome();
  monitor.settled();
  t.match(last(), { kind: 'recovered', unknownOutcomes: 1 });
});

t.test('failover status: reports a change of leader that does not affect the connection', async (t) => {
  const { monitor, world, last } = watched();
  monitor.update({ kind: 'electing' });
  world.nowMs = 1_070;
  monitor.update({ kind: 'leader', leader: 3 });
  t.match(last(), { kind: 'recovered', node: null, leader: 3, outageMs: 70 });
});

t.test(
  'failover status: an election without a result for 5 seconds is reported as unreachable',
  async (t) => {
    const { monitor, world, last } = watched();
    monitor.update({ kind: 'electing' });
    world.nowMs = 5_900;
    monitor.checkElection();
    t.match(last(), { kind: 'electing' }, 'not yet');
    world.nowMs = 6_000;
    monitor.checkElection();
    t.same(last(), { kind: 'unreachable', node: null, sinceMs: 1_000 });
    world.nowMs = 11_000;
    monitor.update({ kind: 'leader', leader: 3 });
    t.match(last(), { kind: 'recovered', leader: 3, outageMs: 10_000 });
    monitor.checkElection();
    t.match(last(), { kind: 'recovered' });
  },
);

t.test('failover status: does not report a planned move to another node', async (t) => {
  const { monitor, lines } = watched();
  monitor.update({ kind: 'connecting', host: 'x', port: 1 });
  monitor.update({ kind: 'connected', node: 3, leader: 3, planned: true });
  monitor.update({ kind: 'resumed', node: 3, user: 'ann' });
  t.same(lines, []);
});

t.test('failover status: the outage lasts until a node answers', async (t) => {
  const { monitor, world, last } = watched();
  monitor.update({ kind: 'down', node: 2, reason: '' });
  world.nowMs = 9_000;
  monitor.update({ kind: 'unreachable', reason: '' });
  t.same(last(), { kind: 'unreachable', node: 2, sinceMs: 1_000 });
  monitor.clear();
  t.match(last(), { kind: 'unreachable' }, 'it cannot be cleared during the outage');
  world.nowMs = 21_000;
  monitor.update({ kind: 'connected', node: 2, leader: 2, planned: false });
  t.match(last(), { outageMs: 20_000 });
});

t.test('failover status: does not blame a node that still serves the page or leads', async (t) => {
  for (const node of [1, 2]) {
    const { monitor, last } = watched();
    monitor.update({ kind: 'down', node: 2, reason: '' });
    monitor.update({ kind: 'connected', node, leader: 2, planned: false });
    t.match(last(), { kind: 'recovered', isNodeUp: true });
  }
});
