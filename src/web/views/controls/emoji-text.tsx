/** Shows `:tada:`, as bots and other chats write it, as its emoji. */

import type { JSX } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import type { NamedEmoji } from '../../model/emoji.ts';
import { splitAtEmojiNames } from '../../model/emoji.ts';
import { loadEmoji } from '../../platform/emoji-list.ts';

export function EmojiText({ text }: { readonly text: string }): JSX.Element {
  return (
    <>
      {splitAtEmojiNames(text).map((piece, at) =>
        at % 2 === 0 ? piece : <EmojiByName key={at} name={piece} />,
      )}
    </>
  );
}

function EmojiByName({ name }: { readonly name: string }): JSX.Element {
  return <>{useEmojiList().find(({ names }) => names.includes(name))?.emoji ?? `:${name}:`}</>;
}

/** Empty until it is loaded. */
export function useEmojiList(): readonly NamedEmoji[] {
  const [all, setAll] = useState<readonly NamedEmoji[]>([]);
  useLayoutEffect(() => void loadEmoji().then(setAll), []);
  return all;
}
