/**
 * Reads lists that are sorted by name, in pages: a long list, or many short ones, would hold up the node until it loses its leadership.
 * Each page starts after the last name of the previous one, so no copy of the list is kept. Entries that do not change appear exactly once.
 */
import { CodedError } from '../../base/errors.ts';
import { firstAbove } from '../../base/sorted.ts';
import type { TurnQueue } from '../../base/turn-queue.ts';
import { foldName } from '../../chat/names/names.ts';
import type { NamePage } from '../../protocol/operations.ts';
import type { Success } from '../../protocol/requests.ts';

/** More entries than fit a frame, so that a list that fits one is a single reply. */
export const pageItems = 2_500;
/** With a longer queue, a list of several pages would outlast the client's timeout. */
export const maxWaitingLists = 64;

interface Named {
  readonly name: string;
}

export interface NameList<Item extends Named> {
  /** In the order of folded names. */
  readonly items: readonly Item[];
  /** Only the items whose folded names begin so. */
  readonly prefix?: string;
  /** A search filter. Do not use it to hide items: page sizes would reveal them. Leave those out of `items`. */
  readonly matches?: (item: Item) => boolean;
  readonly answer: (items: readonly Item[]) => Success;
}

/** A list without `prefix` and `matches` needs to contain only the first `count` items after that name. */
export interface ListWindow {
  readonly after: string;
  readonly count: number;
}

type ListReader<Item extends Named> = (window: ListWindow) => NameList<Item>;

export interface ListPage {
  readonly value: Success;
  readonly more: boolean;
}

/** Shared by all list requests of a node. Together they read at most about two pages in one turn of the event loop. */
export class ListPager {
  readonly #turns: Pick<TurnQueue, 'wait' | 'waiting'>;
  /** Items that were read without waiting, since a list last had its turn. */
  #spent = 0;

  constructor(turns: Pick<TurnQueue, 'wait' | 'waiting'>) {
    this.#turns = turns;
  }

  /** `read` returns the list as it is now. Throws `CodedError` BUSY, and what `read` throws. */
  async *pages<Item extends Named>(
    read: ListReader<Item>,
    { after, limit = Number.POSITIVE_INFINITY }: NamePage,
  ): AsyncGenerator<ListPage, void, void> {
    let missing = limit;
    let page = nextPage(read, after, missing);
    // A search with few hits reads every page, whatever its limit.
    const isLong = page.hasMore && (limit > pageItems || page.list.matches !== undefined);
    if (isLong && this.#turns.waiting >= maxWaitingLists) throw new CodedError('BUSY');
    if (this.#spent + page.items.length < pageItems) this.#spent += page.items.length;
    else {
      await this.#nextTurn();
      page = nextPage(read, after, missing);
    }
    let listed: readonly Item[] = [];
    for (;;) {
      const { list, items, hasMore } = page;
      const found = list.matches === undefined ? items : items.filter(list.matches).slice(0, missing);
      listed = listed.concat(found);
      missing -= found.length;
      if (!hasMore || missing === 0) return yield { value: list.answer(listed), more: false };
      if (listed.length >= pageItems) {
        yield { value: list.answer(listed), more: true };
        listed = [];
      }
      await this.#nextTurn();
      page = nextPage(read, items.at(-1)?.name, missing);
    }
  }

  async #nextTurn(): Promise<void> {
    await this.#turns.wait();
    this.#spent = 0;
  }
}

function nextPage<Item extends Named>(read: ListReader<Item>, after: string | undefined, missing: number) {
  const count = Math.min(pageItems, missing);
  // One more tells whether the list goes on.
  const list = read({ after: after ?? '', count: count + 1 });
  const { items, prefix = '' } = list;
  const last = foldName(after ?? '');
  const from = firstAbove(items, ({ name }) => foldName(name) > last && foldName(name) >= prefix);
  const to = firstAbove(items, ({ name }) => foldName(name).slice(0, prefix.length) > prefix);
  const end = from + (list.matches === undefined ? count : pageItems);
  return { list, items: items.slice(from, Math.min(to, end)), hasMore: end < to };
}
