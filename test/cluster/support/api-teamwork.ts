/** The operations about profiles, private groups, threads and pins. Successive requests of a person go to different nodes. */
import type { Test } from 'tap';
import type { Person } from './api-person.ts';

export async function useProfiles(t: Test, ann: Person, bob: Person): Promise<void> {
  await ann.get('setStatus', { body: { text: 'On holiday', emoji: '🌴' } });
  await ann.get('setStatus', { body: { emoji: '', quietUntilMs: 5 } });
  t.strictSame(await bob.get('people', { query: { user: 'ANN' } }), {
    people: [{ name: 'ann', displayName: 'Ann', statusText: 'On holiday', quietUntilMs: 5 }],
  });
  const params = { user: 'ann' };
  const largest = `/9j/${'A'.repeat(47_996)}`;
  for (const [type, picture] of [
    ['image/webp', btoa('RIFF\xff\xff\xff\xffWEBPVP8 ')],
    ['image/jpeg', largest],
    ['', ''],
  ]) {
    await ann.get('setPicture', { body: { picture } });
    t.strictSame(await bob.get('picture', { params }), { type, picture });
  }
  for (const picture of [btoa('<svg onload="x"/>'), `${largest}AAAA`, '/9j/?!?!']) {
    t.equal((await ann.ask('setPicture', { body: { picture } })).json.code, 'BAD_PICTURE');
  }
}

export async function usePrivateGroup(t: Test, ann: Person, bob: Person): Promise<void> {
  const { conversation } = await ann.get('createGroup', { body: { group: 'board', private: true } });
  const params = { group: 'board' };
  await ann.get('describeGroup', { params, body: { topic: 'Budget' } });
  t.notMatch(JSON.stringify(await bob.get('groups')), 'board');
  const code = 'c'.repeat(32);
  await ann.get('createGroupLink', { params, body: { code } });
  await bob.get('joinByLink', { body: { conversation, code } });
  t.match(await bob.get('groups'), { groups: [{ name: 'board', private: true, topic: 'Budget' }] });
  await ann.get('setModerator', { params: { ...params, user: 'bob' }, body: { moderator: true } });
  t.match(await bob.get('members', { params }), { members: [{ owner: true }, { moderator: true }] });
  await bob.get('revokeGroupLinks', { params });
  await bob.get('leaveGroup', { params });
  t.equal((await bob.ask('joinByLink', { body: { conversation, code } })).json.code, 'INVITATION_INVALID');
  await ann.get('setGroupPrivate', { params, body: { private: false } });
  t.match(await bob.get('groups'), { groups: [{ name: 'board', joined: false }] });
  await ann.get('deleteGroup', { params });
}

export async function useThreads(t: Test, ann: Person, bob: Person): Promise<void> {
  const opened = await ann.get('openConversation', { body: { users: 'bob eve' } });
  t.strictSame(await bob.get('openConversation', { body: { users: 'Eve, ann' } }), opened);
  const params = { conversation: String(opened.conversation) };
  const root = { ...params, sequence: 1 };
  await ann.get('sendMessage', { params, body: { text: 'lunch?' } });
  await bob.get('sendMessage', { params, body: { text: 'yes', thread: 1 } });
  t.match(await ann.get('thread', { params: root }), {
    messages: [{ replies: { count: 1, users: ['bob'] } }, { text: 'yes', replyTo: 1, thread: 1 }],
  });
  t.match(await ann.get('threads'), { threads: [{ root: { text: 'lunch?' }, unread: 1 }] });
  await ann.get('markThread', { params: root, body: { read: 2 } });
  t.has(await ann.get('threads'), { threads: [{ read: 2, unread: 0 }] });
  await bob.get('pin', { params: root });
  t.match(await ann.get('pins', { params }), { messages: [{ sequence: 1, pinned: true }] });
  await ann.get('unpin', { params: root });
  t.strictSame(await bob.get('pins', { params }), { messages: [] });
  await ann.get('setPreferences', { params, body: { notify: 'none' } });
  t.has(await ann.get('conversations'), {
    conversations: [{ unread: 0, people: ['bob', 'eve'], preferences: { notify: 'none', favourite: false } }],
  });
  t.equal((await ann.ask('setPreferences', { params, body: { notify: 'loud' } })).json.code, 'BAD_REQUEST');
}
