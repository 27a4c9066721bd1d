import { randomBytes } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { decryptBackup, encryptBackup } from '../../backup/envelope.ts';
import { lostText } from '../../backup/placeholders.ts';
import { BackupReader, type BackupSink, type BackupSummary } from '../../backup/reader.ts';
import type { SourceDamage } from '../../backup/records.ts';
import { Restorer } from '../../backup/restorer.ts';
import { createSecret, findSecret, type SecretLocation } from '../../backup/secret.ts';
import { openSurvivor, type Survivor } from '../../backup/survivor.ts';
import { type ClusterConfig, nodeConfig } from '../../base/config.ts';
import { CodedError } from '../../base/errors.ts';
import { adminCommand } from '../../base/package-files.ts';
import { systemClock } from '../../base/system-clock.ts';
import { errorCodeOf } from '../../base/system-error.ts';
import { formatBytes } from '../../protocol/file-text.ts';
import { runningNode } from '../cluster/node-status.ts';
import { readConfig } from '../cluster/nodes.ts';
import type { OperatorClient } from '../cluster/operator-client.ts';
import { operatorClient, printFailure } from '../cluster/operator-command.ts';
import { type Arguments, type Flag, refuseOperands } from '../program/arguments.ts';
import { installedService } from '../program/installed-service.ts';
import { exitRejected } from '../program/outcome-codes.ts';
import { findConfig, findPlace } from '../program/places.ts';
import { refuseProtectedFile } from '../program/protected-files.ts';
import { writeStandardOutput } from '../program/standard-output.ts';
import { measured, workBar } from '../program/work-bar.ts';
import { writeWhole } from '../program/write-whole.ts';
import { backupName, removeOldBackups, requireDirectory } from './backup-rotation.ts';

export const backupFlags: readonly Flag[] = [
  {
    name: 'backup-key',
    value: 'FILE',
    help: 'backup, restore: its key (default backup.key beside the configuration)',
  },
  {
    name: 'passphrase-file',
    value: 'FILE',
    help: 'backup, restore: a passphrase instead, the first line of the file',
  },
  {
    name: 'id',
    value: 'N',
    help: 'restore: the node whose directory is made (default: the first of the file)',
  },
  {
    name: 'data',
    value: 'DIR',
    help: 'restore: that directory (default: that of conclave.service on this machine, else where the node starts)',
  },
  {
    name: 'survivor',
    value: 'DIR',
    help: 'backup: out of the directory of a node that does not run, when the majority is lost',
  },
  {
    name: 'scratch',
    value: 'DIR',
    help: 'backup --survivor: the place for its temporary copy (default: beside the directory)',
  },
  { name: 'directory', value: 'DIR', help: 'backup: write a new file there, named after the time' },
  { name: 'keep', value: 'N', help: 'backup --directory: then remove all but the newest N' },
];

/** Standard input or output. */
const standard = '-';

export async function backup(args: Arguments, operands: readonly string[]): Promise<number> {
  const [first, ...rest] = operands;
  if (first === 'verify') return verify(args, rest);
  refuseOperands(rest);
  const directory = args.text('directory');
  if (first !== undefined) return writeBackup(args, first);
  if (directory === undefined)
    throw new CodedError('USAGE', 'backup needs a file name, - for standard output, or --directory');
  return backupInto(args, directory);
}

async function backupInto(args: Arguments, directory: string): Promise<number> {
  const keep = args.integer('keep', 1, 10_000);
  await requireDirectory(directory);
  const nowMs = systemClock.wallMs();
  const code = await writeBackup(args, join(directory, backupName(nowMs)));
  // Older backups may have the parts of files that this one lacks.
  if (code !== 0 || keep === undefined) return code;
  for (const name of await removeOldBackups(directory, keep, nowMs)) printNote(`Removed ${name}`);
  return 0;
}

async function writeBackup(args: Arguments, target: string): Promise<number> {
  if (target === standard && process.stdout.isTTY)
    throw new CodedError(
      'USAGE',
      'a backup cannot be written to a terminal: name a file, or redirect the output',
    );
  const place = secretPlace(args);
  const { head, find, made } = await createSecret(place);
  if (made)
    printNote(`Created ${place.path}. Keep a copy on another machine: the backup cannot be read without it.`);
  await refuseProtectedFile(args, target);
  const done: BackupSummary[] = [];
  const { failure, logDamage } = await readRecords(args, target, async (pieces) => {
    const content = checked(measured(pieces, workBar('backup'), null), (summary) => done.push(summary));
    const file = encryptBackup(content, head, find);
    if (target !== standard) await writeWhole(target, file);
    else for await (const piece of file) await writeStandardOutput(piece);
  });
  // Earlier entries come from nodes that broke off.
  const summary = done.at(-1);
  if (failure !== null) return printFailure(failure, args);
  if (summary === undefined) throw new CodedError('INTERNAL', 'The backup has no end.');
  const { term, damage } = summary.head;
  report(args, target, summary, target === standard ? printNote : console.log);
  if (logDamage !== null) printNote(logDamage);
  if (args.text('survivor') !== undefined)
    printNote(`It ends in term ${term}. Of several survivors, use the highest term, then the highest index.`);
  return summary.end.missing === 0 && damage === undefined ? 0 : exitRejected;
}

interface Reading extends Pick<Survivor, 'logDamage'> {
  readonly failure: Awaited<ReturnType<OperatorClient['read']>>;
}

/** From a running cluster, or from the directory of a stopped node. */
async function readRecords(
  args: Arguments,
  target: string,
  receive: (pieces: AsyncIterable<Uint8Array>) => Promise<void>,
): Promise<Reading> {
  const directory = args.text('survivor');
  if (directory === undefined) {
    const client = await operatorClient(args);
    const failure = await client.read('/admin/backup', receive, { canRestart: target !== standard });
    return { failure, logDamage: null };
  }
  const survivor = await openSurvivor(resolve(directory), systemClock, args.text('scratch'));
  try {
    await receive(survivor.records);
    return { failure: null, logDamage: survivor.logDamage };
  } finally {
    await survivor.close();
  }
}

async function verify(args: Arguments, operands: readonly string[]): Promise<number> {
  const [file, ...rest] = operands;
  if (file === undefined) throw new CodedError('USAGE', 'backup verify needs a file name');
  refuseOperands(rest);
  report(args, file, await readBackup(file, args, 'verify', {}), console.log);
  return 0;
}

/** Files are verified before they are restored. Standard input is verified while it is restored, and takes effect at its end. */
export async function restore(args: Arguments, operands: readonly string[]): Promise<number> {
  const [file, ...rest] = operands;
  if (file === undefined) throw new CodedError('USAGE', 'restore needs a file name, or - for standard input');
  refuseOperands(rest);
  const configPath = resolve(findConfig(args));
  const config = readConfig(configPath);
  const { node, root } = restorePlace(args, configPath, config);
  const running = await runningNode(args);
  if (running !== null) {
    throw new CodedError(
      'NODE_IN_USE',
      `${running} runs, and belongs to a cluster. A single lost node needs no backup: ${adminCommand('members replace N')}. To put the backup in place of the cluster, stop all its nodes and move their data directories away first.`,
    );
  }
  if (file !== standard) await readBackup(file, args, 'verify', {});
  const { cluster, nodes } = config;
  const restorer = await Restorer.begin({ root, cluster, node, nodes, random53, clock: systemClock });
  let summary: BackupSummary;
  try {
    summary = await readBackup(file, args, 'restore', restorer);
    await restorer.commit();
  } catch (error) {
    await restorer.abort();
    throw error;
  }
  report(args, file, summary, console.log);
  if (!args.has('json')) {
    const others = nodes.filter(({ id }) => id !== node).map(({ id }) => id);
    const joining =
      others.length === 0
        ? ''
        : ` Nodes ${others.join(', ')} need no restore: they join it with empty directories, and vote once they have copied everything: ${adminCommand('members')}.`;
    console.log(
      `Restored into ${root}. Start the nodes: node ${node} begins a new cluster with it.${joining}`,
    );
  }
  return 0;
}

/** The data directory that the node on this machine uses at its next start. */
export function restorePlace(
  args: Arguments,
  configPath: string,
  config: ClusterConfig,
): { readonly node: number; readonly root: string } {
  const given = args.text('data');
  const service = given === undefined ? installedService() : null;
  if (service !== null && service.configPath !== configPath) {
    throw new CodedError(
      'USAGE',
      `conclave.service of this machine reads ${service.configPath} and keeps its data in ${service.data}: name both with --config and --data, or another directory for nodes that are started otherwise`,
    );
  }
  const first = service?.node ?? Math.min(...config.nodes.map(({ id }) => id));
  const node = nodeConfig(config, args.integer('id', 1, 1_000) ?? first).id;
  if (service !== null && service.node !== node) {
    throw new CodedError(
      'USAGE',
      `conclave.service of this machine is node ${service.node}: leave --id out, or name the directory of node ${node} with --data`,
    );
  }
  return { node, root: resolve(given ?? service?.data ?? findPlace(args).dataOf(node)) };
}

async function readBackup(
  file: string,
  args: Arguments,
  name: string,
  sink: BackupSink,
): Promise<BackupSummary> {
  const reader = new BackupReader(sink);
  const { bytes, total } = await source(file);
  const content = decryptBackup(measured(bytes, workBar(name), total), findSecret(secretPlace(args)));
  for await (const piece of content) await reader.write(piece);
  return reader.finish();
}

async function source(file: string): Promise<{ bytes: AsyncIterable<Uint8Array>; total: number | null }> {
  if (file === standard && process.stdin.isTTY)
    throw new CodedError(
      'USAGE',
      'a backup cannot be read from a terminal: name a file, or redirect the input',
    );
  if (file === standard) return { bytes: process.stdin, total: null };
  const found = await stat(file).catch((error: unknown) => {
    throw new CodedError('USAGE', `${file} cannot be read: ${errorCodeOf(error)}`, { cause: error });
  });
  // A named pipe can be read only once.
  if (!found.isFile()) throw new CodedError('USAGE', `${file} is not a regular file; - reads standard input`);
  return { bytes: createReadStream(file), total: found.size };
}

/** Verifies the backup before its file gets its name. */
async function* checked(
  content: AsyncIterable<Uint8Array>,
  whole: (summary: BackupSummary) => void,
): AsyncGenerator<Uint8Array, void, undefined> {
  const reader = new BackupReader();
  for await (const piece of content) {
    await reader.write(piece);
    yield piece;
  }
  whole(reader.finish());
}

function report(
  args: Arguments,
  file: string,
  { head, end, bytes }: BackupSummary,
  print: (text: string) => void,
): void {
  const { cluster, index, term, madeMs, node, damage } = head;
  const made = new Date(madeMs).toISOString();
  if (args.has('json')) {
    const { pieces, missing } = end;
    print(JSON.stringify({ file, cluster, node, index, term, made, bytes, pieces, missing, damage }));
    return;
  }
  const lacking = end.missing === 0 ? '' : `, ${end.missing} more that no node had`;
  const files = `${end.pieces} parts of files${lacking}.`;
  const verdict = damage === undefined ? ` ${end.missing === 0 ? 'It' : 'The rest'} is whole.` : '';
  const name = file === standard ? 'The backup' : file;
  print(
    `${name}: cluster ${cluster} at log index ${index}, ${made}; ${formatBytes(bytes)}, ${files}${verdict}`,
  );
  if (damage !== undefined) reportDamage(damage, index, print);
}

function reportDamage(damage: SourceDamage, index: number, print: (text: string) => void): void {
  const { messages, amendments, pictures, log } = damage;
  if (log) print(`The node's log could not be used, so any changes after index ${index} are missing.`);
  if (messages + amendments + pictures === 0) return;
  const counts = `messages: ${messages}; edits, deletions or reactions: ${amendments}; profile pictures: ${pictures}`;
  print(
    `The node's state was damaged, and some records are lost (${counts}). Their texts read "${lostText}".`,
  );
}

function secretPlace(args: Arguments): SecretLocation {
  const passphrase = args.text('passphrase-file');
  if (passphrase !== undefined) return { kind: 'passphrase', path: passphrase };
  const beside = join(dirname(resolve(findConfig(args))), 'backup.key');
  return { kind: 'key', path: args.text('backup-key') ?? beside };
}

function printNote(text: string): void {
  process.stderr.write(`${text}\n`);
}

function random53(): number {
  return Number(randomBytes(8).readBigUInt64BE() >> 11n);
}
