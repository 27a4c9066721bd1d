import { CodedError } from '../../../base/errors.ts';

/** Adds the remedy if a write to a temporary file failed for lack of space. SQLite's errors have no code. */
export function scratchError(path: string, error: unknown): unknown {
  if (!(error instanceof Error) || !/^(?:ENOSPC|EDQUOT|EFBIG)|disk (?:is full|I\/O)/.test(error.message))
    return error;
  return new CodedError('USAGE', `${path}: ${error.message}; set TMPDIR to a folder with more space`, {
    cause: error,
  });
}
