/**
 * The built program `node`: runs the bundle of `src/main.ts` from its bytecode. So a start compiles nothing, and neither does a failover, during
 * which much code runs for the first time.
 */
import '../src/cli/program/require-node.ts';
import { existsSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { Script } from 'node:vm';
import { nodeBundle, packageFile } from '../src/base/package-files.ts';
import { fromBytecode } from './support/bytecode.ts';

function load(script: string, bytecode: string): Script {
  const source = readFileSync(script);
  const stored = existsSync(bytecode) ? fromBytecode(source, script, readFileSync(bytecode)) : null;
  // Compiling every function here, as the build does, would double the node's memory.
  return stored ?? new Script(source.toString(), { filename: script });
}

const run = load(packageFile(nodeBundle.script), packageFile(nodeBundle.bytecode)).runInThisContext();
run(createRequire(import.meta.url), import.meta);
