import t from 'tap';
import { SilentNodes } from '../../../src/gateway/native/silent-nodes.ts';
import { startNodes } from '../../harness/gateway.ts';
import { NativeClient } from '../../harness/native-client.ts';
import { VirtualClock } from '../../harness/virtual-clock.ts';

function watched() {
  const clock = new VirtualClock();
  const world = { peers: [2, 3], found: [] as number[], hear: (_node: number): void => undefined };
  const bus = {
    peers: () => world.peers,
    onMessage(listener: (node: number, payload: Uint8Array) => void) {
      world.hear = (node) => listener(node, new Uint8Array());
      return () => undefined;
    },
  };
  const nodes = new SilentNodes(clock, bus, (node) => world.found.push(node));
  /** Only `heard` send a frame in each second. */
  const pass = async (seconds: number, heard: readonly number[]): Promise<void> => {
    for (let second = 0; second < seconds; second++) {
      for (const node of heard) world.hear(node);
      await clock.advance(1_000);
    }
  };
  return { world, nodes, pass };
}

t.test('silent nodes: finds a node after two whole rounds, once for each silence', async (t) => {
  const { world, nodes, pass } = watched();
  await pass(5, [2, 3]);
  await pass(1, [2]);
  t.strictSame([world.found, nodes.current], [[], []]);
  await pass(1, [2]);
  t.strictSame([world.found, nodes.current], [[3], [3]]);
  await pass(10, [2]);
  await pass(1, [2, 3]);
  t.strictSame([world.found, nodes.current], [[3], []]);
  await pass(2, [2]);
  t.strictSame(world.found, [3, 3]);
});

t.test('silent nodes: ignores a node that has closed its link, which its clients notice too', async (t) => {
  const { world, nodes, pass } = watched();
  await pass(1, [2, 3]);
  world.peers = [2];
  await pass(10, [2]);
  t.strictSame([world.found, nodes.current], [[], []]);
});

t.test('native: reports a silent node before hello, also to connections that open later', async (t) => {
  const { nodes, stop } = await startNodes(2);
  t.teardown(stop);
  const [one, two] = nodes;
  if (one === undefined || two === undefined) throw new Error('expected two nodes');
  const early = await NativeClient.open(one.httpPort, {}, '/ws?faults');
  two.engine.bus.filter = () => false;
  t.strictSame(await early.next(() => true), { ev: 'silent', node: 2 });
  const late = await NativeClient.open(one.httpPort, {}, '/ws?faults');
  t.strictSame(await late.next(() => true), { ev: 'silent', node: 2 });
});
