/** The admin command: which node it asks, how it classifies failures, and how it shows members. */
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import t, { type Test } from 'tap';
import {
  formatMembers,
  type MemberRow,
  progressOf,
  readMembers,
} from '../../../src/cli/cluster/members-table.ts';
import { OperatorClient } from '../../../src/cli/cluster/operator-client.ts';
import { httpCaller } from '../../../src/client/http-caller.ts';
import type { ServerAddress } from '../../../src/client/index.ts';

const key = new Uint8Array(32).fill(4);

interface FakeNode {
  readonly address: ServerAddress;
  /** Bodies of the authenticated requests. */
  readonly asked: string[];
}

type Answer = (response: ServerResponse) => void;

/** Identifies itself as `node` at /admin/hello, and gives `answer` to authenticated requests. */
async function fakeNode(
  t: Test,
  node: number,
  answer: Answer,
  { skewMs = 0, refusal = {} }: { readonly skewMs?: number; readonly refusal?: object } = {},
): Promise<FakeNode> {
  const asked: string[] = [];
  const server = createServer(async (request, response) => {
    if (request.url === '/admin/hello') {
      response.end(JSON.stringify({ node, timeMs: Date.now() + skewMs }));
      return;
    }
    if (request.headers.authorization === undefined) {
      replies(401, { code: 'AUTH_REQUIRED', text: 'not sealed', ...refusal })(response);
      return;
    }
    t.match(
      request.headers.authorization,
      /^Conclave time=\d+,nonce=[0-9a-f]{32},digest=[0-9a-f]{64},mac=[0-9a-f]{64}$/,
    );
    asked.push(await text(request));
    answer(response);
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.teardown(() => {
    server.closeAllConnections();
    server.close();
  });
  const { port } = server.address() as AddressInfo;
  return { address: { host: '127.0.0.1', port }, asked };
}

const replies =
  (status: number, value: unknown): Answer =>
  (response) => {
    response.statusCode = status;
    response.end(JSON.stringify(value));
  };
const closesConnection: Answer = (response) => void response.destroy();
const unavailable = replies(503, { code: 'UNAVAILABLE', text: 'no leader' });

const request = { method: 'POST', path: '/admin/members', body: { tag: 'x' } } as const;

t.test('operators: send the same request to the next node when one cannot serve', async (t) => {
  const nodes = [
    await fakeNode(t, 1, unavailable),
    await fakeNode(t, 2, closesConnection),
    await fakeNode(t, 3, replies(200, { status: 'done' })),
  ];
  const client = new OperatorClient(
    nodes.map(({ address }) => address),
    key,
    httpCaller,
  );
  t.match(await client.ask(request), { kind: 'done', value: { status: 'done' } });
  t.strictSame(
    nodes.map(({ asked }) => asked),
    [['{"tag":"x"}'], ['{"tag":"x"}'], ['{"tag":"x"}']],
  );
});

t.test('operators: stay with the node that serves, and contact the others only when it fails', async (t) => {
  let serving = [2];
  const nodes = await Promise.all(
    [1, 2, 3].map((id) =>
      fakeNode(t, id, (response) => (serving.includes(id) ? replies(200, id) : unavailable)(response)),
    ),
  );
  const addresses = nodes.map(({ address }) => address);
  const contacted = new Set<number>();
  const client = new OperatorClient(addresses, key, {
    call(address, sent) {
      contacted.add(addresses.indexOf(address) + 1);
      return httpCaller.call(address, sent);
    },
  });
  const ask = async (more = {}) => {
    contacted.clear();
    const answer = await client.ask({ ...request, ...more });
    return { by: answer.kind === 'done' ? answer.value : null, contacted: [...contacted] };
  };
  t.strictSame(await ask(), { by: 2, contacted: [1, 2, 3] });
  t.strictSame(await ask(), { by: 2, contacted: [2] });
  serving = [3];
  t.strictSame(await ask(), { by: 3, contacted: [2, 1, 3] });
  serving = [1, 2, 3];
  t.strictSame(await ask({ only: addresses[1] }), { by: 2, contacted: [2] });
  t.strictSame(await ask(), { by: 3, contacted: [3] });
  t.strictSame(await ask({ last: 3 }), { by: 1, contacted: [1, 2, 3] });
});

t.test('operators: accept a rejection as final, and ask the node to be removed last', async (t) => {
  const refusing = await fakeNode(t, 1, replies(409, { code: 'LAST_VOTER', text: 'the last one' }));
  const going = await fakeNode(t, 2, replies(200, { status: 'done' }));
  const client = new OperatorClient([going.address, refusing.address], key, httpCaller);
  t.strictSame(await client.ask({ ...request, last: 2 }), {
    kind: 'refused',
    code: 'LAST_VOTER',
    text: 'the last one',
  });
  t.strictSame(going.asked, []);
});

t.test('operators: report an unknown outcome only if a node may have executed the request', async (t) => {
  const dead = { host: '127.0.0.1', port: 1 };
  t.match(await new OperatorClient([dead], key, httpCaller).ask(request), { kind: 'unreachable' });
  const leaderless = await fakeNode(t, 1, unavailable);
  t.match(await new OperatorClient([leaderless.address, dead], key, httpCaller).ask(request), {
    kind: 'unreachable',
  });
  const broken = await fakeNode(t, 2, closesConnection);
  const behind = await fakeNode(t, 3, unavailable);
  t.match(await new OperatorClient([broken.address, behind.address], key, httpCaller).ask(request), {
    kind: 'unknown',
  });
  const refusing = await fakeNode(t, 5, replies(409, { code: 'LAST_VOTER', text: 'the last one' }));
  const two = new OperatorClient([broken.address, refusing.address], key, httpCaller);
  t.match(
    await two.ask(request),
    { kind: 'unknown' },
    'the node that closed the connection may still execute it',
  );
  const doubtful = await fakeNode(t, 4, replies(504, { code: 'UNKNOWN_OUTCOME', text: 'who knows' }));
  t.match(await new OperatorClient([doubtful.address], key, httpCaller).ask(request), { kind: 'unknown' });
});

t.test('operators: authenticate to a node with a wrong clock only by a nonce from that node', async (t) => {
  const skewMs = 18_000_000;
  const done = replies(200, { status: 'done' });
  const ahead = await fakeNode(t, 1, done, { skewMs, refusal: { nonce: 'ab'.repeat(16) } });
  t.match(await new OperatorClient([ahead.address], key, httpCaller).ask(request), { kind: 'done' });
  const older = await fakeNode(t, 2, done, { skewMs });
  t.match(await new OperatorClient([older.address], key, httpCaller).ask(request), {
    kind: 'unreachable',
    text: /clock of node 2/,
  });
  t.strictSame(older.asked, []);
  const right = await fakeNode(t, 3, done);
  const client = new OperatorClient([older.address, right.address], key, httpCaller);
  t.match(await client.ask(request), { kind: 'done' }, 'the next node is asked');
});

function row(id: number, more: Partial<MemberRow> = {}): MemberRow {
  return {
    id,
    host: '127.0.0.1',
    peerPort: 7100 + id,
    chatPort: 7200 + id,
    httpPort: 7300 + id,
    state: 'voter',
    voter: true,
    promoted: false,
    oldVoter: false,
    lag: 0,
    reachable: true,
    ...more,
  };
}

t.test('members: the table shows the leader, future voters, and the remedy for other nodes', async (t) => {
  const members = [
    row(1),
    row(2, { reachable: false, lag: null }),
    row(3, { state: 'observer', voter: false, oldVoter: true, lag: 7 }),
    row(4, { state: 'learner', voter: false, promoted: true, lag: 1200 }),
    row(5, { state: 'observer', voter: false }),
  ];
  const text = formatMembers({ id: 2, leader: 1, term: 9, members });
  t.matchOnly(text.split('\n'), [
    /^node +host +peer +chat +http +state +reachable +lag +remark$/,
    /^1 .* voter +yes +0 +leads$/,
    /^2 .* voter +no +- +-$/,
    /^3 .* observer +yes +7 +an old disk counts in the majority; replace it: members replace 3$/,
    /^4 .* learner +yes +1200 +becomes a voter by itself$/,
    /^5 .* observer +yes +0 +no member: members add 5$/,
    /^$/,
    /^Node 1 leads in term 9. \(As node 2 knows it.\)$/,
  ]);
  t.equal(readMembers({ id: 1, leader: null, term: 1, members: [{ id: 1 }] }), null);
});

t.test('members: progress describes each step of a new node until it is a voter', async (t) => {
  const steps = [
    row(4, { state: 'expected', voter: false, reachable: false }),
    row(4, { state: 'learner', voter: false, reachable: false }),
    row(4, { state: 'learner', voter: false, lag: null }),
    row(4, { state: 'learner', voter: false, lag: 12 }),
    row(4, { oldVoter: true }),
    row(4),
  ];
  t.strictSame(steps.map(progressOf), [
    'node 4 is expected: start it',
    'node 4 is a learner, and not connected',
    'node 4 is a learner',
    'node 4 is a learner, 12 entries behind',
    'node 4 takes over from its old disk',
    null,
  ]);
});

t.test('operators: an answer that broke off is read again only if its receiver can restart', async (t) => {
  const nodes = [
    await fakeNode(t, 1, closesConnection),
    await fakeNode(t, 2, (response) => void response.write('half', () => response.socket?.end())),
    await fakeNode(t, 3, (response) => void response.end('whole')),
  ];
  const client = new OperatorClient(
    nodes.map(({ address }) => address),
    key,
    httpCaller,
  );
  const texts: string[] = [];
  const receive = async (pieces: AsyncIterable<Uint8Array>): Promise<void> =>
    void texts.push(await text(pieces));
  t.match(await client.read('/admin/backup', receive, { canRestart: false }), {
    kind: 'unreachable',
    text: /^Node 2: .* The output is incomplete/,
  });
  t.same(texts, []);
  t.equal(await client.read('/admin/backup', receive, { canRestart: true }), null);
  t.same(texts, ['whole']);
});
