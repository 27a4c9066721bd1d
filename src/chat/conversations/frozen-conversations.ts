import { assert } from '../../base/assert.ts';
import type { FrozenConversation, FrozenList, FrozenLobby } from '../vocabulary/frozen-state.ts';
import type { Group, Lobby } from './conversation.ts';

/** A copy of groups with their cursors. It is made in one turn, which takes no time for each member. */
export function frozenGroups(groups: readonly Group[]): FrozenList {
  const copies = groups.map(({ id, firstSequence, lastSequence, memberRows }) => ({
    id,
    firstSequence,
    lastSequence,
    members: memberRows.copy(),
  }));
  return {
    at(position): FrozenConversation {
      const copy = copies[position];
      assert(copy !== undefined, 'the position is in the list');
      const { members, ...conversation } = copy;
      return { ...conversation, memberships: members.all() };
    },
  };
}

export function frozenLobby({ id, firstSequence, lastSequence, memberRows }: Lobby): FrozenLobby {
  const readers = memberRows.copy();
  return { id, firstSequence, lastSequence, membership: (account) => readers.get(account) };
}
