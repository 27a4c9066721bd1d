/** The administrative commands, for `conclave` and `npm run admin`. */
import { operationsToken } from '../../gateway/operations/operations-token.ts';
import { loadClusterKey } from '../../replication/transport/cluster-key.ts';
import { askStatus, statusQueryOf } from '../cluster/node-status.ts';
import { textOf } from '../cluster/operator-client.ts';
import { assess, exitCodes, formatReport } from '../cluster/status-table.ts';
import { doctor } from '../doctor/doctor.ts';
import { type Arguments, refuseOperands } from '../program/arguments.ts';
import { findConfig } from '../program/places.ts';
import { exportChat } from '../transfer/export-command.ts';
import { startImport } from '../transfer/import-start.ts';
import { invite, unlock, users } from './accounts.ts';
import { backup, restore } from './backup.ts';
import { groupListener } from './group-listener.ts';
import { groups } from './groups.ts';
import { install } from './install.ts';
import { keys } from './keys.ts';
import { log } from './log.ts';
import { members, transfer } from './members.ts';

export interface Command {
  readonly usage: string;
  readonly help: string;
  readonly run: (args: Arguments, operands: readonly string[]) => Promise<number>;
}

export const commands: Readonly<Record<string, Command>> = {
  status: { usage: 'status', help: 'show the role, term and progress of each node', run: status },
  members: {
    usage: 'members [add|promote|remove|replace N]',
    help: 'show or change the members; add and replace wait until the node votes',
    run: members,
  },
  users: {
    usage: 'users [VERB NAME]',
    help: 'list the users; or reset, disable, enable, logout, delete, grant, revoke (administrator)',
    run: users,
  },
  log: {
    usage: 'log',
    help: 'show administrative actions and their outcomes',
    run: log,
  },
  groups: {
    usage: 'groups [add GROUP USER]',
    help: 'list the groups with owner and size; add somebody to one',
    run: groups,
  },
  unlock: {
    usage: 'unlock USER',
    help: 'let a user log in again after too many wrong passwords',
    run: unlock,
  },
  invite: {
    usage: 'invite [--admin] [--uses N] [--expires 7d]',
    help: 'create an invitation for N registrations',
    run: invite,
  },
  export: {
    usage: 'export [FILE] [--without-files]',
    help: 'write accounts, groups, messages and files, one JSON record a line',
    run: exportChat,
  },
  import: {
    usage: 'import FILE… [--dry-run]',
    help: 'import from Conclave, Slack, Mattermost, Discord, IRC logs and others',
    run: startImport,
  },
  backup: {
    usage: 'backup FILE | backup verify FILE',
    help: 'back up the running cluster to one encrypted file; verify checks a backup',
    run: backup,
  },
  restore: {
    usage: 'restore FILE',
    help: 'create the first data directory of a new cluster from a backup',
    run: restore,
  },
  doctor: {
    usage: 'doctor',
    help: 'check keys, clocks, disks, ports, members and backups, with remedies',
    run: doctor,
  },
  'group-listener': {
    usage: 'group-listener NAME --port N|--remove',
    help: 'give a group its own port for the registry dialect, on every node',
    run: groupListener,
  },
  transfer: {
    usage: 'transfer [N]',
    help: 'transfer the leadership to node N, or to the best node',
    run: transfer,
  },
  token: {
    usage: 'token',
    help: 'print the token for /metrics and /cluster from other machines',
    run: token,
  },
  keys: {
    usage: 'keys [--bundle]',
    help: 'create the keys and certificates for TLS; --bundle: one archive for each node',
    run: keys,
  },
  install: {
    usage: 'install node-N.tar',
    help: 'install and start a node on this machine, with the archive from `keys --bundle`',
    run: install,
  },
};

/** One line for each command. */
export function commandList(): readonly string[] {
  const width = Math.max(...Object.values(commands).map(({ usage }) => usage.length)) + 2;
  return Object.values(commands).map(({ usage, help }) => usage.padEnd(width) + help);
}

async function status(args: Arguments, operands: readonly string[]): Promise<number> {
  refuseOperands(operands);
  const query = await statusQueryOf(args);
  const first = await Promise.all(query.nodes.addresses.map((address) => askStatus(address, query)));
  // Members that are missing in the configuration file.
  const asked = new Set(query.nodes.addresses.map(textOf));
  const others = first.flatMap(({ status: found }) => found?.members.flatMap(({ http }) => http ?? []) ?? []);
  const unlisted = [...new Map(others.map((address) => [textOf(address), address])).entries()]
    .filter(([text]) => !asked.has(text))
    .map(([, address]) => address);
  const further = await Promise.all(unlisted.map((address) => askStatus(address, query)));
  const report = assess([...first, ...further]);
  console.log(args.has('json') ? JSON.stringify(report, null, 2) : formatReport(report));
  return exitCodes[report.verdict];
}

async function token(args: Arguments, operands: readonly string[]): Promise<number> {
  refuseOperands(operands);
  console.log(operationsToken(await loadClusterKey(findConfig(args), false)));
  return 0;
}
