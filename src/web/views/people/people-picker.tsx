/** Finds people by display name or user name. */

import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { matchPeople } from '../../model/directory.ts';
import { useGroupPresence, useSelect, useViewContext } from '../context.ts';
import { Avatar, StatusEmoji } from '../controls/avatar.tsx';
import { Icon } from '../controls/icons.tsx';
import { Picker } from '../controls/picker.tsx';
import { usePeopleSearch } from './use-people-search.ts';

const maxOptions = 30;

interface Props {
  readonly label: string;
  readonly excluded: readonly string[];
  /** Lists people before anything is typed, those who are online first. */
  readonly listsAll?: boolean;
  readonly onPick: (name: string) => void;
  readonly onSubmit?: (() => void) | undefined;
}

export function PeoplePicker({ label, excluded, listsAll = false, onPick, onSubmit }: Props): JSX.Element {
  const { people } = useViewContext();
  const online = useSelect((state) => state.online);
  const [text, setText] = useState('');
  const emptyText = usePeopleSearch(text.trim(), online);
  const skipped = new Set(excluded);
  const options = (listsAll || text !== '' ? matchPeople(people, text.trim(), online) : [])
    .filter(({ name }) => !skipped.has(name))
    .slice(0, maxOptions)
    .map(({ name }) => ({
      key: name,
      content: <PersonLine name={name} />,
      choose() {
        setText('');
        onPick(name);
      },
    }));
  return (
    <Picker
      label={label}
      text={text}
      options={options}
      emptyText={emptyText}
      onInput={setText}
      onSubmit={onSubmit}
    />
  );
}

/** With the user name, because display names are not unique. */
export function PersonLine({ name }: { readonly name: string }): JSX.Element {
  const shown = useViewContext().nameOf(name);
  useGroupPresence();
  return (
    <>
      <Avatar name={name} showsPresence />
      <span class="line-text">
        <bdi>{shown}</bdi> <StatusEmoji name={name} /> {shown !== name && <span class="hint">@{name}</span>}
      </span>
    </>
  );
}

export function PersonChip({
  name,
  onRemove,
}: {
  readonly name: string;
  readonly onRemove: () => void;
}): JSX.Element {
  const { texts, nameOf } = useViewContext();
  return (
    <button type="button" aria-label={texts.group.remove(nameOf(name))} onClick={onRemove}>
      <Avatar name={name} />
      <bdi>{nameOf(name)}</bdi>
      <Icon name="close" />
    </button>
  );
}
