/** The built programs, for tests and drills that start many of them: from source, each start costs three times the CPU time. */
import { join } from 'node:path';
import { isBuilt, isCheckout, type ProgramName, packageFile } from '../../src/base/package-files.ts';

/** Programs run from here, where their packages and the built pages are. */
export const checkout = packageFile('.');

/** Names in the builds of released versions. */
const releasedNames: Readonly<Partial<Record<ProgramName, string>>> = {
  node: 'main',
  admin: 'cli/admin',
};

/** Returns the arguments for Node.js that run a program. `released`: the directory with the programs of a released version. */
export function programArguments(program: ProgramName, released?: string): readonly string[] {
  const path =
    released === undefined
      ? packageFile(`dist/programs/${program}.js`)
      : join(released, `${releasedNames[program] ?? program}.js`);
  return [path];
}

// Built programs were started by a command that has looked already.
if (isCheckout && !isBuilt) {
  const { buildIfChanged } = await import('../../bin/sources.js');
  buildIfChanged();
}
