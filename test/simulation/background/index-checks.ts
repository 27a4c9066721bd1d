/** Compares an index with the messages of its node. */
import type { MessageEntry } from '../../../src/protocol/requests.ts';
import type { IndexFile } from '../../../src/search/index-file.ts';
import { scopesOf } from '../../../src/search/scopes.ts';
import { readWords } from '../../../src/search/words.ts';

/** The current form of all messages, by conversation. */
export type Messages = ReadonlyMap<string, readonly MessageEntry[]>;

/** Describes the differences. */
export function* compareIndex(index: IndexFile, messages: Messages): Generator<string> {
  for (const [conversation] of index.readProgress())
    if (!messages.has(conversation)) yield `has ${conversation}, which is deleted`;
  for (const [conversation, all] of messages) {
    const question = {
      scopes: scopesOf(conversation),
      also: [],
      conversation,
      before: null,
      limit: Infinity,
    };
    const find = (typed: string): ReadonlySet<number> =>
      new Set(index.find({ ...question, words: readWords(typed) }).map(({ sequence }) => sequence));
    const kept = all.filter(({ deleted }) => deleted !== true);
    for (const sequence of find('').difference(new Set(kept.map((message) => message.sequence))))
      yield `has message ${sequence} of ${conversation}, which is deleted or expired`;
    for (const { sequence, text, file } of kept) {
      if (!find(`"${file?.name ?? text}"`).has(sequence))
        yield `does not find message ${sequence} of ${conversation} by its text`;
    }
  }
}
