/** `npm start` as a process, with a cluster of one node. */
import { type ChildProcess, spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import t from 'tap';
import { programArguments } from '../harness/built-programs.ts';
import { freePorts } from '../harness/ports.ts';

const [peerPort, chatPort, httpPort] = await freePorts(3);
const directory = t.testdir({
  'cluster.config.json': JSON.stringify({
    profile: 'loopback-demo',
    nodes: [{ id: 1, host: '127.0.0.1', peerPort, chatPort, httpPort }],
  }),
});

class Launcher {
  readonly child: ChildProcess;
  readonly ended: Promise<number | null>;
  output = '';
  #waiters: (() => void)[] = [];

  constructor() {
    const flags = ['--config', `${directory}/cluster.config.json`, '--data-root', `${directory}/data`];
    this.child = spawn(process.execPath, [...programArguments('start'), ...flags]);
    const take = (chunk: unknown): void => {
      this.output += String(chunk);
      for (const wake of this.#waiters.splice(0)) wake();
    };
    this.child.stdout?.on('data', take);
    this.child.stderr?.on('data', take);
    this.ended = new Promise((resolve) => this.child.once('close', resolve));
  }

  /** Waits until the output contains the text `times` times. Only the timeout of the test limits the wait. */
  async waitFor(text: string, times = 1): Promise<void> {
    while (this.output.split(text).length <= times) {
      await new Promise((resolve) => this.#waiters.push(() => resolve(undefined)));
    }
  }

  /** Process id of the node, as `npm start` prints it. */
  get nodePid(): number {
    return Number(/node 1: (\d+)/.exec(this.output)?.[1]);
  }
}

function isRunning(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ESRCH') return false;
    throw error;
  }
}

t.test('start: prints the next steps, restarts a killed node, and stops cleanly', async (t) => {
  const launcher = new Launcher();
  await launcher.waitFor('Ctrl-C stops all');
  t.match(launcher.output, `[node 1] node 1 ready: chat 127.0.0.1:${chatPort} http 127.0.0.1:${httpPort}`);
  t.match(launcher.output, `npm run client -- --config`);

  const second = new Launcher();
  t.equal(await second.ended, 75, 'the launcher exits with the code of a node that refuses to start');
  t.match(second.output, /\[node 1\] refuses to start/);

  process.kill(launcher.nodePid, 'SIGKILL');
  await launcher.waitFor('node 1 ready:', 2);
  t.match(launcher.output, /\[node 1\] ended \(SIGKILL\); starting it again in 1 s/);
  launcher.child.kill('SIGTERM');
  t.equal(await launcher.ended, 0);
});

const skip = process.platform !== 'linux' && 'needs /proc of Linux';

t.test('start: the node gets one arena of malloc', { skip }, async (t) => {
  const launcher = new Launcher();
  await launcher.waitFor('Ctrl-C stops all');
  const variables = readFileSync(`/proc/${launcher.nodePid}/environ`, 'utf8').split('\0');
  t.ok(variables.includes(`MALLOC_ARENA_MAX=${process.env.MALLOC_ARENA_MAX ?? 1}`));
  launcher.child.kill('SIGTERM');
  await launcher.ended;
});

t.test('start: the node stops when its launcher is killed', async () => {
  const launcher = new Launcher();
  await launcher.waitFor('Ctrl-C stops all');
  const pid = launcher.nodePid;
  launcher.child.kill('SIGKILL');
  while (isRunning(pid)) await new Promise((resolve) => setTimeout(resolve, 20));
});
