/** The flags of `import`, and its start. Other commands do not load its readers. */
import { setFlagsFromString } from 'node:v8';
import type { Arguments, Flag } from '../program/arguments.ts';

export const importFlags: readonly Flag[] = [
  { name: 'dry-run', help: 'import: show what would be imported, and change nothing' },
  { name: 'names', value: 'FILE', help: 'import: lines of "old name = new name" and "#old = #new"' },
  {
    name: 'same-names',
    value: 'merge|separate',
    help: 'import: whether people are the accounts that have their names',
  },
  { name: 'public', help: 'import: make groups public if the export does not say who may read them' },
  {
    name: 'invitations',
    value: 'FILE',
    help: 'import: where the links for new people go (default invitations.csv)',
  },
  {
    name: 'time-zone',
    value: 'ZONE',
    help: 'import: for times without a zone, e.g. Europe/Berlin (default UTC)',
  },
  {
    name: 'date-order',
    value: 'dmy|mdy|ymd',
    help: 'import: for dates such as 01/02/24, if the file does not tell',
  },
  {
    name: 'encoding',
    value: 'NAME',
    help: 'import: character encoding of the file, if it is not detected (windows-1252, …)',
  },
  { name: 'mysql-dump', help: 'import: the file is an SQL dump, if that is not detected' },
];

/** An import often runs beside a node. V8's spare heap would save some time, but take tens of megabytes more. */
const smallMemoryFlags = ['--semi-space-growth-factor=1', '--heap-growing-percent=30'];

export async function startImport(args: Arguments, operands: readonly string[]): Promise<number> {
  for (const flag of smallMemoryFlags) setFlagsFromString(flag);
  const { importChat } = await import('./import-command.ts');
  return await importChat(args, operands);
}
