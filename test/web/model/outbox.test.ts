import t from 'tap';
import {
  applyOwnMessage,
  applyReceipt,
  applySessionLoss,
  decodeOutbox,
  encodeOutbox,
  entriesToSend,
  maxOutbox,
} from '../../../src/web/model/outbox.ts';
import { outboxEntry } from './samples.ts';

const said = { conversation: 'd:1:2', sequence: 7, to: 'bob', text: 'hi' };

t.test(
  'outbox: removes an entry when both its receipt and its message have arrived, in either order',
  async (t) => {
    const sent = [outboxEntry({ number: 3, state: { kind: 'sent' } })];
    const held = applyReceipt(sent, 'k1', said, false);
    t.equal(held[0]?.state.kind, 'committed');
    t.same(applyOwnMessage(held, said), []);

    const told = applyOwnMessage(sent, said);
    t.equal(told[0]?.claimed, 7, 'the message arrived before the receipt, and is shown instead of the entry');
    t.same(applyReceipt(told, 'k1', said, true), []);
  },
);

t.test('outbox: matches two entries with equal text to different messages', async (t) => {
  const sent = ['k1', 'k2'].map((key) => outboxEntry({ key, state: { kind: 'sent' } }));
  const one = applyOwnMessage(sent, said);
  t.same(
    one.map(({ claimed }) => claimed),
    [7, null],
  );
  const same = applyOwnMessage(one, said);
  t.equal(same, one, 'a repeated message changes nothing');
  const two = applyOwnMessage(one, { ...said, sequence: 8 });
  t.same(
    two.map(({ claimed }) => claimed),
    [7, 8],
  );
});

t.test('outbox: the same text sent from another device does not confirm an entry', async (t) => {
  const sent = [outboxEntry({ state: { kind: 'sent' } })];
  const claimed = applyOwnMessage(sent, said);
  const held = applyReceipt(claimed, 'k1', { ...said, sequence: 9 }, false);
  t.equal(held[0]?.claimed, null, 'the entry is shown again until message 9 arrives');
  t.same(applyOwnMessage(held, { ...said, sequence: 9 }), []);
  const waiting = [outboxEntry()];
  t.equal(applyOwnMessage(waiting, said), waiting, 'an unsent entry matches no message');
});

t.test(
  'outbox: after a reload, sent entries are repeated first, in the order of their numbers',
  async (t) => {
    const entries = [
      outboxEntry({ key: 'a' }),
      outboxEntry({ key: 'b', number: 5, state: { kind: 'sent' } }),
      outboxEntry({ key: 'c', number: 4, state: { kind: 'sent' } }),
      outboxEntry({ key: 'd', state: { kind: 'refused', code: 'UNKNOWN_USER', text: '' } }),
      outboxEntry({ key: 'e', state: { kind: 'committed', conversation: 'd:1:2', sequence: 1 } }),
    ];
    const kept = decodeOutbox(encodeOutbox('s1', entries), 's1');
    t.same(
      kept.map(({ key }) => key),
      ['a', 'b', 'c', 'd'],
    );
    t.same(
      entriesToSend(kept).map(({ key }) => key),
      ['c', 'b', 'a'],
    );
  },
);

t.test('outbox: in another session, sent entries are unknown and not repeated automatically', async (t) => {
  const entries = [outboxEntry({ key: 'a' }), outboxEntry({ key: 'b', number: 5, state: { kind: 'sent' } })];
  const kept = decodeOutbox(encodeOutbox('s1', entries), 's2');
  t.same(
    kept.map(({ state }) => state.kind),
    ['waiting', 'unknown'],
  );
  t.same(
    entriesToSend(kept).map(({ key }) => key),
    ['a'],
  );
  t.same(applySessionLoss(entries), kept);
});

t.test(
  'outbox: ignores invalid stored data, does not store files, and limits the number of entries',
  async (t) => {
    for (const wrong of [null, '', '{', '[]', '{"v":2}', '{"v":1,"session":"s1","entries":7}']) {
      t.same(decodeOutbox(wrong, 's1'), [], `${wrong}`);
    }
    const file = outboxEntry({ body: { kind: 'file', name: 'a', bytes: 1, done: 0 } });
    t.same(decodeOutbox(encodeOutbox('s1', [file]), 's1'), []);
    const many = Array.from({ length: maxOutbox + 5 }, (_, at) => outboxEntry({ key: `${at}` }));
    t.equal(decodeOutbox(encodeOutbox('s1', many), 's1').length, maxOutbox);
  },
);

t.test('outbox: after a lost session, only an incomplete upload is repeated automatically', async (t) => {
  const uploads = [9, 10].map((done) =>
    outboxEntry({ body: { kind: 'file', name: 'a', bytes: 10, done }, state: { kind: 'sent' } }),
  );
  t.same(
    applySessionLoss(uploads).map(({ state }) => state.kind),
    ['waiting', 'unknown'],
  );
});
