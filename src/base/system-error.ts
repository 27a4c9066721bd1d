/** The `code` of an error from Node.js or a library, such as ENOENT; null if it has none. */
export function errorCodeOf(error: unknown): string | null {
  return error instanceof Error && 'code' in error && typeof error.code === 'string' ? error.code : null;
}

const fileErrors: ReadonlySet<string> = new Set([
  'EACCES',
  'EDQUOT',
  'EEXIST',
  'EFBIG',
  'EIO',
  'EISDIR',
  'ELOOP',
  'ENAMETOOLONG',
  'ENOENT',
  'ENOSPC',
  'ENOTDIR',
  'EPERM',
  'EROFS',
]);

/** Whether the system refused a path, or its disk is full or failing. */
export function isFileError(error: unknown): error is Error {
  return fileErrors.has(errorCodeOf(error) ?? '');
}
