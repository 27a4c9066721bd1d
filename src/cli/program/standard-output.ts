/** Reports a standard output that cannot be written, such as a file on a full disk. */
import { fstatSync, writeFile } from 'node:fs';
import { CodedError } from '../../base/errors.ts';
import { EXIT_DISK_FAILED } from '../../base/exit-codes.ts';
import { errorCodeOf } from '../../base/system-error.ts';

/** `console` ignores errors, so the program would end with 0. A reader that has had enough, such as `head`, is no failure. */
export function watchStandardOutput(): void {
  let failure: Error | null = null;
  process.stdout.on('error', (error) => {
    if (errorCodeOf(error) !== 'EPIPE') failure ??= error;
  });
  process.once('exit', (code) => {
    if (code !== 0 || failure === null) return;
    console.error(textOf(failure));
    process.exitCode = EXIT_DISK_FAILED;
  });
}

/** Rejects with CodedError DISK_FAILED, or with the error of `content`. Needs `watchStandardOutput`. */
export async function writeStandardOutput(content: AsyncIterable<string | Uint8Array>): Promise<void> {
  const { fd } = process.stdout;
  const isFile = fstatSync(fd).isFile();
  for await (const piece of content) {
    const cause = await new Promise<Error | null | undefined>((done) => {
      // To a file, `process.stdout` ignores a short write, as on a disk that has just become full.
      if (isFile) writeFile(fd, piece, done);
      else process.stdout.write(piece, done);
    });
    if (cause) throw new CodedError('DISK_FAILED', textOf(cause), { cause });
  }
}

function textOf(error: Error): string {
  return `The standard output cannot be written: ${errorCodeOf(error) ?? error.message}`;
}
