/** Sends files, and saves received ones in the background. They are opened only if the user has asked for it. */
import { spawn } from 'node:child_process';
import { basename } from 'node:path';
import { CodedError, errorTable } from '../../base/errors.ts';
import { errorCodeOf } from '../../base/system-error.ts';
import { type Client, openSource, type ProgressListener, saveFile } from '../../client/index.ts';
import type { Verdict } from '../../dialects/port.ts';
import { escapeLine } from '../../protocol/escape.ts';
import { safeFileName } from '../../protocol/file-name.ts';
import type { FileEntry, MessageEntry } from '../../protocol/requests.ts';
import type { Show } from './dialogue.ts';
import { type FileTexts, sentFileLine } from './file-texts.ts';
import { expandHome } from './home-path.ts';

export interface FileTransferOptions {
  readonly client: Pick<Client, 'sendFile' | 'fetchFile' | 'node'>;
  readonly show: Show;
  readonly texts: FileTexts;
  /** Files are sent one after another while other lines run. */
  readonly inBackground?: boolean;
  /** Folder for received files; null: they are only announced. */
  readonly downloads: string | null;
  /** Absent: saved files are not opened. */
  readonly open?: (path: string) => void;
  /** Both directions. */
  readonly onProgress?: (name: string, ...progress: Parameters<ProgressListener>) => void;
  /** The transfer has ended, successfully or not. */
  readonly onEnd?: (name: string) => void;
}

/** Further files are only announced. They stay in the conversation. */
const savesWaiting = 1_000;
const sendsWaiting = 100;

export class FileTransfers {
  readonly #options: FileTransferOptions;
  #saving: Promise<void> = Promise.resolve();
  #waiting = 0;
  /** The newest file that was announced and not saved. */
  #untaken: MessageEntry | null = null;
  #sending: Promise<void> = Promise.resolve();
  #sendsWaiting = 0;

  constructor(options: FileTransferOptions) {
    this.#options = options;
  }

  /** Shows the outcome. With `inBackground`, resolves before it is known. */
  send(to: string, path: string): Promise<Verdict> {
    return this.#options.inBackground === true ? this.#enqueue(to, path) : this.#sendNow(to, path);
  }

  async #sendNow(to: string, path: string): Promise<Verdict> {
    const { client, show, texts, onProgress, onEnd } = this.#options;
    const name = safeFileName(basename(path));
    try {
      const source = await openSource(expandHome(path));
      try {
        const outcome = await client.sendFile(to, source, (...progress) => onProgress?.(name, ...progress));
        if (outcome.kind === 'receipt') {
          await show([sentFileLine(name, outcome.value.to)], 'reply');
          return 'accepted';
        }
        const isTooLarge = outcome.kind === 'rejection' && outcome.code === 'TOO_LARGE';
        const line = isTooLarge
          ? texts.unsendable(`File '${escapeLine(name)}' is too large.`)
          : texts.refused(to, path, outcome);
        await show([line], 'error');
        if (outcome.kind === 'unknown') return 'unknown';
        return outcome.code === 'UNAVAILABLE' && client.node === null ? 'unreachable' : 'rejected';
      } finally {
        onEnd?.(name);
        await source.close();
      }
    } catch (error) {
      await show([texts.unsendable(unreadableText(path, error))], 'error');
      return 'rejected';
    }
  }

  async #enqueue(to: string, path: string): Promise<Verdict> {
    if (this.#sendsWaiting >= sendsWaiting) {
      await this.#options.show([this.#options.texts.unsendable(errorTable.BUSY.text)], 'error');
      return 'rejected';
    }
    this.#sendsWaiting += 1;
    this.#sending = this.#sending
      .then(() => this.#sendNow(to, path))
      .then(() => {
        this.#sendsWaiting -= 1;
      });
    return 'accepted';
  }

  /** Files that wait for their outcome. */
  get unsent(): number {
    return this.#sendsWaiting;
  }

  /** Saves the file of a message, if it has one. */
  received(message: MessageEntry): void {
    const { downloads } = this.#options;
    if (message.file === undefined) return;
    if (downloads === null) this.#untaken = message;
    else this.#take(message, downloads);
  }

  /** Saves the newest file that was only announced. False: there is none. */
  saveLast(directory: string): boolean {
    const message = this.#untaken;
    this.#untaken = null;
    if (message !== null) this.#take(message, directory);
    return message !== null;
  }

  #take(message: MessageEntry, downloads: string): void {
    const { file } = message;
    if (file === undefined || this.#waiting >= savesWaiting) return;
    this.#waiting += 1;
    this.#saving = this.#saving
      .then(() => this.#save(downloads, file, message))
      .finally(() => {
        this.#waiting -= 1;
      });
  }

  get saves(): boolean {
    return this.#options.downloads !== null;
  }

  /** Resolves when all received files are saved or have failed. */
  idle(): Promise<void> {
    return this.#saving;
  }

  async #save(directory: string, file: FileEntry, message: MessageEntry): Promise<void> {
    const { client, show, texts, open, onProgress, onEnd } = this.#options;
    const name = safeFileName(file.name);
    try {
      const path = await saveFile(directory, name, async (take) => {
        const outcome = await client.fetchFile(file, take, (...progress) => onProgress?.(name, ...progress));
        if (outcome.kind !== 'fetched') throw new CodedError(outcome.code, outcome.text);
      }).finally(() => onEnd?.(name));
      await show([texts.received({ ...message, file: { ...file, name } })], 'message');
      await show([`Saved as ${path}`], 'notice');
      open?.(path);
    } catch (error) {
      const reason = error instanceof Error ? error.message : 'it failed';
      await show([`File '${escapeLine(name)}' from ${message.from} could not be saved: ${reason}`], 'error');
    }
  }
}

function unreadableText(path: string, error: unknown): string {
  const isAbsent = errorCodeOf(error) === 'ENOENT';
  if (isAbsent) return `File '${escapeLine(path)}' does not exist.`;
  const reason = error instanceof Error ? error.message : 'it cannot be read';
  return `File '${escapeLine(path)}' cannot be read: ${escapeLine(reason)}`;
}

/** Opens a file with the default program of the desktop. No shell sees the name. */
export function openWithDesktop(path: string): void {
  const openers: Partial<Record<NodeJS.Platform, string>> = { darwin: 'open', win32: 'explorer' };
  const opener = spawn(openers[process.platform] ?? 'xdg-open', [path], { stdio: 'ignore', detached: true });
  // There may be no desktop. The file is saved anyway.
  opener.on('error', () => undefined);
  opener.unref();
}
