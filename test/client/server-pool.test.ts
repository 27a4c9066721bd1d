import t from 'tap';
import { type Random, seededRandom } from '../../src/base/prng.ts';
import { backOff, backOffMs, maxServers, parseAddresses, ServerPool } from '../../src/client/server-pool.ts';

const seeds = [1, 2, 3].map((id) => ({ host: '10.0.0.1', port: 7300 + id }));
const members = [1, 2, 3].map((id) => ({ id, host: '10.0.0.1', httpPort: 7300 + id }));
/** No jitter, so that waits are exact. */
const steady: Random = { below: () => 0, fraction: () => 0 };

function learnt(random: Random = steady): ServerPool {
  const pool = new ServerPool(seeds, random);
  pool.learn(members);
  return pool;
}

t.test('server pool: seeds are tried in a random order, so that clients spread over the nodes', async (t) => {
  const first = new Set<number | undefined>();
  for (let seed = 0; seed < 40; seed++) {
    first.add(new ServerPool(seeds, seededRandom(seed)).choose(0)?.server.address.port);
  }
  t.strictSame([...first].sort(), [7301, 7302, 7303]);
});

t.test('server pool: chooses the leader first, unless it has just failed', async (t) => {
  const pool = learnt();
  pool.setLeader(3);
  t.equal(pool.choose(0)?.server.id, 3);
  const leader = pool.byId(3);
  if (leader === undefined) throw new Error('the node is missing');
  pool.failed(leader, 100);
  t.equal(pool.leader, null, 'a failed node no longer counts as the leader');
  t.not(pool.choose(100)?.server.id, 3);
  t.equal(pool.choose(100)?.delayMs, 0, 'another node is tried at once');
});

t.test(
  'server pool: when all nodes have failed, chooses the one with the shortest remaining delay',
  async (t) => {
    const pool = learnt();
    for (const server of pool.servers) pool.failed(server, 0);
    const [first] = pool.servers;
    if (first === undefined) throw new Error('the pool is empty');
    pool.failed(first, 0);
    const choice = pool.choose(5);
    t.not(choice?.server, first, 'two failures wait longer than one');
    t.equal(choice?.delayMs, backOff.firstMs - 5);
  },
);

t.test(
  'server pool: the back-off doubles up to a limit, and is randomly shortened by up to half',
  async (t) => {
    t.strictSame(
      [1, 2, 3, 7, 50].map((failures) => backOffMs(failures, steady)),
      [20, 40, 80, 1_000, 1_000],
    );
    const random = seededRandom(1);
    const waits = Array.from({ length: 200 }, () => backOffMs(3, random));
    t.ok(Math.min(...waits) >= 40 && Math.max(...waits) <= 80);
    t.ok(Math.max(...waits) - Math.min(...waits) > 30, 'the waits are spread');
  },
);

t.test('server pool: a successful connection resets the failure count and the back-off', async (t) => {
  const pool = learnt();
  const [server] = pool.servers;
  if (server === undefined) throw new Error('the pool is empty');
  pool.failed(server, 0);
  pool.connected(server);
  t.match(server, { failures: 0, notBeforeMs: 0 });
});

t.test('server pool: avoids a node for the given time while another one is available', async (t) => {
  const pool = learnt();
  pool.setLeader(1);
  const leader = pool.byId(1);
  if (leader === undefined) throw new Error('the node is missing');
  pool.avoid(leader, 0, 1_000);
  t.not(pool.choose(10)?.server.id, 1);
  t.equal(pool.choose(1_000)?.server.id, 1);
});

t.test('server pool: adds new members and drops removed ones, but keeps the configured seeds', async (t) => {
  const pool = new ServerPool([{ host: '10.0.0.1', port: 7301 }], steady);
  pool.learn(members);
  t.equal(pool.servers.length, 3);
  pool.learn(members.filter((member) => member.id === 2));
  t.strictSame(pool.servers.map((server) => server.id).sort(), [1, 2]);
});

t.test(
  'server pool: keeps a seed address that works, and replaces it with the advertised one after a failure',
  async (t) => {
    const pool = new ServerPool([{ host: 'localhost', port: 7301 }], steady);
    const [seed] = pool.servers;
    if (seed === undefined) throw new Error('the pool is empty');
    pool.identify(seed, 1);
    pool.learn(members);
    t.equal(pool.servers.length, 3, 'no second entry for the node behind localhost');
    t.equal(pool.byId(1)?.address.host, 'localhost');
    pool.failed(seed, 0);
    pool.learn(members);
    t.equal(pool.byId(1)?.address.host, '10.0.0.1');
  },
);

t.test('server pool: an address takes the id of the node that answers there', async (t) => {
  const pool = learnt();
  const first = pool.byId(1);
  if (first === undefined) throw new Error('the node is missing');
  pool.identify(first, 3);
  t.equal(pool.servers.filter((server) => server.id === 3).length, 1);
  t.equal(pool.byId(3)?.address.port, 7301);
});

t.test('server pool: a long list of members cannot exceed its size limit', async (t) => {
  const pool = learnt();
  pool.learn(Array.from({ length: 500 }, (_, index) => ({ id: index + 1, host: 'h', httpPort: index + 1 })));
  t.ok(pool.servers.length <= maxServers);
});

t.test('server pool: chooses an excluded node only when there is no other', async (t) => {
  const pool = new ServerPool(seeds.slice(0, 1), steady);
  const [only] = pool.servers;
  if (only === undefined) throw new Error('the pool is empty');
  t.equal(pool.choose(0, [only])?.server, only);
  t.equal(new ServerPool([], steady).choose(0), undefined);
});

t.test(
  'addresses: lists and bracketed IPv6 addresses are parsed, and an error names the invalid entry',
  async (t) => {
    t.strictSame(parseAddresses(' 127.0.0.1:7301,[::1]:7302, node-3.lan:7303,'), [
      { host: '127.0.0.1', port: 7301 },
      { host: '::1', port: 7302 },
      { host: 'node-3.lan', port: 7303 },
    ]);
    for (const bad of ['nowhere', '1.2.3.4:0', '1.2.3.4:70000', '::1:7301', 'a b:1']) {
      t.throws(() => parseAddresses(bad), { code: 'USAGE', message: `"${bad}" is not HOST:PORT` });
    }
  },
);

t.test('server pool: clients with one seed spread over the other members', async (t) => {
  const members = [1, 2, 3].map((id) => ({ id, host: 'node', httpPort: id }));
  const chosen = Array.from({ length: 20 }, (_, seed) => {
    const pool = new ServerPool([{ host: 'node', port: 1 }], seededRandom(seed));
    pool.learn(members);
    return pool.choose(
      0,
      pool.servers.filter(({ id }) => id === 1),
    )?.server.id;
  });
  t.same([...new Set(chosen)].sort(), [2, 3]);
});

t.test('server pool: a dialer gets the seed as the program gave it', async (t) => {
  const seed = { host: '10.0.0.1', port: 7301, tunnel: 'a' };
  t.equal(new ServerPool([seed], steady).choose(0)?.server.address, seed);
});
