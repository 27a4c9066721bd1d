/** The fields of the search as a request. */
import type { FindRequest } from '../../protocol/operations.ts';

/** An empty text: no filter. */
export interface SearchForm {
  readonly text: string;
  readonly from: string;
  readonly conversation: string;
  /** Local days as `yyyy-mm-dd`, both included. */
  readonly firstDay: string;
  readonly lastDay: string;
  readonly hasFile: boolean;
}

export const emptySearch: SearchForm = {
  text: '',
  from: '',
  conversation: '',
  firstDay: '',
  lastDay: '',
  hasFile: false,
};

/** Null: nothing to search for. */
export function toFindRequest({
  text,
  from,
  conversation,
  firstDay,
  lastDay,
  hasFile,
}: SearchForm): FindRequest | null {
  // Not positive without a date, and while its year is being typed.
  const since = Date.parse(`${firstDay}T00:00:00`);
  const until = Date.parse(`${lastDay}T24:00:00`);
  const filters = {
    ...(from === '' ? {} : { from }),
    ...(since > 0 ? { since } : {}),
    ...(until > 0 ? { until } : {}),
    ...(hasFile ? { hasFile } : {}),
  };
  if (text === '' && Object.keys(filters).length === 0) return null;
  return { op: 'find', text, ...filters, ...(conversation === '' ? {} : { with: conversation }) };
}
