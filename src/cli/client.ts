/** `conclave client`, `npm run client`: the terminal client, for a keyboard or a pipe. */
import './program/require-node.ts';
import { programCommand } from '../base/package-files.ts';
import { systemClock } from '../base/system-clock.ts';
import { type Client, type ConnectOptions, connect } from '../client/index.ts';
import type { Trust } from '../tls/trust.ts';
import { connectFlag, findNodes, type Nodes } from './cluster/nodes.ts';
import { findTrust, trustFlags } from './cluster/trust.ts';
import { ClientPort } from './dialogues/client-port.ts';
import type { Show } from './dialogues/dialogue.ts';
import { type FileTransferOptions, FileTransfers, openWithDesktop } from './dialogues/file-transfers.ts';
import { findStyle, menuFlags, type Style, styleFlag, styles } from './dialogues/styles.ts';
import { type Arguments, configFlag, type Program, runProgram, versionText } from './program/arguments.ts';
import { progressBars, progressPrinter } from './program/progress.ts';
import { watchStandardOutput } from './program/standard-output.ts';
import { FailoverNotices } from './terminal/failover-notices.ts';
import { MessageStatus } from './terminal/message-status.ts';
import { runPipeMode } from './terminal/pipe-mode.ts';
import { PipeOutput } from './terminal/pipe-output.ts';
import { defaultColumns, wantsColour } from './terminal/screen.ts';
import { Terminal } from './terminal/terminal.ts';

const pipeTimeoutS = 10;
const pipeColumns = 100;
const logoutMs = 1_000;
/** Longest wait for messages missed before a login. */
const pendingMs = 5_000;

const program: Program = {
  command: programCommand('client'),
  operands: '[groups]',
  summary: 'Chat at a terminal, or from a pipe: one command a line.',
  flags: [
    connectFlag,
    configFlag,
    ...trustFlags,
    styleFlag,
    ...menuFlags,
    {
      name: 'timeout',
      value: 'SECONDS',
      help: `give up on a line after this time (default: ${pipeTimeoutS} from a pipe, never at a terminal)`,
    },
    {
      name: 'downloads',
      value: 'DIR',
      help: 'save received files here (default: downloads with slash, otherwise files are only announced)',
    },
    { name: 'open', help: 'open saved files with the default program of the desktop' },
  ],
  notes: [
    ...Object.entries(styles).map(([name, { help }]) =>
      [`Commands of --dialect ${name}:`, ...help.slice(0, -1)].join('\n  '),
    ),
    [
      'From a pipe there are no prompts, every reply is awaited, and the exit code is',
      '0 when everything was accepted,',
      '1 after any rejection,',
      '2 when an outcome is unknown or no node could be reached.',
    ].join('\n  '),
  ],
};

function sleep(ms: number): Promise<void> {
  return new Promise((resolve) => {
    setTimeout(resolve, ms).unref();
  });
}

interface TrustedNodes extends Nodes {
  readonly trust: Trust;
}

function open(
  nodes: TrustedNodes,
  timeoutMs: number | null,
  onStatus: NonNullable<ConnectOptions['onStatus']>,
): Client {
  return connect({
    nodes: nodes.addresses,
    trust: nodes.trust,
    name: versionText(),
    onStatus,
    ...(timeoutMs === null ? {} : { giveUpMs: timeoutMs, readGiveUpMs: timeoutMs }),
  });
}

interface Settings {
  readonly nodes: TrustedNodes;
  readonly style: Style;
  readonly timeoutMs: number | null;
  readonly downloads: string | null;
  readonly open: boolean;
}

function createFileTransfers(
  { style, downloads, open }: Settings,
  options: Pick<FileTransferOptions, 'client' | 'show' | 'inBackground' | 'onProgress' | 'onEnd'>,
): FileTransfers {
  const texts = style.fileTexts;
  return new FileTransfers({ ...options, texts, downloads, ...(open ? { open: openWithDesktop } : {}) });
}

async function runAtTerminal(settings: Settings): Promise<number> {
  const terminal = new Terminal({
    input: process.stdin,
    output: process.stdout,
    colour: wantsColour(true, process.env),
    onSeen: () => port.seen(),
  });
  const notices = new FailoverNotices(systemClock, true, (text) => terminal.notice(text));
  const messageStatus = new MessageStatus((line) => terminal.status('message', line));
  const client = open(settings.nodes, settings.timeoutMs, (status) => {
    notices.take(status);
    if (status.kind === 'resumed') void refreshStatus(client, messageStatus);
    if (status.kind === 'session-lost') terminal.refresh();
  });
  client.onEvent((event) => messageStatus.eventReceived(event));
  const columns = (): number => process.stdout.columns || defaultColumns;
  const bars = progressBars(systemClock, columns, (name, line) => terminal.status(`file ${name}`, line));
  const { show } = terminal;
  const files = createFileTransfers(settings, {
    client,
    show,
    inBackground: true,
    onProgress: bars.moved,
    onEnd: bars.over,
  });
  const port = new ClientPort({
    client,
    show,
    files,
    onMessage: (message) => {
      messageStatus.messageReceived(message);
      terminal.received(message);
    },
    onRequest: (request) => messageStatus.requestSent(request),
    onReply: (request, reply) => messageStatus.replyReceived(request, reply),
  });
  terminal.start(settings.style.open(port, settings.nodes.config, true));
  process.once('SIGTERM', () => terminal.quit());
  await terminal.ended;
  if (files.unsent > 0)
    console.log(`${files.unsent} of your files were not sent completely. Send them again to continue.`);
  await port.leave(() => sleep(logoutMs));
  return 0;
}

/** Events report changes while connected. This reads what changed in between. */
async function refreshStatus(client: Client, messageStatus: MessageStatus): Promise<void> {
  const outcome = await client.conversations();
  if (outcome.kind === 'receipt') messageStatus.update(outcome.value.conversations);
}

async function runFromPipe(settings: Settings): Promise<number> {
  const timeoutMs = settings.timeoutMs ?? pipeTimeoutS * 1_000;
  watchStandardOutput();
  const output = new PipeOutput();
  const show: Show = (lines, kind) => {
    if (kind !== 'notice') return output.show(lines);
    for (const line of lines) console.error(line);
    return undefined;
  };
  const notices = new FailoverNotices(systemClock, false, (text) => console.error(text));
  const client = open(settings.nodes, timeoutMs, (status) => notices.take(status));
  const tell = (text: string): void => console.error(text);
  const onProgress = progressPrinter(systemClock, () => pipeColumns, tell);
  const files = createFileTransfers(settings, { client, show, onProgress });
  const afterLogin = (): Promise<void> => Promise.race([client.caughtUp(), sleep(pendingMs), output.gone]);
  const isOutputGone = (): boolean => output.isGone;
  const port = new ClientPort({ client, show, files, afterLogin, isOutputGone });
  const code = await runPipeMode({
    input: output.input(),
    dialogue: settings.style.open(port, settings.nodes.config, false),
    show: (lines) => output.show(lines),
    isOutputGone,
  });
  await Promise.race([files.idle(), sleep(timeoutMs)]);
  await port.leave(() => sleep(logoutMs));
  process.stdin.destroy();
  if (output.failure !== null) throw output.failure;
  return code;
}

async function main(args: Arguments): Promise<number> {
  const found = findNodes(args);
  const timeoutS = args.number('timeout', 0.1, 86_400);
  const isTerminal = process.stdin.isTTY === true && process.stdout.isTTY === true;
  const style = findStyle(args);
  const settings: Settings = {
    nodes: { ...found, trust: findTrust(args, found) },
    style,
    timeoutMs: timeoutS === undefined ? null : timeoutS * 1_000,
    downloads: args.text('downloads') ?? style.downloads,
    open: args.has('open'),
  };
  return isTerminal ? runAtTerminal(settings) : runFromPipe(settings);
}

await runProgram(program, main);
