/** A file in a message. Images are shown, sound and video play in place, a PDF opens in a tab. */

import type { ComponentChildren, JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { FileEntry, MessageEntry } from '../../../protocol/requests.ts';
import { fetchBlob, isPdf, isPlayable, isPreviewable, saveBlob } from '../../platform/file-blobs.ts';
import { useViewContext } from '../context.ts';
import { Glyph } from '../controls/avatar.tsx';
import { IconButton } from '../controls/icons.tsx';
import { useBlobAddress } from '../controls/use-blob-address.ts';
import { useLoaded } from '../controls/use-loaded.ts';

/** Rows that pass by faster load nothing. */
export const scrollPauseMs = 120;
/** In pixels. Smaller images have their natural size. */
const maxImageHeight = 300;

export function FileCard({
  message,
  file,
}: {
  readonly message: MessageEntry;
  readonly file: FileEntry;
}): JSX.Element {
  const { app, texts, media } = useViewContext();
  const image = useLoaded(isPreviewable(file) ? media.image(file) : null, scrollPauseMs);
  if (image === null) return <Download file={file} />;
  const scale = Math.min(1, maxImageHeight / image.height);
  return (
    <button
      type="button"
      class="image-button"
      title={file.name}
      aria-label={texts.message.open(file.name)}
      onClick={() => app.showDialog({ kind: 'gallery', message })}
    >
      <img
        src={image.address}
        width={Math.ceil(scale * image.width)}
        height={Math.ceil(scale * image.height)}
        alt={texts.message.preview(file.name)}
      />
    </button>
  );
}

function Download({ file }: { readonly file: FileEntry }): JSX.Element {
  const { app, texts, formats, media } = useViewContext();
  const [done, setDone] = useState<number | null>(null);
  const [loaded, setLoaded] = useState<Blob | null>(null);
  const fetchWith = async (use: (blob: Blob) => void): Promise<void> => {
    if (done !== null) return;
    setDone(0);
    const blob = await fetchBlob(app.client, file, (bytes) => setDone(bytes));
    setDone(null);
    if (blob === null) app.showError(texts.message.downloadFailed);
    else use(blob);
  };
  const show = (blob: Blob): void => {
    setLoaded(blob);
    // After a long download the browser blocks the tab; a second click then opens it at once.
    if (isPdf(file)) media.openInTab(blob);
  };
  const open = (): void => (loaded === null ? void fetchWith(show) : show(loaded));
  return (
    <div class="file">
      {loaded !== null && isPlayable(file) && <Player blob={loaded} file={file} />}
      <FileLine name={file.name} size={formats.bytes(file.bytes)}>
        {isPlayable(file) && loaded === null && (
          <IconButton icon="play" label={texts.message.play(file.name)} onClick={open} />
        )}
        {isPdf(file) && <IconButton icon="open" label={texts.file.open(file.name)} onClick={open} />}
        <IconButton
          icon="save"
          label={texts.message.download(file.name)}
          onClick={() => void fetchWith((blob) => saveBlob(blob, file.name))}
        />
      </FileLine>
      {done !== null && (
        <progress max={Math.max(1, file.bytes)} value={done} aria-label={texts.message.downloading} />
      )}
    </div>
  );
}

export function FileLine({
  name,
  size,
  children,
}: {
  readonly name: string;
  readonly size: string;
  readonly children: ComponentChildren;
}): JSX.Element {
  return (
    <div class="file-line">
      <Glyph icon="file" />
      <span class="file-name">
        <bdi>{name}</bdi>
        <span class="hint">{size}</span>
      </span>
      {children}
    </div>
  );
}

function Player({
  blob,
  file: { name, type },
}: {
  readonly blob: Blob;
  readonly file: FileEntry;
}): JSX.Element | null {
  const address = useBlobAddress(blob);
  if (address === null) return null;
  const attributes = { src: address, 'aria-label': name, controls: true, autoplay: true };
  return type.startsWith('video/') ? <video {...attributes} /> : <audio {...attributes} />;
}
