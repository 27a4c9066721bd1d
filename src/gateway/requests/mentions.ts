/** Finds the accounts that a text mentions. */
import type { AccountId } from '../../chat/vocabulary/types.ts';
import type { ChatView } from '../../chat/vocabulary/view.ts';
import { findMentions } from '../../protocol/mentions.ts';
import { preparedName } from './name-preparation.ts';

export interface Mentions {
  readonly accounts: readonly AccountId[];
  readonly all: boolean;
}

export function mentionsIn(view: Pick<ChatView, 'accountByName'>, text: string): Mentions {
  const mentions = findMentions(text);
  const accounts = new Set<AccountId>();
  for (const { names } of mentions) {
    const [account] = names.flatMap((name) => view.accountByName(preparedName(name)) ?? []);
    if (account !== undefined) accounts.add(account.id);
  }
  return { accounts: [...accounts], all: mentions.some(({ isEveryone }) => isEveryone) };
}
