/** A machine with systemd, in namespaces over a copy-on-write view of this machine's files. */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import type { Test } from 'tap';

const booter = fileURLToPath(new URL('systemd.sh', import.meta.url));
const check = spawnSync(booter, ['--check'], { encoding: 'utf8' });

/** Why this machine cannot make such a machine, or false. */
export const skip = check.status === 0 ? false : `cannot run systemd: ${check.stdout.trim()}`;

export interface Machine {
  /** Path of its files, as seen from outside. */
  readonly files: string;
  /** Runs a shell script there as root. Returns its output; throws with it if the script fails. */
  inside(script: string): string;
}

/** `program`: the directory that appears as `/opt/conclave`. */
export async function bootMachine(t: Test, program: string): Promise<Machine> {
  const systemd = spawn(booter, [program], { stdio: ['ignore', 'pipe', 'inherit'] });
  const ended = once(systemd, 'close');
  t.teardown(async () => {
    systemd.kill();
    await ended;
  });
  const started = once(createInterface(systemd.stdout), 'line');
  const [first] = await Promise.race([started, ended.then(() => Promise.reject(new Error('systemd ended')))]);
  // Without the hooks that the test runner passes to child processes.
  const { NODE_OPTIONS: _hooks, ...rest } = process.env;
  // systemd finds commands there.
  const env = { ...rest, npm_config_prefix: '/usr/local' };
  return {
    files: `/proc/${first}/root`,
    inside: (script) => {
      const flags = ['--target', `${first}`, '--mount', '--pid', '--cgroup', 'sh', '-euc', script];
      const { status, stdout, stderr } = spawnSync('nsenter', flags, { encoding: 'utf8', env });
      if (status !== 0) throw new Error(`${script}\n${stdout}${stderr}`);
      return stdout.trim();
    },
  };
}
