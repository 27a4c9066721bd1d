/** Finds the files and programs of this package, from its sources and from its built programs alike. */
import { existsSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

/** `src/base/` and `dist/programs/` are both two levels below the package. */
const root = new URL('../../', import.meta.url);
/** False when the sources run, as in tests. */
export const isBuilt = import.meta.url.endsWith('.js');

/** Programs that run in a process of their own, and their sources. */
export const programs = {
  conclave: 'src/cli/conclave.ts',
  'require-node': 'src/cli/program/require-node.ts',
  start: 'scripts/cluster.ts',
  node: 'src/main.ts',
  client: 'src/cli/client.ts',
  admin: 'src/cli/admin.ts',
  drill: 'scripts/drill.ts',
  bench: 'scripts/bench.ts',
  hasher: 'src/gateway/secrets/hasher-child.ts',
  'search-index': 'src/search/index-child.ts',
  'bench-load': 'scripts/support/bench/load-child.ts',
  'bench-flood': 'scripts/support/bench/flood-child.ts',
  'bench-crowd': 'scripts/support/bench/crowd-child.ts',
} as const;
export type ProgramName = keyof typeof programs;

/** What the built program `node` runs. */
export const nodeBundle = {
  script: 'dist/programs/node-main.js',
  bytecode: 'dist/programs/node-main.bytecode',
} as const;

export function packageFile(path: string): string {
  return fileURLToPath(new URL(path, root));
}

/** A checkout has `npm run …`; an installed package has the command `conclave`. */
export const isCheckout = existsSync(packageFile('scripts/build.ts'));

export function findProgram(name: ProgramName): string {
  return packageFile(isBuilt ? `dist/programs/${name}.js` : programs[name]);
}

/** How to type an administrative command, e.g. `keys --renew`. */
export function adminCommand(words: string): string {
  return isCheckout ? `npm run admin -- ${words}` : `conclave ${words}`;
}

/** How to type the command of another program. */
export function programCommand(name: 'start' | 'node' | 'client' | 'admin' | 'drill' | 'bench'): string {
  if (!isCheckout) return `conclave ${name}`;
  return name === 'start' ? 'npm start --' : `npm run ${name} --`;
}
