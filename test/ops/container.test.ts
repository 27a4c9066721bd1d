/** Carries out `Dockerfile` and `compose.yaml` without a container engine: builds, makes the keys, starts three nodes, and uses them. */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import t from 'tap';
import { parse } from 'yaml';
import { fileTimeoutMs } from '../cluster/support/file-timeout.ts';
import { until } from '../harness/until.ts';

t.setTimeout(fileTimeoutMs);
const patienceMs = 60_000;
const checkout = fileURLToPath(new URL('../..', import.meta.url));
const read = (name: string): string => readFileSync(join(checkout, name), 'utf8');
const container = join(checkout, 'test/ops/support/container.sh');
const check = spawnSync(container, ['--check'], { encoding: 'utf8' });
const skip = check.status === 0 ? false : `cannot make containers: ${check.stdout.trim()}`;

interface Service {
  readonly entrypoint?: readonly string[];
  readonly working_dir?: string;
  readonly environment?: Readonly<Record<string, string | number>>;
  readonly volumes: readonly string[];
  readonly networks?: { readonly default: { readonly aliases: readonly string[] } };
}

const { services } = parse(read('compose.yaml'), { merge: true }) as {
  readonly services: Readonly<Record<string, Service>>;
};
const aliases = Object.values(services).flatMap(({ networks }) => networks?.default.aliases ?? []);

/** What the last stage of the Dockerfile sets for its containers. */
class Image {
  readonly environment: Record<string, string> = {};
  directory = '/';
  entrypoint: readonly string[] = [];
  command: readonly string[] = [];
  health: readonly string[] = [];
}

/** Runs a command in the view of this machine's files, as root. */
type Inside = (script: string, directory?: string) => string;

function build(inside: Inside): Image {
  let image = new Image();
  for (const [, instruction = '', rest = ''] of read('Dockerfile').matchAll(/^([A-Z]+) (.*)$/gm)) {
    const words = rest.split(' ');
    const listIn = (text: string): string[] => JSON.parse(text.slice(text.indexOf('['))) as string[];
    if (instruction === 'FROM') {
      image = new Image();
    } else if (instruction === 'WORKDIR') {
      image.directory = rest;
      inside(`mkdir -p ${rest}`);
    } else if (rest === '. .') {
      // The packages that `npm ci` installs are those of the checkout.
      for (const pattern of read('.dockerignore').split('\n')) {
        if (pattern === '' || pattern === '**/node_modules') continue;
        const [, name] = /^\*\*\/(.*)$/.exec(pattern) ?? [];
        const every = `find . -name node_modules -prune -o -name '${name}' -prune -exec rm -rf {} +`;
        inside(name === undefined ? `rm -rf ${pattern}` : every, '/checkout');
      }
      inside(`mount --bind /checkout ${image.directory}`);
    } else if (instruction === 'COPY') {
      const [from = '', to = ''] = words.slice(-2);
      if (from !== to) inside(`cp -r ${from} ${to}`, '/checkout');
    } else if (instruction === 'RUN') {
      if (!rest.startsWith('npm ci')) inside(rest, image.directory);
    } else if (instruction === 'ENV') {
      const [, key = '', value = ''] = /^(\w+)=(.*)$/.exec(rest) ?? [];
      image.environment[key] = value;
    } else if (instruction === 'HEALTHCHECK') {
      image.health = listIn(rest);
    } else if (instruction === 'ENTRYPOINT') {
      image.entrypoint = listIn(rest);
    } else if (instruction === 'CMD') {
      image.command = listIn(rest);
    }
  }
  return image;
}

t.test('containers: build, chat, kill a node and start it again', { skip }, async (t) => {
  const holder = spawn(container, [checkout, ...aliases], { stdio: ['ignore', 'pipe', 'inherit'] });
  const running = new Map<string, ChildProcess>();
  t.teardown(async () => {
    for (const child of [...running.values(), holder]) {
      const ended = child.exitCode === null && child.signalCode === null ? once(child, 'close') : null;
      child.kill('SIGKILL');
      await ended;
    }
  });
  await Promise.race([
    once(holder.stdout, 'data'),
    once(holder, 'close').then(() => Promise.reject(new Error('the view could not be made'))),
  ]);
  const enter = ['--target', `${holder.pid}`, '--mount', '--net'];
  const inside: Inside = (script, directory = '/') => {
    const { NODE_OPTIONS: _ours, ...rest } = process.env;
    const env = { ...rest, npm_config_offline: 'true', npm_config_update_notifier: 'false' };
    const command = `cd ${directory} && ${script}`;
    const { status, stdout, stderr } = spawnSync('nsenter', [...enter, 'sh', '-euc', command], {
      encoding: 'utf8',
      env,
    });
    if (status !== 0) throw new Error(`${script}\n${stdout}${stderr}`);
    return stdout;
  };
  inside('id node >/dev/null 2>&1 || useradd --create-home node');
  // With its libraries, and where the user `node` can read it.
  inside(`mkdir -p /opt/runtime && mount --bind '${join(process.execPath, '../..')}' /opt/runtime`);
  inside('[ -x /usr/local/bin/node ] || ln -s /opt/runtime/bin/node /usr/local/bin/node');
  const image = build(inside);

  /** Arguments of `nsenter` for a command in a container of the service. */
  const within = (name: string, command: readonly string[]): string[] => {
    const service = services[name];
    if (service === undefined) throw new Error(`no service ${name}`);
    const settings = Object.entries({ ...image.environment, ...service.environment });
    const run = ['unshare', '--mount', '/checkout/test/ops/support/container.sh', '--run'];
    return [
      ...enter,
      ...run,
      service.working_dir ?? image.directory,
      ...service.volumes,
      '--',
      'env',
      '--ignore-environment',
      ...settings.map(([key, value]) => `${key}=${value}`),
      ...command,
    ];
  };
  const execute = (name: string, command: readonly string[], input = '') =>
    spawnSync('nsenter', within(name, command), { encoding: 'utf8', input });
  /** Waits for the node's own report, since a health check takes a process. */
  const up = async (name: string): Promise<void> => {
    const child = spawn('nsenter', within(name, [...image.entrypoint, ...image.command]), {
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    running.set(name, child);
    let output = '';
    child.stdout.on('data', (text) => {
      output += text;
    });
    await until(`${name} is ready`, patienceMs, () => output.includes(' ready: '));
  };
  const isHealthy = (name: string): boolean => execute(name, image.health).status === 0;

  const makeKeys = services.keys?.entrypoint ?? [];
  t.match(execute('keys', makeKeys), { status: 0, stdout: /node-3\.pem/ }, 'the first start makes keys');
  t.match(execute('keys', makeKeys), { status: 0, stdout: '' }, 'the next start keeps them');

  const nodes = Object.keys(services).filter((name) => name !== 'keys');
  t.equal(isHealthy('node1'), false, 'not healthy before the start');
  await Promise.all(nodes.map(up));
  await until('all nodes are healthy', patienceMs, () => nodes.every(isHealthy));

  const invitation = execute('node1', ['conclave', 'invite', '--admin']);
  const [code = ''] = /^invite \S+$/m.exec(invitation.stdout) ?? [];
  t.not(code, '', `an operator invites ${invitation.stderr}`);
  const lines = [code, '1|ann|correct horse battery', '2|ann|correct horse battery', 'd|ann|hi'];
  const chat = execute('node2', ['conclave', 'client'], `${lines.join('\n')}\n`);
  t.match(chat, { status: 0, stdout: /Login successful/ }, `a person chats ${chat.stderr}`);

  const killed = running.get('node1');
  killed?.kill('SIGKILL');
  await until('the killed node is not healthy', patienceMs, () => !isHealthy('node1'));
  await until('the others are healthy', patienceMs, () => isHealthy('node2') && isHealthy('node3'));
  await up('node1');
  await until('the node is healthy again', patienceMs, () => isHealthy('node1'));

  for (const name of nodes) {
    const child = running.get(name);
    if (child === undefined) continue;
    const ended = once(child, 'exit');
    child.kill('SIGTERM');
    t.strictSame(await ended, [0, null], `${name} stops cleanly`);
  }
});
