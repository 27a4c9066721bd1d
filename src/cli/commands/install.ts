import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { setTimeout as delay } from 'node:timers/promises';
import { CodedError } from '../../base/errors.ts';
import { adminCommand } from '../../base/package-files.ts';
import { systemClock } from '../../base/system-clock.ts';
import { errorCodeOf } from '../../base/system-error.ts';
import { askStatus, statusQueryOf } from '../cluster/node-status.ts';
import { type Bundle, clusterKeyName, environmentName, openBundle } from '../install/bundle.ts';
import { type Changes, run, succeeds } from '../install/changes.ts';
import { findAddressProblems, findPathProblem } from '../install/checks.ts';
import { findBackupProblem, type Installation, installNode } from '../install/install-node.ts';
import { findConflicts, portsInUse } from '../install/installed.ts';
import { nextSteps } from '../install/next-steps.ts';
import { findPrograms, type Programs, unitNames } from '../install/units.ts';
import { type Arguments, type Flag, refuseOperands } from '../program/arguments.ts';
import { exitRejected } from '../program/outcome-codes.ts';
import { configName, systemPlace } from '../program/places.ts';

export const installFlags: readonly Flag[] = [
  { name: 'no-start', help: 'install: do not start the node' },
  {
    name: 'backup-to',
    value: 'DIR',
    help: 'install: back up the cluster from this machine every night, into DIR',
  },
];

const startMs = 60_000;
/** A node needs a moment to find out whether there is a cluster already. */
const searchMs = 5_000;
const pollMs = 200;

export async function install(args: Arguments, operands: readonly string[]): Promise<number> {
  const [path, ...rest] = operands;
  if (path === undefined)
    throw new CodedError(
      'USAGE',
      `install needs the archive of a node, which ${adminCommand('keys --bundle')} makes`,
    );
  refuseOperands(rest);
  const archive = await readFile(path).catch((error: unknown) => {
    throw new CodedError('USAGE', `${path} cannot be read: ${errorCodeOf(error)}`, { cause: error });
  });
  const bundle = openBundle(archive, path);
  const backupTo = args.text('backup-to') ?? null;
  const programs = findPrograms();
  const problems = await findProblems(args, bundle, programs);
  if (problems.length > 0) {
    console.error(['Nothing was changed:', ...problems.map((text) => `- ${text}`)].join('\n'));
    return exitRejected;
  }
  try {
    const installation = await installNode(bundle, programs, backupTo);
    report(installation);
    if (args.has('no-start')) {
      console.log(`To start it: systemctl daemon-reload && systemctl enable --now ${unitNames.node}`);
      return 0;
    }
    startUnits(installation.changes, backupTo !== null);
  } catch (error) {
    if (!(error instanceof CodedError)) throw error;
    console.error(error.message);
    return exitRejected;
  }
  return waitForNode(args, bundle);
}

async function findProblems(args: Arguments, bundle: Bundle, programs: Programs): Promise<string[]> {
  if (process.getuid?.() !== 0) return ['Only root can install a node: use sudo.'];
  if (!existsSync('/run/systemd/system') && !args.has('no-start')) {
    return [
      `systemd does not run here. --no-start only installs; \`conclave node --id ${bundle.node.id}\` runs the node.`,
    ];
  }
  const hidden = [programs.runtime, ...programs.node.filter((word) => word.startsWith('/'))].flatMap(
    (path) => findPathProblem(path) ?? [],
  );
  const backupTo = args.text('backup-to');
  const backupProblem = backupTo === undefined ? null : await findBackupProblem(backupTo);
  return [
    ...hidden.map((why) => `${why}. Install Node.js and Conclave for all users.`),
    ...(await findConflicts(bundle, args.has('force'))),
    ...(await findAddressProblems({
      node: bundle.node,
      nodes: bundle.config.nodes,
      ownPorts: await portsInUse(bundle.node.id),
    })),
    ...(backupProblem === null ? [] : [backupProblem]),
  ];
}

function report({ changes, newBackupKey }: Installation): void {
  if (changes.paths.length === 0) console.log('Everything is installed already.');
  for (const path of changes.paths) console.log(`Installed ${path}`);
  if (newBackupKey === null) return;
  console.log(`Keep a copy of ${newBackupKey} on another machine: backups cannot be read without it.`);
}

function startUnits(changes: Changes, hasBackups: boolean): void {
  const has = (...ends: readonly string[]): boolean =>
    changes.paths.some((path) => ends.some((end) => path.endsWith(end)));
  if (has('.service', '.timer')) run('systemctl', 'daemon-reload');
  const isActive = succeeds('systemctl', 'is-active', unitNames.node);
  run('systemctl', 'enable', unitNames.node);
  if (!isActive) run('systemctl', 'start', unitNames.node);
  else if (has(`/${unitNames.node}`, `/${configName}`, `/${clusterKeyName}`, `/${environmentName}`))
    run('systemctl', 'restart', unitNames.node);
  // New certificates need no restart.
  else if (has('.pem')) run('systemctl', 'reload', unitNames.node);
  if (hasBackups) run('systemctl', 'enable', '--now', unitNames.timer);
}

async function waitForNode(args: Arguments, { node, config }: Bundle): Promise<number> {
  const installed: Arguments = {
    ...args,
    text: (name) => (name === 'config' ? systemPlace.configPath : undefined),
  };
  const query = await statusQueryOf(installed);
  const restarts = unitState().restarts;
  const sinceMs = systemClock.monotonicMs();
  let answeredMs: number | null = null;
  while (systemClock.monotonicMs() - (answeredMs ?? sinceMs) < startMs) {
    if (hasFailed(restarts)) return reportFailure(`Node ${node.id} does not start.`);
    const { status } = await askStatus({ host: node.host, port: node.httpPort }, query);
    if (status !== null) answeredMs ??= systemClock.monotonicMs();
    const hasSearched = answeredMs !== null && systemClock.monotonicMs() - answeredMs > searchMs;
    const next = status === null ? null : nextSteps(status, node.id, config.nodes, hasSearched);
    if (next !== null) {
      console.log(next);
      return 0;
    }
    await delay(pollMs);
  }
  return reportFailure(`Node ${node.id} does not answer on ${node.host}:${node.httpPort}.`);
}

function hasFailed(restartsBefore: number): boolean {
  const { isFailed, restarts } = unitState();
  return isFailed || restarts > restartsBefore;
}

function unitState(): { readonly isFailed: boolean; readonly restarts: number } {
  const shown = run('systemctl', 'show', unitNames.node, '--property=ActiveState,NRestarts');
  return {
    isFailed: /^ActiveState=failed$/m.test(shown),
    restarts: Number(/^NRestarts=(\d+)$/m.exec(shown)?.[1] ?? 0),
  };
}

function reportFailure(what: string): number {
  const asked = ['--unit', unitNames.node, '--lines', '5', '--output', 'cat', '--no-pager'];
  const log = succeeds('journalctl', ...asked) ? run('journalctl', ...asked) : '';
  console.error([what, log, `More: journalctl -u conclave`].filter((line) => line !== '').join('\n'));
  return exitRejected;
}
