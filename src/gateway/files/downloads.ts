/** Downloads: checks access and reads the content from whichever node has it. */

import type { Clock } from '../../base/clock.ts';
import { CodedError } from '../../base/errors.ts';
import { decodeMessage } from '../../chat/codecs/message-codec.ts';
import type { FileDescription, FileId } from '../../chat/vocabulary/file-types.ts';
import type { AccountId } from '../../chat/vocabulary/types.ts';
import type { ChatView } from '../../chat/vocabulary/view.ts';
import type { Files } from '../../files/files.ts';
import { type ChunkAddress, chunkBytes } from '../../protocol/manifest.ts';
import type { StateStore } from '../../store/state-store.ts';
import { withMaskedDiskErrors } from '../reads/disk-errors.ts';
import { throttled } from './throttle.ts';

export interface DownloadsOptions {
  readonly view: ChatView;
  readonly store: Pick<StateStore, 'readStream'>;
  readonly files: Files;
  readonly clock: Clock;
}

export class Downloads {
  readonly #options: DownloadsOptions;

  constructor(options: DownloadsOptions) {
    this.#options = { ...options, store: withMaskedDiskErrors(options.store) };
  }

  /** Call it after a read barrier. Rejects with UNKNOWN_FILE also when the account may not read the file. */
  async describe(account: AccountId, id: FileId): Promise<FileDescription> {
    const { view, store } = this.#options;
    const reference = view.files.file(id);
    if (reference === undefined) throw new CodedError('UNKNOWN_FILE');
    const { conversation, sequence } = reference;
    // As with history, members read everything in a conversation.
    if (view.conversation(conversation)?.includes(account) !== true) throw new CodedError('UNKNOWN_FILE');
    const [found] = await store.readStream(conversation, { from: sequence, to: sequence, limit: 1 });
    const body = found === undefined ? null : decodeMessage(conversation, sequence, found.record).body;
    if (body?.kind !== 'file') throw new CodedError('UNKNOWN_FILE');
    return body.file;
  }

  /** Bytes [from, to), throttled. Rejects with UNAVAILABLE when no reachable node has a part, and with UNKNOWN_FILE when it is lost. */
  async *range(file: FileDescription, from: number, to: number): AsyncGenerator<Uint8Array> {
    const { files, clock } = this.#options;
    await this.#refuseIfLost([file.manifest]);
    const manifest = await files.reader.manifest(file.manifest);
    await this.#refuseIfLost(
      manifest.chunks.slice(Math.floor(from / chunkBytes), Math.ceil(to / chunkBytes)),
    );
    const pieces = files.reader.range(manifest, from, to);
    try {
      for (;;) {
        const piece = await throttled(clock, () => pieces.next());
        if (piece.done === true) return;
        yield piece.value;
      }
    } finally {
      await pieces.return(undefined);
    }
  }

  /** The encoded list of chunk hashes, with which a client verifies each chunk. */
  async manifest(file: FileDescription): Promise<Uint8Array> {
    await this.#refuseIfLost([file.manifest]);
    return await this.#options.files.reader.read(file.manifest);
  }

  /** Asks the other nodes once more, since the file may have been sent again. */
  async #refuseIfLost(addresses: readonly ChunkAddress[]): Promise<void> {
    const { files } = this.#options;
    const gone = addresses.find((address) => files.isGone(address));
    if (gone === undefined || (await files.reader.find(gone)) !== null) return;
    throw new CodedError('UNKNOWN_FILE', 'A part of this file is lost. Ask its sender to send it again.');
  }
}
