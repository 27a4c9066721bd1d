/** The systemd units in `ops/`, with the paths of this machine. */
import { readFileSync, realpathSync } from 'node:fs';
import { findProgram, isCheckout, packageFile } from '../../base/package-files.ts';

export const unitNames = {
  node: 'conclave.service',
  backup: 'conclave-backup.service',
  timer: 'conclave-backup.timer',
} as const;

export interface Programs {
  /** Node.js. */
  readonly runtime: string;
  /** Arguments of Node.js for the programs that the units start. */
  readonly node: readonly string[];
  readonly admin: readonly string[];
}

/** Absolute paths: a service has another PATH than the shell that installs it. */
export function findPrograms(): Programs {
  const runtime = lastingPath(process.execPath);
  if (!isCheckout) {
    const command = packageFile('bin/conclave.js');
    return { runtime, node: [command, 'node'], admin: [command] };
  }
  // The command of a checkout would build changed sources, which a service cannot write.
  return { runtime, node: [findProgram('node')], admin: [findProgram('admin')] };
}

/** An update of Node.js keeps the link, but not always the directory that it leads to. */
function lastingPath(program: string): string {
  const links = ['/usr/local/bin/node', '/usr/bin/node'];
  return links.find((link) => isSame(link, program)) ?? program;
}

function isSame(link: string, program: string): boolean {
  try {
    return realpathSync(link) === realpathSync(program);
  } catch {
    return false;
  }
}

/** Text of a unit for `/etc/systemd/system`. */
export function unitText(name: string, programs: Programs): string {
  const commands = { 'conclave node': programs.node, 'conclave backup': [...programs.admin, 'backup'] };
  return readFileSync(packageFile(`ops/${name}`), 'utf8')
    .replace(
      /^(Documentation=file:\/\/).*(\/docs\/.*)$/m,
      (_, begin, page) => begin + packageFile('.') + page.slice(1),
    )
    .replace(/^ExecStart=(conclave \w+)$/m, (line, command: string) => {
      const found = Object.entries(commands).find(([each]) => each === command);
      return found === undefined
        ? line
        : `ExecStart=${[programs.runtime, ...found[1]].map(quoted).join(' ')}`;
    });
}

/** As in systemd.service(5), "Command lines". */
function quoted(word: string): string {
  if (/^[\w@.,:+/=-]+$/.test(word)) return word;
  return `"${word.replaceAll(/[\\"]/g, '\\$&').replaceAll('%', '%%').replaceAll('$', '$$$$')}"`;
}
