/** Topics, moderators, pins and invitation links. They have a row of their own, since every message rewrites that of its conversation. */
import type { ChangeSet } from '../rows/changes.ts';
import { detailsRow } from '../rows/conversation-rows.ts';
import { PackedTable } from '../rows/packed-table.ts';
import type { ConversationDetails, DetailsView } from '../vocabulary/group-types.ts';
import type { AccountId, ConversationId } from '../vocabulary/types.ts';

const none = {
  topic: '',
  topicBy: 0,
  topicMs: 0,
  description: '',
  moderators: [],
  pins: [],
  links: [],
  timePeaks: [],
} as const;

/** The methods that remove something write no row if there is nothing to remove: entries of older formats call them too. */
export class Details extends PackedTable<ConversationDetails> implements DetailsView {
  constructor(changes: ChangeSet) {
    super(changes, detailsRow);
  }

  of(conversation: ConversationId): ConversationDetails {
    return this.get(conversation) ?? { conversation, ...none };
  }

  /** Returns a version of `of` that later changes do not affect. */
  frozen(): Details['of'] {
    const rows = this.copy();
    return (conversation) => rows.get(conversation) ?? { conversation, ...none };
  }

  change(conversation: ConversationId, change: Partial<Omit<ConversationDetails, 'conversation'>>): void {
    this.put({ ...this.of(conversation), ...change });
  }

  /** Removes the pins of the messages `from` to `to`. */
  unpin(conversation: ConversationId, from: number, to = from): void {
    const { pins } = this.of(conversation);
    const kept = pins.filter(({ sequence }) => sequence < from || sequence > to);
    if (kept.length < pins.length) this.change(conversation, { pins: kept });
  }

  removeModerator(conversation: ConversationId, account: AccountId): void {
    const { moderators } = this.of(conversation);
    if (!moderators.includes(account)) return;
    this.change(conversation, { moderators: moderators.filter((other) => other !== account) });
  }

  revokeLinks(conversation: ConversationId): void {
    if (this.of(conversation).links.length > 0) this.change(conversation, { links: [] });
  }
}
