/** The command `conclave` of an installed package: finds the program for its first word. */
import './program/require-node.ts';
import { pathToFileURL } from 'node:url';
import { findProgram, type ProgramName } from '../base/package-files.ts';

const programs: Readonly<Record<string, ProgramName>> = {
  start: 'start',
  node: 'node',
  client: 'client',
  admin: 'admin',
  drill: 'drill',
  bench: 'bench',
};

async function help(): Promise<string> {
  const { commandList } = await import('./commands/table.ts');
  return [
    'Usage: conclave COMMAND [flags]',
    '',
    'Run and use a cluster:',
    '  start    run all nodes in this terminal; without a configuration, three nodes to try',
    '  node     run one node of a configuration',
    '  client   chat at a terminal, or from a pipe',
    '',
    'Look after it:',
    ...commandList().map((line) => `  ${line}`),
    '',
    'Test and measure it:',
    '  drill    kill nodes of a cluster of its own under load, and check every promise',
    '  bench    measure messages a second',
    '',
    'Each command has --help.',
  ].join('\n');
}

const [command] = process.argv.slice(2);
if (command === undefined || /^(help|--help|-h)$/.test(command)) {
  console.log(await help());
  process.exitCode = command === undefined ? 64 : 0;
} else {
  const program = Object.hasOwn(programs, command) ? programs[command] : undefined;
  // The administrative commands need no `admin` before them.
  if (program !== undefined) process.argv.splice(2, 1);
  await import(pathToFileURL(findProgram(program ?? 'admin')).href);
}
