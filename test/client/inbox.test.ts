import t from 'tap';
import { Inbox, maxKnownConversations, maxQueuedEvents } from '../../src/client/inbox.ts';
import type { AmendedEntry, MessageEntry } from '../../src/protocol/requests.ts';

function message(sequence: number, index: number): MessageEntry {
  const names = { from: 'ann', to: 'bob', text: `m${sequence}` };
  return { conversation: 'd:1:2', sequence, index, number: sequence, sentMs: 0, ...names };
}

function amended(revision: number, index: number): AmendedEntry {
  const place = { conversation: 'd:1:2', sequence: 1, by: 'ann', amendedMs: 0 };
  return { ...place, revision, index, text: `r${revision}`, editedMs: 0 };
}

function inbox() {
  const heard: string[] = [];
  let drains = 0;
  const made = new Inbox({
    onHandled: () => undefined,
    onAmended: ({ revision }) => heard.push(`r${revision}`),
    onOverflow: () => undefined,
    onDrained: () => {
      drains += 1;
    },
    later: setImmediate,
  });
  return { inbox: made, heard, drains: () => drains };
}

t.test(
  'inbox: delivers amendments once, in log order, after the handler of the preceding message',
  async (t) => {
    const { inbox: box, heard } = inbox();
    const done: (() => void)[] = [];
    box.setHandler(({ text }) => {
      heard.push(text);
      return new Promise((resolve) => done.push(resolve));
    });
    box.receiveMessage(message(1, 10));
    box.receiveAmendment(amended(1, 11));
    box.receiveAmendment(amended(1, 11));
    box.receiveMessage(message(2, 12));
    t.same(heard, ['m1'], 'the first message is being handled');
    t.equal(box.received, 12);
    done.shift()?.();
    await new Promise(setImmediate);
    t.same(heard, ['m1', 'r1', 'm2']);
    t.equal(box.handled, 11);
    // A new connection delivers again from an earlier cursor.
    box.deliveryBegins();
    box.receiveAmendment(amended(1, 11));
    box.receiveAmendment(amended(3, 14));
    done.shift()?.();
    await new Promise(setImmediate);
    t.same(heard, ['m1', 'r1', 'm2', 'r3']);
    t.equal(box.cursor, 14);
  },
);

t.test('inbox: the cursor advances when a message is handled, not when it is received', async (t) => {
  const { inbox: box } = inbox();
  const done: (() => void)[] = [];
  const handled = async (): Promise<void> => {
    done.shift()?.();
    await new Promise(setImmediate);
  };
  box.setHandler(() => new Promise((resolve) => done.push(resolve)));
  box.receiveMessage(message(1, 10));
  box.receiveMessage(message(2, 12));
  t.equal(box.cursor, undefined, 'no message is handled yet');
  await handled();
  t.equal(box.cursor, 10);
  await handled();
  t.equal(box.cursor, 12);
  box.caughtUpTo(15);
  t.equal(box.cursor, 15, 'the entries between concern other users');
  // A restarted program resumes from its stored cursor.
  box.reset(12);
  box.receiveMessage(message(3, 17));
  t.equal(box.cursor, 12);
  await handled();
  t.equal(box.cursor, 17);
});

t.test('inbox: without a message handler, delivers amendments until a message is queued before them', (t) => {
  const { inbox: box, heard } = inbox();
  box.receiveAmendment(amended(1, 5));
  box.receiveMessage(message(1, 6));
  box.receiveAmendment(amended(2, 7));
  t.same(heard, ['r1']);
  box.setHandler(({ text }) => void heard.push(text));
  t.same(heard, ['r1', 'm1', 'r2']);
  t.end();
});

t.test(
  'inbox: drops an amendment after the queue has overflowed, and accepts it when it is delivered again',
  (t) => {
    const { inbox: box, heard, drains } = inbox();
    for (let at = 1; at <= maxQueuedEvents + 1; at++) box.receiveMessage(message(at, at));
    box.receiveAmendment(amended(1, maxQueuedEvents + 2));
    t.equal(box.received, maxQueuedEvents, 'delivery continues after the last queued message');
    box.setHandler(() => undefined);
    t.equal(drains(), 1);
    box.receiveAmendment(amended(2, maxQueuedEvents + 3));
    box.caughtUpTo(maxQueuedEvents + 4);
    t.same([heard, box.cursor, box.caughtUp], [[], maxQueuedEvents, false], 'the old connection is ignored');
    box.deliveryBegins();
    box.receiveAmendment(amended(1, maxQueuedEvents + 2));
    t.same(heard, ['r1'], 'it was not recorded as received before');
    t.end();
  },
);

t.test('inbox: without a handler, a backlog that overflows the queue counts as caught up', async (t) => {
  const reported: boolean[] = [];
  const ignore = (): void => undefined;
  const onHandled = (): void => void reported.push(inbox.caughtUp);
  const inbox = new Inbox({
    onHandled,
    onAmended: ignore,
    onOverflow: ignore,
    onDrained: ignore,
    later: ignore,
  });
  for (let n = 1; n <= maxQueuedEvents + 1; n++) inbox.receiveMessage(message(n, n));
  t.same(reported, [true]);
});

t.test('inbox: drops a repeated amendment of a conversation that it has forgotten', async (t) => {
  const { inbox: box, heard } = inbox();
  box.receiveAmendment(amended(1, 1));
  for (let other = 0; other < maxKnownConversations; other++)
    box.receiveAmendment({ ...amended(1, 2 + other), conversation: `g:${other}` });
  heard.length = 0;
  box.receiveAmendment(amended(1, 1));
  box.receiveAmendment(amended(2, 2 * maxKnownConversations));
  t.same(heard, ['r2']);
});
