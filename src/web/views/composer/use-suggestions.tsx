/** Suggests people while the user types a mention, emoji after a colon, and commands after a slash. */
import type { ComponentChildren, JSX } from 'preact';
import { useId, useRef, useState } from 'preact/hooks';
import { everyone, normalizeName } from '../../../protocol/mentions.ts';
import { selectOpen } from '../../model/app-state.ts';
import { matchPeople } from '../../model/directory.ts';
import { findEmojiName, suggestEmoji } from '../../model/emoji.ts';
import { findMention, insertMention } from '../../model/mentions.ts';
import { loadEmoji } from '../../platform/emoji-list.ts';
import type { ViewContext } from '../context.ts';
import { useViewContext } from '../context.ts';
import { OptionList } from '../controls/picker.tsx';
import { PersonLine } from '../people/people-picker.tsx';
import { replaceText } from './replace-text.ts';

const maxSuggestions = 6;

interface Suggestion {
  /** Unique in the list. */
  readonly name: string;
  readonly emoji?: string;
  readonly content: ComponentChildren;
}

/** What the user is typing, at the caret. */
interface Typed {
  readonly kind: 'mention' | 'emoji' | 'command';
  readonly start: number;
  readonly beginning: string;
  readonly isComplete?: boolean;
}

export interface Suggestions {
  readonly list: JSX.Element | null;
  /** ARIA attributes for the text field. */
  readonly attributes: JSX.IntrinsicElements['textarea'];
  update(): Promise<void>;
  close(): void;
  /** Returns whether the list handled the key. */
  handleKey(event: KeyboardEvent): boolean;
}

export function useSuggestions(field: { readonly current: HTMLTextAreaElement | null }): Suggestions {
  const context = useViewContext();
  const id = useId();
  const [suggestions, setSuggestions] = useState<readonly Suggestion[]>([]);
  /** Selected name; null: the first one. An index would change when results arrive. */
  const [picked, setPicked] = useState<string | null>(null);
  const selected = Math.max(
    0,
    suggestions.findIndex(({ name }) => name === picked),
  );
  const active = useRef<Typed | null>(null);
  const close = (): void => {
    active.current = null;
    setSuggestions([]);
  };
  const update = async (): Promise<void> => {
    const { current } = field;
    const typed = current === null ? null : typedAt(current);
    active.current = typed;
    setPicked(null);
    if (typed === null) {
      setSuggestions([]);
      return;
    }
    if (typed.kind !== 'emoji') {
      const find = typed.kind === 'mention' ? findPeople : findCommands;
      setSuggestions(find(context, typed));
      const { people, details } = context.app.chat;
      if (typed.kind === 'mention')
        await Promise.all([people.find(typed.beginning), details.listAllMembers()]);
      // Bots change their commands without an event.
      else if (typed.beginning === '') await details.reloadCommands();
      if (active.current?.kind === typed.kind) setSuggestions(find(context, active.current));
      return;
    }
    // Remove names that no longer match, so that Enter cannot insert them.
    setSuggestions((shown) =>
      shown.filter(({ name }) => typed.isComplete !== true && name.startsWith(typed.beginning)),
    );
    const found = await findEmoji(typed);
    if (active.current !== typed) return;
    const [first] = found;
    if (typed.isComplete !== true) setSuggestions(found);
    else if (first?.name === typed.beginning) insert(first);
    else close();
  };
  const insert = (suggestion: Suggestion): void => {
    const { current } = field;
    const typed = active.current;
    if (current === null || typed === null) return;
    close();
    const { value, selectionEnd } = current;
    if (typed.kind === 'command') replaceText(current, 0, selectionEnd, `/${suggestion.name} `);
    else if (suggestion.emoji === undefined) {
      const next = insertMention(value, typed, suggestion.name);
      const to = typed.start + 1 + typed.beginning.length;
      const rest = value.length - to;
      replaceText(current, typed.start, to, next.text.slice(typed.start, next.text.length - rest));
      current.setSelectionRange(next.caret, next.caret);
    } else replaceText(current, typed.start, selectionEnd, suggestion.emoji);
  };
  const handleKey = (event: KeyboardEvent): boolean => {
    const suggestion = suggestions[selected];
    if (suggestion === undefined || field.current === null) return false;
    if (typedAt(field.current)?.start !== active.current?.start) {
      // The caret has moved away: inserting would replace everything up to it.
      close();
      return false;
    }
    if (
      event.key === 'Enter' &&
      active.current !== null &&
      active.current.kind !== 'emoji' &&
      normalizeName(suggestion.name) === normalizeName(active.current.beginning)
    ) {
      // The name is complete, so Enter sends the message.
      close();
      return false;
    }
    const step = { ArrowUp: -1, ArrowDown: 1 }[event.key];
    if (step !== undefined)
      setPicked(suggestions[(selected + step + suggestions.length) % suggestions.length]?.name ?? null);
    else if (event.key === 'Enter' || event.key === 'Tab') insert(suggestion);
    else if (event.key === 'Escape') close();
    else return false;
    event.preventDefault();
    return true;
  };
  const isOpen = suggestions.length > 0;
  const described = isOpen
    ? { 'aria-controls': `${id}-list`, 'aria-activedescendant': `${id}-${selected}` }
    : {};
  const attributes = { 'aria-autocomplete': 'list', 'aria-haspopup': 'listbox', ...described } as const;
  const options = suggestions.map((each) => ({
    key: each.name,
    content: each.content,
    choose: () => insert(each),
  }));
  const list = isOpen ? (
    <OptionList id={id} label={context.texts.composer.suggestions} options={options} selected={selected} />
  ) : null;
  return { list, attributes, update, close, handleKey };
}

function typedAt({ value, selectionStart }: HTMLTextAreaElement): Typed | null {
  const [, command] = /^\/([\w-]*)$/.exec(value.slice(0, selectionStart)) ?? [];
  if (command !== undefined) return { kind: 'command', start: 0, beginning: command.toLowerCase() };
  const mention = findMention(value, selectionStart);
  if (mention !== null) return { kind: 'mention', ...mention };
  const emoji = findEmojiName(value, selectionStart);
  return emoji === null ? null : { kind: 'emoji', ...emoji };
}

/** Members of the conversation come first. */
function findPeople({ app, texts }: ViewContext, { beginning }: Typed): readonly Suggestion[] {
  const { people, details, me } = app.store.state;
  const open = selectOpen(app.store.state);
  const members = new Set(
    [open?.name ?? '', ...details.members.map(({ name }) => name)].filter((name) => name !== me),
  );
  const found = matchPeople(people, beginning, members)
    .slice(0, maxSuggestions)
    .map(({ name }) => ({ name, content: <PersonLine name={name} /> }));
  if (open?.kind === 'direct' || !everyone.startsWith(beginning)) return found;
  const all = { name: everyone, content: describe(`@${everyone}`, texts.composer.everyone) };
  return beginning === everyone ? [all, ...found] : [...found, all];
}

function findCommands({ app, texts }: ViewContext, { beginning }: Typed): readonly Suggestion[] {
  return [...app.store.state.details.commands, { name: 'me', description: texts.composer.action }]
    .filter(
      ({ name }, at, all) =>
        name.startsWith(beginning) && all.findIndex((other) => other.name === name) === at,
    )
    .slice(0, maxSuggestions)
    .map(({ name, description }) => ({ name, content: describe(`/${name}`, description) }));
}

function describe(name: string, description: string): JSX.Element {
  return (
    <span class="line-text">
      <strong>{name}</strong> <span class="hint">{description}</span>
    </span>
  );
}

async function findEmoji({ beginning }: Typed): Promise<readonly Suggestion[]> {
  const found = suggestEmoji(await loadEmoji(), beginning, maxSuggestions);
  return found.map(({ emoji, names: [first = '', ...others] }) => {
    const name = others.find((other) => other === beginning) ?? first;
    return { name, emoji, content: `${emoji} :${name}:` };
  });
}
