/** Removes the unfinished work of a command that is interrupted: it can be large, and can hold private messages. Not for nodes. */
import { existsSync, rmSync } from 'node:fs';
import { errorCodeOf } from './system-error.ts';

/** SIGHUP: the terminal or the SSH connection has closed. */
const signals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;
const exitInterrupted = 130;
/** Each file that another thread adds, renames or deletes meanwhile can end an attempt. */
const removeAttempts = 1_000;

/** Path → text to print after a signal. */
const paths = new Map<string, string | undefined>();

/** Until `keepAtExit`, a signal prints the notice and ends the process, and any exit removes the file or directory. */
export function removeAtExit(path: string, notice?: string): void {
  if (paths.size === 0) listen('on');
  paths.set(path, notice);
}

export function keepAtExit(path: string): void {
  paths.delete(path);
  if (paths.size === 0) listen('off');
}

function listen(method: 'on' | 'off'): void {
  for (const signal of signals) process[method](signal, interrupt);
  process[method]('exit', removeAll);
}

function interrupt(): never {
  for (const notice of paths.values()) if (notice !== undefined) console.error(`\n${notice}`);
  process.exit(exitInterrupted);
}

/** Keeps the signal handlers, so that a second signal does not end the removal. */
function removeAll(): void {
  for (const path of paths.keys()) remove(path);
}

function remove(path: string): void {
  let cause: unknown = 'it keeps changing';
  for (let attempt = 0; attempt < removeAttempts; attempt++) {
    try {
      rmSync(path, { recursive: true, force: true });
      // If a file vanishes while `rmSync` works, it returns without an error and leaves the rest.
      if (!existsSync(path)) return;
    } catch (error) {
      cause = errorCodeOf(error) ?? error;
    }
  }
  console.error(`${path} could not be removed: ${cause}`);
}
