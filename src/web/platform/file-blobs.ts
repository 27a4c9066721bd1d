/** Files chosen by the user as sources for uploads, and downloads as blobs. */

import { MIB } from '../../base/limits.ts';
import type { Client } from '../../client/client.ts';
import type { FileSource } from '../../client/ports.ts';
import { safeFileName } from '../../protocol/file-name.ts';
import type { FileEntry } from '../../protocol/requests.ts';

/** Images without active content. Excludes SVG, which may contain scripts. */
const previewTypes: ReadonlySet<string> = new Set([
  'image/png',
  'image/jpeg',
  'image/gif',
  'image/webp',
  'image/avif',
]);
const playableTypes: ReadonlySet<string> = new Set([
  'audio/aac',
  'audio/flac',
  'audio/mp4',
  'audio/mpeg',
  'audio/ogg',
  'audio/wav',
  'audio/webm',
  'audio/x-m4a',
  'audio/x-wav',
  'video/mp4',
  'video/quicktime',
  'video/webm',
]);
/** Larger ones are only saved, since they are played from memory. */
const maxPlayableBytes = 100 * MIB;
/** Larger images have no preview. */
const maxPreviewBytes = 12 * MIB;

export function isPreviewable({ type, bytes }: Pick<FileEntry, 'type' | 'bytes'>): boolean {
  return previewTypes.has(type) && bytes <= maxPreviewBytes;
}

export function isPlayable({ type, bytes }: FileEntry): boolean {
  return playableTypes.has(type) && bytes <= maxPlayableBytes;
}

export function isPdf({ type, bytes }: FileEntry): boolean {
  return type === 'application/pdf' && bytes <= maxPlayableBytes;
}

/** The blob has a type that browsers show or play, or one that they only save. */
export async function fetchBlob(
  client: Client,
  file: FileEntry,
  onProgress?: (bytes: number) => void,
): Promise<Blob | null> {
  const pieces: Uint8Array<ArrayBuffer>[] = [];
  const outcome = await client.fetchFile(
    file,
    async (piece) => {
      pieces.push(new Uint8Array(piece));
    },
    onProgress,
  );
  if (outcome.kind !== 'fetched') return null;
  const isShown = previewTypes.has(file.type) || playableTypes.has(file.type) || isPdf(file);
  const type = isShown ? file.type : 'application/octet-stream';
  return new Blob(pieces, { type });
}

/** Saves the blob under a safe name. */
export function saveBlob(blob: Blob, name: string): void {
  const address = URL.createObjectURL(blob);
  const link = document.createElement('a');
  link.href = address;
  link.download = safeFileName(name);
  link.click();
  setTimeout(() => URL.revokeObjectURL(address), 60_000);
}

/** Browsers present a dropped or pasted folder as a file, which is empty or unreadable. Call it during the event. */
export function folderNamesIn(data: DataTransfer | null): readonly string[] {
  return [...(data?.items ?? [])].flatMap((item) => {
    const entry = item.webkitGetAsEntry();
    return entry?.isDirectory === true ? [entry.name] : [];
  });
}

export function toFileSource(file: File): FileSource {
  return {
    name: file.name === '' ? 'image.png' : file.name,
    type: file.type,
    bytes: file.size,
    read: async (from, to) => new Uint8Array(await file.slice(from, to).arrayBuffer()),
  };
}

/** Side of a profile picture. As JPEG, even noise of this size stays below the cluster's limit. */
const picturePixels = 192;

/** The centre of the image as a small JPEG in base64, without the camera's metadata. Null: not an image. */
export async function toProfilePicture(file: File): Promise<string | null> {
  const image = await createImageBitmap(file).catch(() => null);
  const canvas = Object.assign(document.createElement('canvas'), {
    width: picturePixels,
    height: picturePixels,
  });
  const context = canvas.getContext('2d');
  if (image === null || context === null) return null;
  const scale = picturePixels / Math.min(image.width, image.height);
  const [width, height] = [image.width * scale, image.height * scale];
  context.fillStyle = 'white';
  context.fillRect(0, 0, picturePixels, picturePixels);
  context.imageSmoothingQuality = 'high';
  context.drawImage(image, (picturePixels - width) / 2, (picturePixels - height) / 2, width, height);
  image.close();
  return canvas.toDataURL('image/jpeg', 0.85).split(',')[1] ?? null;
}
