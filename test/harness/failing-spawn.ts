/** Paths that cannot be executed. Node.js emits an error for the first, as for EAGAIN, and throws for the second, as for ENOMEM. */
export const brokenPrograms = [`${process.execPath}-missing`, `${process.execPath}/below-a-file`];

/** During the action, `fork` runs that program instead of Node.js. */
export async function withExecPath<Value>(path: string, action: () => Promise<Value>): Promise<Value> {
  const { execPath } = process;
  process.execPath = path;
  try {
    return await action();
  } finally {
    process.execPath = execPath;
  }
}
