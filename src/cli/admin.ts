/** `conclave admin`, `npm run admin` */
import './program/require-node.ts';
import { CodedError } from '../base/errors.ts';
import { programCommand } from '../base/package-files.ts';
import { connectFlag } from './cluster/nodes.ts';
import { trustFlags } from './cluster/trust.ts';
import { backupFlags } from './commands/backup.ts';
import { installFlags } from './commands/install.ts';
import { keyFlags } from './commands/keys.ts';
import { commandList, commands } from './commands/table.ts';
import { configFlag, type Program, runProgram } from './program/arguments.ts';
import { watchStandardOutput } from './program/standard-output.ts';
import { importFlags } from './transfer/import-start.ts';

const program: Program = {
  command: programCommand('admin'),
  operands: 'COMMAND',
  summary: 'Administers a cluster.',
  flags: [
    connectFlag,
    configFlag,
    ...trustFlags,
    { name: 'json', help: 'print JSON instead of text' },
    {
      name: 'json-database',
      help: 'export, import: use the messenger’s JSON database of users and messages',
    },
    { name: 'without-files', help: 'export, import: omit the content of files' },
    ...importFlags,
    { name: 'uses', value: 'N', help: 'invite: number of registrations (default 1)' },
    { name: 'admin', help: 'invite: whoever registers with it becomes an administrator' },
    {
      name: 'expires',
      value: 'TIME',
      help: 'invite, users reset, import: lifetime, e.g. 90m, 12h, 7d (default 7d, 1d and 30d)',
    },
    { name: 'port', value: 'N', help: 'group-listener: the port' },
    { name: 'remove', help: 'group-listener: close the port' },
    { name: 'learner', help: 'members add: keep the node a learner until it is promoted' },
    { name: 'no-wait', help: 'members add, replace: do not wait until the node votes' },
    { name: 'host', value: 'HOST', help: 'members add: host of a node that does not run yet' },
    { name: 'peer-port', value: 'PORT', help: 'goes with --host' },
    { name: 'chat-port', value: 'PORT', help: 'goes with --host' },
    { name: 'http-port', value: 'PORT', help: 'goes with --host' },
    ...backupFlags,
    ...keyFlags,
    ...installFlags,
    { name: 'force', help: 'keys: replace everything that is there; install: replace another installation' },
  ],
  notes: [
    ['Commands:', ...commandList()].join('\n  '),
    [
      'Exit code of status:',
      '0 with a leader and a majority of voters reachable,',
      '1 without,',
      '2 when no node can be reached.',
    ].join('\n  '),
    [
      'Exit code of the others: 0 done, 1 refused, 2 unknown or no node can be reached.',
      'They need the cluster key, cluster.key beside the configuration file.',
    ].join('\n  '),
  ],
};

watchStandardOutput();
await runProgram(program, async (args) => {
  const [name = '', ...rest] = args.operands;
  const command = Object.hasOwn(commands, name) ? commands[name] : undefined;
  if (command !== undefined) return command.run(args, rest);
  throw new CodedError(
    'USAGE',
    name === '' ? 'a command is required' : `unknown command "${args.operands.join(' ')}"`,
  );
});
