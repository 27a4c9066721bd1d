/**
 * Uploads and downloads in chunks over HTTP. Every step may be repeated on any node: an upload asks which chunks are missing, a download
 * continues with the next chunk. The message that carries the file is a numbered request, and so is sent exactly once.
 */
import type { ErrorCode } from '../base/errors.ts';
import { safeFileName, safeMediaType } from '../protocol/file-name.ts';
import {
  type ChunkAddress,
  chunkBytes,
  chunkCount,
  chunkLength,
  decodeManifest,
  encodeManifest,
  largestFileBytes,
  type Manifest,
  manifestBytes,
} from '../protocol/manifest.ts';
import type { FileEntry } from '../protocol/requests.ts';
import { callSafely } from './listeners.ts';
import { CallRefused, NodeCalls, type NodeCallsOptions } from './node-calls.ts';
import type { Digest, FileSource, FileTaker } from './ports.ts';
import { backOffMs } from './server-pool.ts';
import type { Outcome, RequestOf } from './types.ts';

/** `bytes` of `total` are done: stored by a majority (sending), or accepted by the taker (fetching). */
export type ProgressListener = (bytes: number, total: number) => void;

export type FetchOutcome =
  | { readonly kind: 'fetched'; readonly bytes: number }
  | { readonly kind: 'rejection'; readonly code: ErrorCode; readonly text: string };

/** Further fields of the message, such as `replyTo`. `signal` ends the upload before the next chunk, and the message is not sent. */
export type SendFileOptions = Omit<
  RequestOf<'send-file'>,
  'op' | 'to' | 'name' | 'type' | 'bytes' | 'manifest'
> & {
  readonly signal?: { throwIfAborted(): void };
};

const prefix = '/api/v1/files';
/** Refusals of the message after which the missing chunks are uploaded again. */
const uploadRefusals: ReadonlySet<ErrorCode> = new Set(['UPLOAD_INCOMPLETE', 'UNKNOWN_UPLOAD']);
/**
 * A proxy may choose the same node several times in a row, and the pauses outlast a short fault between two nodes. An attempt sends only the
 * missing chunks.
 */
const maxUploadAttempts = 45;
const maxFetchAttempts = 5;

export interface FileTransfersOptions extends NodeCallsOptions {
  readonly digest: Digest;
  readonly send: (request: RequestOf<'send-file'>) => Promise<Outcome<'send-file'>>;
}

/** The outcome of every transfer of a client without `FilePorts`. */
export const transfersUnavailable = {
  kind: 'rejection',
  code: 'NOT_IMPLEMENTED',
  text: 'This client cannot transfer files.',
} as const;

/** One chunk at a time: more barely speed up a transfer and slow the chat down, see docs/decisions/files.md. */
export class FileTransfers {
  readonly #options: FileTransfersOptions;

  constructor(options: FileTransfersOptions) {
    this.#options = options;
  }

  async send(
    to: string,
    source: FileSource,
    onProgress: ProgressListener = () => undefined,
    { signal, ...fields }: SendFileOptions = {},
  ): Promise<Outcome<'send-file'>> {
    if (source.bytes > largestFileBytes) return rejection('TOO_LARGE', 'The file is too large.');
    const manifest = await this.#hash(source, signal);
    const encoded = encodeManifest(manifest);
    const address = await this.#options.digest.sha256(encoded);
    const [name, type] = [safeFileName(source.name), safeMediaType(source.type)];
    const file = { name, type, bytes: source.bytes, manifest: address };
    const calls = new NodeCalls(this.#options);
    // An unfinished upload holds disk space, quota and one of the account's uploads for a day.
    const cancel = (): Promise<void> =>
      calls.callOnce({ method: 'DELETE', path: `${prefix}/uploads/${address}` });
    const stopIfAborted = (): void => {
      try {
        signal?.throwIfAborted();
      } catch (reason) {
        void cancel();
        throw reason;
      }
    };
    const upload = async (): Promise<void> => {
      const { body } = await calls.call({ method: 'POST', path: `${prefix}/uploads`, body: encoded });
      const missing = parseMissing(body, manifest);
      let done = manifest.bytes - missing.reduce((sum, index) => sum + chunkLength(manifest, index), 0);
      const report = (): void => callSafely(() => onProgress(done, manifest.bytes));
      report();
      for (const index of missing) {
        stopIfAborted();
        const path = `${prefix}/uploads/${address}/chunks/${index}`;
        await calls.call({ method: 'PUT', path, body: await readChunk(source, index) });
        done += chunkLength(manifest, index);
        report();
      }
    };
    const { clock, random } = this.#options;
    for (let attempt = 1; ; attempt++) {
      const refusal = await upload().then(() => null, refusalFor);
      stopIfAborted();
      if (refusal?.code === 'LOW_SPACE') await cancel();
      const outcome = refusal ?? (await this.#options.send({ ...fields, op: 'send-file', to, ...file }));
      const isIncomplete = outcome.kind === 'rejection' && uploadRefusals.has(outcome.code);
      if (!isIncomplete || attempt >= maxUploadAttempts) return outcome;
      // The node that refused may have no link to the one that took the upload, so repeating it there would change nothing.
      calls.useNextNode();
      await new Promise<void>((resolve) => clock.after(backOffMs(attempt, random), resolve));
    }
  }

  /** `take` receives the file in order, each piece verified. */
  async fetch(
    file: FileEntry,
    take: FileTaker,
    onProgress: ProgressListener = () => undefined,
  ): Promise<FetchOutcome> {
    try {
      const calls = new NodeCalls(this.#options);
      const manifest = await this.#fetchManifest(calls, file);
      let done = 0;
      const report = (): void => callSafely(() => onProgress(done, manifest.bytes));
      report();
      for (let index = 0; index < manifest.chunks.length; index++) {
        const chunk = await this.#fetchChunk(calls, file, manifest, index);
        await take(chunk);
        done += chunk.length;
        report();
      }
      return { kind: 'fetched', bytes: manifest.bytes };
    } catch (error) {
      return refusalFor(error);
    }
  }

  async #hash(source: FileSource, signal: SendFileOptions['signal']): Promise<Manifest> {
    const chunks: ChunkAddress[] = [];
    for (let index = 0; index < chunkCount(source.bytes); index++) {
      signal?.throwIfAborted();
      chunks.push(await this.#options.digest.sha256(await readChunk(source, index)));
    }
    return { bytes: source.bytes, chunks };
  }

  async #fetchManifest(calls: NodeCalls, file: FileEntry): Promise<Manifest> {
    const path = `${prefix}/${file.id}/manifest`;
    const { body } = await calls.call({ method: 'GET', path, mostBytes: manifestBytes });
    const manifest = decodeManifest(body);
    const isIntact = (await this.#options.digest.sha256(body)) === file.manifest;
    if (manifest !== null && isIntact) return manifest;
    throw new CallRefused('DATA_DAMAGED', 'The manifest of the file is damaged.');
  }

  async #fetchChunk(
    calls: NodeCalls,
    file: FileEntry,
    manifest: Manifest,
    index: number,
  ): Promise<Uint8Array> {
    const from = index * chunkBytes;
    const length = chunkLength(manifest, index);
    for (let attempt = 1; ; attempt++) {
      const { body } = await calls.call({
        method: 'GET',
        path: `${prefix}/${file.id}`,
        headers: { range: `bytes=${from}-${from + length - 1}` },
        mostBytes: length,
      });
      if ((await this.#options.digest.sha256(body)) === manifest.chunks[index]) return body;
      if (attempt >= maxFetchAttempts)
        throw new CallRefused('DATA_DAMAGED', 'A chunk of the file is damaged.');
    }
  }
}

function readChunk(source: FileSource, index: number): Promise<Uint8Array> {
  const from = index * chunkBytes;
  return source.read(from, Math.min(source.bytes, from + chunkBytes));
}

/** Chunks that the node lacks. All of them if the answer is malformed, which costs only time. */
function parseMissing(body: Uint8Array, manifest: Manifest): readonly number[] {
  const all = manifest.chunks.map((_, index) => index);
  try {
    const state: unknown = JSON.parse(new TextDecoder().decode(body));
    if (typeof state !== 'object' || state === null || !('missing' in state)) return all;
    if (!Array.isArray(state.missing)) return all;
    const missing = new Set<unknown>(state.missing);
    return all.filter((index) => missing.has(index));
  } catch {
    return all;
  }
}

/** Rethrows errors of the program's source or taker. */
function refusalFor(error: unknown) {
  if (error instanceof CallRefused) return rejection(error.code, error.message);
  throw error;
}

function rejection(code: ErrorCode, text: string) {
  return { kind: 'rejection', code, text } as const;
}
