/** The settings of members for their conversations. A row exists only while one of them differs from its default. */
import { flag, integer, oneOf, record, text } from '../codecs/fields.ts';
import type { ChangeSet } from '../rows/changes.ts';
import { PackedTable } from '../rows/packed-table.ts';
import { rowPrefix } from '../rows/row-codec.ts';
import { type RowType, rowType } from '../rows/table.ts';
import type { FrozenState } from '../vocabulary/frozen-state.ts';
import type { Preferences, PreferencesView } from '../vocabulary/profile-types.ts';
import type { AccountId, ConversationId } from '../vocabulary/types.ts';

interface Member {
  readonly conversation: ConversationId;
  readonly account: AccountId;
}

interface PreferencesData extends Member {
  readonly preferences: Preferences;
}

const defaults: Preferences = {
  notify: 'default',
  favourite: false,
  section: '',
  hiddenAt: 0,
  unreadFrom: 0,
};

export const notifyLevel = oneOf('default', 'all', 'mentions', 'none');

export const preferencesRow: RowType<string, PreferencesData> = rowType({
  prefix: rowPrefix.preferences,
  idOf,
  parseId(id) {
    const [conversation = '', account] = id.split('/');
    return { conversation, account: Number(account) };
  },
  fields: {
    preferences: record({
      notify: notifyLevel,
      favourite: flag(),
      section: text,
      hiddenAt: integer,
      unreadFrom: integer,
    }),
  },
});

function idOf({ conversation, account }: Member): string {
  return `${conversation}/${account}`;
}

export class MemberPreferences extends PackedTable<PreferencesData> implements PreferencesView {
  constructor(changes: ChangeSet) {
    super(changes, preferencesRow);
  }

  of(account: AccountId, conversation: ConversationId): Preferences | undefined {
    return this.get(idOf({ conversation, account }))?.preferences;
  }

  frozen(): FrozenState['preferencesIn'] {
    const rows = this.copy();
    return (conversation) => rows.values(`${conversation}/`);
  }

  /** Returns all preferences after the change. */
  change(account: AccountId, conversation: ConversationId, change: Partial<Preferences>): Preferences {
    const preferences = { ...defaults, ...this.of(account, conversation), ...change };
    const isDefault = Object.entries(defaults).every(
      ([key, value]) => Reflect.get(preferences, key) === value,
    );
    if (isDefault) this.remove(account, conversation);
    else this.put({ conversation, account, preferences });
    return preferences;
  }

  remove(account: AccountId, conversation: ConversationId): void {
    this.delete(idOf({ conversation, account }));
  }
}
