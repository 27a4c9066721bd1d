/** Compares an index with the messages of its node. */
import type { MessageEntry } from '../../../src/protocol/requests.ts';
import type { SearchIndex } from '../../../src/search/ports.ts';
import { scopesOf } from '../../../src/search/scopes.ts';
import { readWords } from '../../../src/search/words.ts';

/** The current form of all messages, by conversation. */
export type Messages = ReadonlyMap<string, readonly MessageEntry[]>;

/** Describes the differences. */
export async function* compareIndex(index: SearchIndex, messages: Messages): AsyncGenerator<string> {
  for (const [conversation] of await index.readProgress())
    if (!messages.has(conversation)) yield `has ${conversation}, which is deleted`;
  for (const [conversation, all] of messages) {
    const question = {
      scopes: scopesOf(conversation),
      also: [],
      conversation,
      before: null,
      limit: Infinity,
    };
    const find = async (typed: string): Promise<ReadonlySet<number>> =>
      new Set((await index.find({ ...question, words: readWords(typed) })).map(({ sequence }) => sequence));
    const kept = all.filter(({ deleted }) => deleted !== true);
    for (const sequence of (await find('')).difference(new Set(kept.map((message) => message.sequence))))
      yield `has message ${sequence} of ${conversation}, which is deleted or expired`;
    for (const { sequence, text, file } of kept) {
      if (!(await find(`"${file?.name ?? text}"`)).has(sequence))
        yield `does not find message ${sequence} of ${conversation} by its text`;
    }
  }
}
