/** Reports a standard output that cannot be written, such as a file on a full disk. */
import { fstatSync, writeFileSync } from 'node:fs';
import { CodedError } from '../../base/errors.ts';
import { EXIT_DISK_FAILED } from '../../base/exit-codes.ts';
import { errorCodeOf } from '../../base/system-error.ts';

/** `console` ignores errors, so the program would end with 0. */
export function watchStandardOutput(): void {
  let failure: unknown = null;
  process.stdout.on('error', (error) => {
    if (!isReaderGone(error)) failure ??= error;
  });
  process.once('exit', (code) => {
    if (code !== 0 || failure === null) return;
    console.error(outputError(failure).message);
    process.exitCode = EXIT_DISK_FAILED;
  });
}

/** Whether the reader has closed the pipe, as `head` does. */
export function isReaderGone(error: unknown): boolean {
  return ['EPIPE', 'ECONNRESET'].includes(errorCodeOf(error) ?? '');
}

/** Resolves when the system has all of it. Rejects with CodedError DISK_FAILED. Needs `watchStandardOutput`. */
export async function writeStandardOutput(piece: string | Uint8Array): Promise<void> {
  const { stdout } = process;
  try {
    // To a file, the stream ignores a short write, as on a disk that has just become full.
    if (fstatSync(stdout.fd).isFile()) writeFileSync(stdout.fd, piece);
    else
      await new Promise<void>((resolve, reject) =>
        stdout.write(piece, (error) => (error ? reject(error) : resolve())),
      );
  } catch (error) {
    throw outputError(error);
  }
}

function outputError(cause: unknown): CodedError {
  const text = `The standard output cannot be written: ${errorCodeOf(cause) ?? cause}`;
  return new CodedError('DISK_FAILED', text, { cause });
}
