import t from 'tap';
import { limits } from '../../../src/base/limits.ts';
import { decodeAmendment } from '../../../src/chat/codecs/amendment-codec.ts';
import { decodeProposal, encodeProposal, formatOf } from '../../../src/chat/commands/proposal-codec.ts';
import type { Command } from '../../../src/chat/commands/registry.ts';
import { amendmentStream } from '../../../src/chat/conversations/amendments.ts';
import { amendedMessageRow } from '../../../src/chat/rows/conversation-rows.ts';
import { rowPrefix } from '../../../src/chat/rows/row-codec.ts';
import type { Amendment, MessageReference } from '../../../src/chat/vocabulary/amendment-types.ts';
import type { AccountId } from '../../../src/chat/vocabulary/types.ts';
import { type Answer, numbering, said, textTo, World } from '../support/world.ts';

const digest = 'a'.repeat(64);
const quota = { fileBytes: 1e6, accountBytes: 1e6, clusterBytes: 1e6 };

/** Ann owns a group with bob as a member and without cleo. Ann and bob each wrote a message in it, and ann wrote one to bob. */
function team() {
  const world = new World();
  const [ann, bob, cleo] = ['ann', 'bob', 'cleo'].map((name) => world.register(name));
  if (ann === undefined || bob === undefined || cleo === undefined) throw new Error('three accounts');
  world.raw({ kind: 'create-group', name: 'team', passwordHash: null }, ann);
  world.raw({ kind: 'join-group', name: 'team', seen: null, create: false, passwordHash: null }, bob);
  const send = (from: AccountId, to: string, text: string): MessageReference => {
    const { result } = world.raw(textTo(to, text), from);
    if (!result.ok || result.receipt.kind !== 'sent') throw new Error(`not sent: ${text}`);
    const { conversation, sequence, index } = result.receipt;
    return { conversation, sequence, index, from };
  };
  const ofAnn = send(ann, '#team', 'by ann');
  const ofBob = send(bob, '#team', 'by bob');
  const direct = send(ann, 'bob', 'between us');
  return { world, ann, bob, cleo, ofAnn, ofBob, direct, send };
}

function revisionOf({ result }: Answer): number {
  if (!result.ok || result.receipt.kind !== 'amended') throw new Error('not amended');
  return result.receipt.revision;
}

function amendmentsOf(world: World, conversation: string): readonly Amendment[] {
  world.store();
  const records = world.streams.get(amendmentStream(conversation)) ?? [];
  return records.map((record, at) => decodeAmendment(conversation, at + 1, record));
}

function edit(message: MessageReference, text: string): Command {
  return { kind: 'edit-message', message, text };
}

function react(message: MessageReference, reaction: string, present = true): Command {
  return { kind: 'react', message, reaction, present };
}

t.test('edit-message: the author can change the text; the original record is kept', (t) => {
  const { world, ann, bob, cleo, ofAnn } = team();
  const { conversation } = ofAnn;
  const before = world.machine.conversation(conversation)?.lastSequence;
  const answer = world.raw(edit(ofAnn, 'better'), ann);
  t.match(answer.result, { receipt: { kind: 'amended', conversation, sequence: 1, revision: 1 } });
  t.match(answer.events, [
    { kind: 'amended', amendment: { change: { kind: 'text', text: 'better' }, by: ann } },
  ]);
  t.match(world.machine.amended(conversation, 1), { textRevision: 1, isDeleted: false, reactions: [] });
  t.equal(world.machine.conversation(conversation)?.lastSequence, before, 'an edit adds no message');
  t.equal(world.machine.conversation(conversation)?.read(bob), before, 'an edit makes nothing unread');
  t.match(world.history(conversation)[0]?.body, { text: 'by ann' });
  t.match(amendmentsOf(world, conversation), [{ sequence: 1, change: { text: 'better' } }]);
  t.equal(said(world.raw(edit(ofAnn, 'mine'), bob)), 'DENIED');
  t.equal(
    said(world.raw(edit(ofAnn, 'mine'), cleo)),
    'UNKNOWN_MESSAGE',
    'hidden from accounts outside the group',
  );
  t.equal(said(world.raw(edit(ofAnn, 'mine'))), 'AUTH_REQUIRED');
  t.equal(said(world.raw(edit(ofAnn, ''), ann)), 'BAD_REQUEST');
  t.equal(said(world.raw(edit(ofAnn, 'x'.repeat(limits.messageBytes + 1)), ann)), 'TOO_LONG');
  t.equal(said(world.raw(edit({ ...ofAnn, index: 0, from: 0 }, 'x'), ann)), 'UNKNOWN_MESSAGE');
  t.equal(said(world.raw(edit({ ...ofAnn, sequence: 9 }, 'x'), ann)), 'UNKNOWN_MESSAGE');
  t.equal(amendmentsOf(world, conversation).length, 1, 'a rejected edit stores nothing');
  t.equal(revisionOf(world.raw(edit(ofAnn, 'best'), ann)), 2);
  t.end();
});

t.test(
  'delete-message: allowed for the author and the group owner; a deleted message cannot be changed',
  (t) => {
    const { world, ann, bob, ofAnn, ofBob, direct } = team();
    const remove = (message: MessageReference): Command => ({ kind: 'delete-message', message });
    t.equal(said(world.raw(remove(ofAnn), bob)), 'DENIED', 'a member who is not the owner');
    t.equal(said(world.raw(remove(direct), bob)), 'DENIED', 'nobody owns a direct conversation');
    world.raw(edit(ofBob, 'secret'), bob);
    world.raw(react(ofBob, '👍'), ann);
    t.equal(revisionOf(world.raw(remove(ofBob), ann)), 3);
    t.match(world.machine.amended(ofBob.conversation, ofBob.sequence), {
      isDeleted: true,
      textRevision: 0,
      reactions: [],
    });
    const again = world.raw(remove(ofBob), bob);
    t.equal(revisionOf(again), 3, 'it is already deleted');
    t.same(again.events, []);
    t.equal(said(world.raw(edit(ofBob, 'again'), bob)), 'UNKNOWN_MESSAGE');
    t.equal(said(world.raw(react(ofBob, '👍'), ann)), 'UNKNOWN_MESSAGE');
    t.equal(said(world.raw(remove(direct), ann)), 'amended');
    t.end();
  },
);

t.test('delete-message: releases the file of a file message; a file message cannot be edited', (t) => {
  const { world, ann } = team();
  const file = { name: 'a.txt', type: 'text/plain', bytes: 5, manifest: digest };
  world.raw({ kind: 'lease-upload', manifest: digest, bytes: 5, quota }, ann);
  const { result } = world.raw({ kind: 'send-file', to: '#team', file, replyTo: null, complete: true }, ann);
  if (!result.ok || result.receipt.kind !== 'sent') throw new Error('not sent');
  const { conversation, sequence, index } = result.receipt;
  const message = { conversation, sequence, index, from: ann };
  t.equal(said(world.raw(edit(message, 'text'), ann)), 'BAD_REQUEST');
  t.ok(world.machine.files.has(digest));
  world.raw({ kind: 'delete-message', message }, ann);
  t.notOk(world.machine.files.has(digest));
  t.equal(world.machine.files.bytesOf(ann), 0);
  t.end();
});

t.test(
  'react: an account adds each reaction at most once and removes only its own, within the limits',
  (t) => {
    const { world, ann, bob, cleo, ofAnn } = team();
    const { conversation } = ofAnn;
    t.equal(revisionOf(world.raw(react(ofAnn, '👍'), bob)), 1);
    t.equal(revisionOf(world.raw(react(ofAnn, '👍'), ann)), 2);
    const twice = world.raw(react(ofAnn, '👍'), bob);
    t.equal(revisionOf(twice), 2, 'the second time changes nothing');
    t.same(twice.events, []);
    t.same(world.machine.amended(conversation, 1)?.reactions, [{ reaction: '👍', accounts: [bob, ann] }]);
    world.raw(react(ofAnn, '👍', false), bob);
    t.same(world.machine.amended(conversation, 1)?.reactions, [{ reaction: '👍', accounts: [ann] }]);
    world.raw(react(ofAnn, '👍', false), ann);
    t.same(world.machine.amended(conversation, 1)?.reactions, []);
    t.equal(said(world.raw(react(ofAnn, '👍'), cleo)), 'UNKNOWN_MESSAGE');
    for (const bad of [
      '',
      'two words',
      'line\nbreak',
      '\u202egnitirw',
      'x'.repeat(limits.reactionBytes + 1),
    ]) {
      t.equal(said(world.raw(react(ofAnn, bad), bob)), 'BAD_REQUEST', JSON.stringify(bad));
    }
    t.equal(said(world.raw(react(ofAnn, '👩‍👩‍👧'), bob)), 'amended', 'an emoji of several characters');
    for (let at = 1; at < limits.reactionsPerMessage; at++) world.raw(react(ofAnn, `r${at}`), bob);
    t.equal(said(world.raw(react(ofAnn, 'one-more'), ann)), 'TOO_MANY_REACTIONS');
    t.equal(said(world.raw(react(ofAnn, 'r1'), ann)), 'amended', 'an existing reaction is still accepted');
    t.end();
  },
);

t.test('react: ignores the variation selector of an emoji and distinguishes skin tones', (t) => {
  const { world, ann, bob, ofAnn } = team();
  const shown = () => world.machine.amended(ofAnn.conversation, 1)?.reactions;
  world.raw(react(ofAnn, '👍'), ann);
  world.raw(react(ofAnn, '👍\ufe0f'), bob);
  t.same(shown(), [{ reaction: '👍', accounts: [ann, bob] }]);
  t.equal(said(world.raw(react(ofAnn, '👍🏽'), bob)), 'amended');
  world.raw(react(ofAnn, '👍\ufe0f', false), ann);
  world.raw(react(ofAnn, '👍', false), bob);
  t.same(shown(), [{ reaction: '👍🏽', accounts: [bob] }]);
  t.end();
});

t.test(
  'react: two forms of an emoji stored in data format 2 are shown as one and removed by either form',
  (t) => {
    const { world, ann, bob, ofAnn } = team();
    const { conversation } = ofAnn;
    const shown = () => world.machine.amended(conversation, 1)?.reactions;
    const applyInFormat2 = (command: Command, account: AccountId): void => {
      world.index += 1;
      const time = { wallMs: 1_700_000_000_000, clusterMs: 0 };
      const bytes = encodeProposal({ numbering: null, actor: { account, session: null }, command });
      world.machine.apply({ index: world.index, time, command: bytes, format: 2 });
    };
    applyInFormat2(react(ofAnn, '❤'), ann);
    applyInFormat2(react(ofAnn, '❤\ufe0f'), bob);
    applyInFormat2(react(ofAnn, '❤\ufe0f'), ann);
    applyInFormat2(react(ofAnn, '❤', false), bob);
    world.store();
    const stored = [
      { reaction: '❤', accounts: [ann] },
      { reaction: '❤\ufe0f', accounts: [bob, ann] },
    ];
    const row = world.rows.get(`${rowPrefix.amended}${conversation}/1`) ?? new Uint8Array();
    t.same(amendedMessageRow.decode(`${conversation}/1`, row)?.reactions, stored, 'stored as on older nodes');
    t.same(shown(), [{ reaction: '❤', accounts: [ann, bob] }]);
    world.raw(react(ofAnn, '❤', false), bob);
    t.same(shown(), [{ reaction: '❤', accounts: [ann] }]);
    world.raw(react(ofAnn, '❤\ufe0f', false), ann);
    t.same(shown(), []);
    t.end();
  },
);

t.test('react: the total number of reactions to a message is limited', (t) => {
  const { world, ofAnn } = team();
  for (let at = 0; at < limits.reactersPerMessage; at++) {
    const account = world.register(`user${at}`);
    world.raw({ kind: 'join-group', name: 'team', seen: null, create: false, passwordHash: null }, account);
    t.equal(said(world.raw(react(ofAnn, 'ok'), account)), 'amended');
  }
  const late = world.register('late');
  world.raw({ kind: 'join-group', name: 'team', seen: null, create: false, passwordHash: null }, late);
  t.equal(said(world.raw(react(ofAnn, 'ok'), late)), 'TOO_MANY_REACTIONS');
  t.end();
});

t.test(
  'amendments: a retry returns the first result, even if the gateway no longer finds the message',
  (t) => {
    const { world, ofAnn } = team();
    world.numbered(1, 1, { kind: 'login', account: ofAnn.from, credential: 1 });
    const first = world.numbered(1, 2, edit(ofAnn, 'once'));
    t.equal(revisionOf(first), 1);
    const again = world.numbered(1, 2, edit({ ...ofAnn, index: 0, from: 0 }, 'once'));
    t.same(again.result, first.result);
    t.same(again.events, []);
    t.equal(said(world.numbered(1, 2, edit(ofAnn, 'another'))), 'CONFLICT');
    t.end();
  },
);

t.test('amendments: survive a restart and are deleted with their conversation', async (t) => {
  const { world, ann, bob, ofAnn, ofBob, direct } = team();
  for (const [command, by] of [
    [edit(ofAnn, 'better'), ann],
    [react(ofAnn, '👍'), bob],
    [react(ofBob, 'ok'), ann],
    [edit(direct, 'between you and me'), ann],
  ] as const) {
    world.raw(command, by);
  }
  const before = world.machine.digest();
  const amended = world.machine.amended(ofAnn.conversation, 1);
  await world.reload();
  t.equal(world.machine.digest(), before);
  t.match(world.machine.amended(ofAnn.conversation, 1), { ...amended });
  t.match(world.machine.amendmentsOf(ofAnn.conversation), { lastRevision: 3 });
  world.raw({ kind: 'delete-group', name: 'team' }, ann);
  world.store();
  t.equal(world.machine.amendmentsOf(ofAnn.conversation), undefined);
  t.same([...world.rows.keys()].filter((key) => key.startsWith('e/') || key.startsWith('v/')).sort(), [
    `e/${direct.conversation}/1`,
    `v/${direct.conversation}`,
  ]);
  t.same(
    [...world.streams.keys()].filter((stream) => stream.endsWith('~')),
    [`${direct.conversation}~`],
  );
  t.end();
});

t.test('amendments: loading reports a row without its conversation as damage', async (t) => {
  const { world, ann, ofAnn } = team();
  world.raw(edit(ofAnn, 'better'), ann);
  world.store();
  world.rows.delete(`v/${ofAnn.conversation}`);
  await t.rejects(world.reload(), { code: 'DATA_DAMAGED', message: /e\/g:/ });
});

t.test('amendments: loading reports a row that is cut, too long or newer as damage', async (t) => {
  const { world, ann, ofAnn } = team();
  world.raw(react(ofAnn, '👍'), ann);
  world.store();
  const key = `e/${ofAnn.conversation}/${ofAnn.sequence}`;
  const value = world.rows.get(key) ?? new Uint8Array(0);
  const cut = Array.from(value, (_, length) => value.slice(0, length));
  const noText = value.map((byte) => (byte === 0xf0 ? 0xff : byte));
  for (const bad of [...cut, noText, Uint8Array.of(...value, 0), Uint8Array.of(9, ...value.slice(1))]) {
    world.rows.set(key, bad);
    await t.rejects(world.reload(), { code: 'DATA_DAMAGED', message: key });
  }
  world.rows.set(key, value);
  await t.resolves(world.reload());
});

t.test('amendments: commands survive encoding and decoding and require data format 2', (t) => {
  const { ofAnn } = team();
  const commands: readonly Command[] = [
    edit(ofAnn, 'ä👍'),
    { kind: 'delete-message', message: ofAnn },
    react(ofAnn, '👍'),
    react(ofAnn, '👍', false),
  ];
  for (const command of commands) {
    const proposal = { numbering: numbering(1, 2), actor: null, command };
    t.same(decodeProposal(encodeProposal(proposal)), proposal);
    t.equal(formatOf(command), 2);
  }
  t.equal(formatOf({ kind: 'logout' }), 1);
  t.end();
});
