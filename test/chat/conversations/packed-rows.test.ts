import t from 'tap';
import { ChangeSet } from '../../../src/chat/rows/changes.ts';
import { amendedMessageRow } from '../../../src/chat/rows/conversation-rows.ts';
import { PackedTable } from '../../../src/chat/rows/packed-table.ts';

t.test('packed table: a row reads as it is stored, whatever was read before', async (t) => {
  const table = new PackedTable(new ChangeSet(), amendedMessageRow);
  const row = {
    conversation: 'g:1',
    revision: 1,
    textRevision: 0,
    editedMs: 0,
    isDeleted: false,
    reactionRevision: 1,
  };
  table.put({ ...row, sequence: 1, reactions: [] });
  table.put({ ...row, sequence: 2, reactions: [{ reaction: '\ud83d', accounts: [1] }] });
  const first = table.get('g:1/2');
  table.get('g:1/1');
  t.strictSame(first, table.get('g:1/2'));
});
