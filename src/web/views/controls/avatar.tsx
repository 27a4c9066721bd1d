/** Pictures of people, and icons of conversations. */

import type { JSX } from 'preact';
import { isQuiet } from '../../model/attention.ts';
import type { Conversation } from '../../model/conversations.ts';
import { personOf } from '../../model/directory.ts';
import { useSelect, useViewContext } from '../context.ts';
import { EmojiText } from './emoji-text.tsx';
import type { IconName } from './icons.tsx';
import { Icon } from './icons.tsx';
import { useLoaded } from './use-loaded.ts';

const tones = 8;

/** Without a picture: initials on a colour that depends only on the user name. */
export function Avatar({
  name,
  showsPresence = false,
}: {
  readonly name: string;
  readonly showsPresence?: boolean;
}): JSX.Element {
  const { people, media, nameOf } = useViewContext();
  const person = personOf(people, name);
  const picture = useLoaded(media.picture(person));
  const isOnline = useSelect((state) => showsPresence && state.online.has(name));
  const initials = (nameOf(name).match(/(?<=^|[\s._])[\p{L}\p{N}]/gu) ?? [])
    .slice(0, 2)
    .join('')
    .toUpperCase();
  return (
    <span class={`avatar tone-${toneOf(name)}`} data-initials={initials} aria-hidden="true">
      {picture !== null && <img src={picture} alt="" />}
      {isOnline && <span class={`presence${isQuiet(person, Date.now()) ? ' is-quiet' : ''}`} />}
    </span>
  );
}

export function Faces({ names }: { readonly names: readonly string[] }): JSX.Element {
  return (
    <span class="faces">
      {names.slice(0, 3).map((name) => (
        <Avatar key={name} name={name} />
      ))}
    </span>
  );
}

/** An icon in the size of an avatar. */
export function Glyph({ icon }: { readonly icon: IconName }): JSX.Element {
  return (
    <span class="glyph">
      <Icon name={icon} />
    </span>
  );
}

export function ConversationIcon({
  conversation: { id, name, kind, people },
}: {
  readonly conversation: Conversation;
}): JSX.Element {
  const isLocked = useSelect(
    ({ groups }) => groups.get(id)?.closed === true || groups.get(id)?.private === true,
  );
  if (kind === 'direct') return <Avatar name={name} showsPresence />;
  if (kind === 'lobby') return <Glyph icon="home" />;
  return <Glyph icon={people !== null ? 'people' : isLocked ? 'lock' : 'hash'} />;
}

export function StatusEmoji({ name }: { readonly name: string }): JSX.Element | null {
  const { statusEmoji, statusText } = personOf(useViewContext().people, name);
  return statusEmoji === undefined ? null : (
    <span class="status-emoji" title={statusText}>
      <EmojiText text={statusEmoji} />
    </span>
  );
}

function toneOf(name: string): number {
  let sum = 7;
  for (const character of name.toLowerCase()) sum = (sum * 31 + (character.codePointAt(0) ?? 0)) % 65_521;
  return sum % tones;
}
