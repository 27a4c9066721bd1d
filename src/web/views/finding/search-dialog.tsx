/** Full-text search. */

import type { JSX } from 'preact';
import { useId, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { compareNames, isStored, sortConversations } from '../../model/conversations.ts';
import { isCharacter, isComposing } from '../../model/keys.ts';
import type { SearchForm } from '../../model/search-query.ts';
import { emptySearch, toFindRequest } from '../../model/search-query.ts';
import type { Catalogue } from '../../texts/en.ts';
import { useSelect, useTexts, useViewContext } from '../context.ts';
import { DialogFrame } from '../controls/dialog-frame.tsx';
import { Check, Choice } from '../controls/form.tsx';
import { titleOf } from '../labels.ts';
import { MessageCard } from '../messages/message-card.tsx';
import { PeoplePicker, PersonChip } from '../people/people-picker.tsx';
import { type SearchResults, useSearch } from './use-search.ts';

export function SearchDialog(): JSX.Element {
  const texts = useTexts();
  const [form, setForm] = useState(emptySearch);
  const { found, error, isSearching, search, loadMore } = useSearch();
  const keys = useResultKeys(isSearching);
  const change = (fields: Partial<SearchForm>): void => {
    const next = { ...form, ...fields };
    setForm(next);
    search(toFindRequest(next));
  };
  return (
    <DialogFrame title={texts.search.title} size="large">
      <input
        ref={keys.field}
        type="search"
        aria-label={texts.search.hint}
        placeholder={texts.search.hint}
        autofocus
        onInput={(event) => change({ text: event.currentTarget.value.trim() })}
        onKeyDown={keys.inField}
      />
      <SearchFilters form={form} onChange={change} />
      <p class="hint" role="status">
        {isSearching ? texts.search.searching : foundText(found, texts)}
      </p>
      <p class="error" role="alert">
        {error}
      </p>
      <ul class="results" ref={keys.list} onKeyDown={keys.inList}>
        {found?.messages.map((message) => (
          <li key={`${message.conversation} ${message.sequence}`}>
            <MessageCard message={message} query={form.text} />
          </li>
        ))}
      </ul>
      {found !== null && found.next !== null && (
        <button type="button" onClick={loadMore}>
          {texts.search.more}
        </button>
      )}
    </DialogFrame>
  );
}

/** Keyboard navigation: Enter or an arrow moves from the field to the results, arrows between them, letters back to the field. */
function useResultKeys(isSearching: boolean) {
  const field = useRef<HTMLInputElement>(null);
  const list = useRef<HTMLUListElement>(null);
  const isAwaited = useRef(false);
  const enter = (): void => {
    const first = list.current?.querySelector<HTMLElement>('.card-link') ?? null;
    // Results may follow while the search index catches up.
    if (!isAwaited.current || isSearching || first === null) return;
    isAwaited.current = false;
    if (document.activeElement === field.current) first.focus();
  };
  useLayoutEffect(enter);
  const inField = (event: KeyboardEvent): void => {
    if (isComposing(event)) return;
    isAwaited.current = event.key === 'Enter' || event.key === 'ArrowDown';
    if (!isAwaited.current) return;
    event.preventDefault();
    enter();
  };
  const inList = (event: KeyboardEvent): void => {
    if (isCharacter(event)) field.current?.focus();
    const step = { ArrowUp: -1, ArrowDown: 1 }[event.key];
    if (step === undefined) return;
    event.preventDefault();
    const stops: (Element | null)[] = [
      field.current,
      ...(list.current?.querySelectorAll('.card-link') ?? []),
    ];
    const next = stops[stops.indexOf(document.activeElement) + step];
    if (next instanceof HTMLElement) next.focus();
  };
  return { field, list, inField, inList };
}

function foundText(found: SearchResults | null, { search }: Catalogue): string {
  if (found === null) return '';
  const { length } = found.messages;
  const counted = length === 0 ? search.nothing : search.found(length);
  return found.complete ? counted : `${counted} ${search.incomplete}`;
}

function SearchFilters({
  form,
  onChange,
}: {
  readonly form: SearchForm;
  readonly onChange: (fields: Partial<SearchForm>) => void;
}): JSX.Element {
  const context = useViewContext();
  const { app, texts } = context;
  const words = texts.search;
  const id = useId();
  const places = useMemo(() => {
    const { conversations, openId } = app.store.state;
    const stored = sortConversations(conversations)
      .filter(isStored)
      .sort((a, b) => Number(b.id === openId) - Number(a.id === openId));
    return stored.map(
      (each) => [each.kind === 'lobby' ? each.name : each.id, titleOf(each, context)] as const,
    );
  }, [context]);
  return (
    <div class="filters">
      <AuthorFilter from={form.from} onChoose={(from) => onChange({ from })} />
      <Choice
        label={words.place}
        value={form.conversation}
        choices={[['', words.anywhere], ...places]}
        onChoose={(conversation) => onChange({ conversation })}
      />
      {(['firstDay', 'lastDay'] as const).map((day) => (
        <div class="field" key={day}>
          <label for={id + day}>{words[day]}</label>
          <input
            id={id + day}
            type="date"
            onInput={(event) => onChange({ [day]: event.currentTarget.value })}
          />
        </div>
      ))}
      <Check label={words.hasFile} isChecked={form.hasFile} onChange={(hasFile) => onChange({ hasFile })} />
    </div>
  );
}

/** A large team does not fit a list. */
function AuthorFilter({
  from,
  onChoose,
}: {
  readonly from: string;
  readonly onChoose: (from: string) => void;
}): JSX.Element {
  const {
    texts: { search: words },
    people,
  } = useViewContext();
  const isLargeTeam = useSelect((state) => state.isLargeTeam);
  const authors = useMemo(
    () =>
      [...(isLargeTeam ? [] : people.values())]
        .map(
          ({ name, displayName }) =>
            [name, displayName === undefined ? name : `${displayName} (@${name})`] as const,
        )
        .sort((a, b) => compareNames(a[1], b[1])),
    [people, isLargeTeam],
  );
  if (!isLargeTeam)
    return (
      <Choice
        label={words.from}
        value={from}
        choices={[['', words.anyone], ...authors]}
        onChoose={onChoose}
      />
    );
  return (
    <div class="author-filter">
      <PeoplePicker label={words.from} excluded={[from]} onPick={onChoose} />
      {from !== '' && (
        <div class="chips">
          <PersonChip name={from} onRemove={() => onChoose('')} />
        </div>
      )}
    </div>
  );
}
