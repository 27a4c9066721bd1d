import t from 'tap';
import { ByteWriter } from '../../../src/chat/codecs/bytes.ts';
import { decodeSession, encodeSession, rowPrefix } from '../../../src/chat/rows/row-codec.ts';
import { Session } from '../../../src/chat/sessions/session.ts';
import { said, sessionId, textTo, World } from '../support/world.ts';

/** Sessions 1 to `sessions` of one account, each with its login as request 1. */
function withSessions(sessions: number): World {
  const world = new World();
  const account = world.register('ann');
  for (let number = 1; number <= sessions; number++)
    world.numbered(number, 1, { kind: 'login', account, credential: 1 });
  return world;
}

function isPacked(world: World, number: number): boolean {
  const session = world.machine.session(sessionId(number));
  return session instanceof Session && typeof session.answers === 'string';
}

function idle(world: World, entries: number): void {
  world.clusterMs += 10_000;
  for (let entry = 0; entry < entries; entry++) world.raw({ kind: 'logout' });
}

t.test('packing: a full window of answers gives the same rows and retries', async (t) => {
  const world = withSessions(1);
  // Out of order, and with rejections.
  const sequences = Array.from({ length: 1_023 }, (_, at) => 1_024 - at);
  const ask = () =>
    sequences.map(
      (sequence) => world.numbered(1, sequence, textTo(sequence % 9 ? 'ann' : 'bob', 'x')).result,
    );
  const first = ask();
  const digest = world.machine.digest();
  t.notOk(isPacked(world, 1));

  idle(world, 1);
  t.ok(isPacked(world, 1));
  t.equal(world.machine.digest(), digest);
  t.strictSame(ask(), first);
  t.equal(said(world.numbered(1, 2, textTo('ann', 'another'))), 'CONFLICT');

  await world.reload();
  t.ok(isPacked(world, 1), 'a start keeps them packed');
  t.equal(world.machine.session(sessionId(1))?.rejectionOf(9), 'UNKNOWN_USER');
  idle(world, 1);
  t.ok(isPacked(world, 1), 'also after a read');
  t.equal(said(world.numbered(1, 1_025, textTo('ann', 'x'), 1_000)), 'sent');
  t.equal(said(world.numbered(1, 998, textTo('ann', 'x'), 998)), 'STALE_SEQUENCE');
});

t.test('packing: an entry packs a few sessions, and a busy one only once in a while', async (t) => {
  const world = withSessions(20);
  const countPacked = () =>
    Array.from({ length: 20 }, (_, at) => isPacked(world, at + 1)).filter(Boolean).length;
  idle(world, 1);
  t.equal(countPacked(), 4);
  idle(world, 4);
  t.equal(countPacked(), 20);
  world.raw({ kind: 'logout' });
  for (const sequence of [2, 3, 4]) {
    world.numbered(1, sequence, textTo('ann', 'x'));
    world.raw({ kind: 'logout' });
    t.notOk(isPacked(world, 1));
  }
});

t.test('packing: an answer of an older layout is written in the current one', async (t) => {
  const world = withSessions(1);
  world.store();
  const id = sessionId(1);
  const session = decodeSession(id, world.rows.get(rowPrefix.session + id) ?? new Uint8Array());
  if (session === null) throw new Error('the row is not readable');
  const withReceipt = (tag: number, ...last: readonly number[]): Uint8Array => {
    const writer = new ByteWriter();
    // One answer: its sequence and fingerprint, then the receipt of a message.
    writer.begin(1);
    for (const value of [1, 99, tag]) writer.integer(value);
    writer.text('d:1:1');
    for (const value of [1, 3, 1, 500, ...last]) writer.integer(value);
    return encodeSession({ ...session, answers: String.fromCharCode(...writer.take()) });
  };
  const old = decodeSession(id, withReceipt(5));
  t.strictSame(old && encodeSession(old), withReceipt(7, 0));
});
