/** The loaded images of a conversation, one at a time. A click switches between fitted and natural size. */

import type { JSX } from 'preact';
import { useEffect, useMemo, useState } from 'preact/hooks';
import { safeFileName } from '../../../protocol/file-name.ts';
import type { MessageEntry } from '../../../protocol/requests.ts';
import { mergeMessages } from '../../model/threads.ts';
import { isPreviewable } from '../../platform/file-blobs.ts';
import { useClose, useSelect, useViewContext } from '../context.ts';
import { DialogFrame } from '../controls/dialog-frame.tsx';
import { Icon, IconButton } from '../controls/icons.tsx';
import { useLoaded } from '../controls/use-loaded.ts';
import { authorOf } from '../labels.ts';

export function Gallery({ first }: { readonly first: MessageEntry }): JSX.Element | null {
  const context = useViewContext();
  const { texts, formats, media } = context;
  const close = useClose();
  const conversation = useSelect((state) => state.conversations.get(first.conversation));
  const thread = useSelect((state) =>
    state.thread?.conversation === first.conversation ? state.thread : null,
  );
  const images = useMemo(() => {
    const own = thread?.messages.find(({ sequence }) => sequence === first.sequence) ?? first;
    return mergeMessages(conversation?.window.messages ?? [], [own]).filter(
      ({ sequence, file }) =>
        file !== undefined && isPreviewable(file) && sequence >= (conversation?.firstSequence ?? 1),
    );
  }, [first, conversation, thread]);
  const [shown, setShown] = useState(first.sequence);
  const [isNatural, setNatural] = useState(false);
  const at = images.findIndex(({ sequence }) => sequence === shown);
  const message = images[at];
  const file = message?.file;
  const address = useLoaded(file === undefined ? null : media.image(file))?.address ?? null;
  // The image was deleted meanwhile.
  useEffect(() => void (file === undefined && close()), [file]);
  if (message === undefined || file === undefined) return null;
  const move = (step: number): void => setShown(images.at((at + step) % images.length)?.sequence ?? shown);
  return (
    <DialogFrame
      title={file.name}
      size="full"
      onKeyDown={({ key }) => isNatural || move({ ArrowLeft: -1, ArrowRight: 1 }[key] ?? 0)}
    >
      <div class="gallery">
        <button
          type="button"
          class="plain"
          autofocus
          aria-label={texts.file.naturalSize}
          aria-pressed={isNatural}
          onClick={() => setNatural(!isNatural)}
        >
          {address === null ? texts.message.downloading : <img src={address} alt={file.name} />}
        </button>
      </div>
      <div class="gallery-tools">
        <span class="hint line-text">
          {authorOf(message, context)} · {formats.brief(message.sentMs, context.todayMs)} ·{' '}
          {formats.bytes(file.bytes)}
        </span>
        <IconButton icon="back" label={texts.file.previous} onClick={() => move(-1)} />
        <span role="status">
          {at + 1} / {images.length}
        </span>
        <IconButton icon="next" label={texts.file.next} onClick={() => move(1)} />
        {address !== null && (
          <a
            class="icon-button"
            href={address}
            download={safeFileName(file.name)}
            aria-label={texts.message.download(file.name)}
          >
            <Icon name="save" />
          </a>
        )}
      </div>
    </DialogFrame>
  );
}
