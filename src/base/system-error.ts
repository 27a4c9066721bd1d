/** The `code` of an error from Node.js or a library, such as ENOENT; null if it has none. */
export function errorCodeOf(error: unknown): string | null {
  return error instanceof Error && 'code' in error && typeof error.code === 'string' ? error.code : null;
}
