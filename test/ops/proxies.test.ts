/** Runs the examples of `docs/proxies.md`, with other names and ports, in front of three nodes. */
import { spawn, spawnSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { type RequestOptions, request } from 'node:https';
import { join } from 'node:path';
import t, { type Test } from 'tap';
import { WebSocket } from 'ws';
import { fileTimeoutMs } from '../cluster/support/file-timeout.ts';
import { makeFile } from '../files/support/file-cluster.ts';
import { LineClient } from '../harness/line-client.ts';
import { newSession } from '../harness/native-client.ts';
import { freePorts } from '../harness/ports.ts';
import { RealCluster } from '../harness/real-cluster.ts';
import { until } from '../harness/until.ts';

t.setTimeout(fileTimeoutMs);
const patienceMs = 30_000;
const origin = 'https://chat.example.org';
/** Addresses of the users, other than the proxy's. */
const addresses = { nginx: '127.0.0.8', caddy: '127.0.0.9' };
const fileBytes = 20 * 1024 * 1024;

type Program = 'nginx' | 'caddy' | 'haproxy';
const packages: Readonly<Record<Program, string>> = {
  nginx: 'nginx-light',
  caddy: 'caddy',
  haproxy: 'haproxy',
};

/** The reason to skip the test, or false. */
function isMissing(program: Program): string | false {
  const isThere = spawnSync(program, [program === 'caddy' ? 'version' : '-v']).status === 0;
  return isThere ? false : `no ${program}: install the Debian package ${packages[program]}`;
}

const reasons = { nginx: isMissing('nginx'), caddy: isMissing('caddy'), haproxy: isMissing('haproxy') };
const isOfUse = Object.values(reasons).includes(false);
const config = { origins: [origin], trustedProxies: ['127.0.0.1'] };
const cluster = isOfUse
  ? await RealCluster.start({ label: 'proxies', tls: true, logLevel: 'debug', config })
  : await RealCluster.prepare();
t.teardown(() => cluster.dispose());
const keys = join(cluster.root, 'keys');
const page = await readFile(new URL('../../docs/proxies.md', import.meta.url), 'utf8');

/** The example in this language, with names and files that exist here. */
function exampleOf(language: string): string {
  const [, example = ''] = new RegExp(`^\`\`\`${language}\n(.*?)^\`\`\``, 'ms').exec(page) ?? [];
  const portOf = (id: string, port: string): string => {
    const { chatPort, httpPort } = cluster.node(Number(id));
    return `127.0.0.1:${port === '7301' ? httpPort : chatPort}`;
  };
  // Each node has an HTTP port of its own here, also for HAProxy's health checks.
  const withCheck = (line: string, id: string): string => `${line} port ${cluster.node(Number(id)).httpPort}`;
  return example
    .replaceAll(/server chat(\d) .*/g, withCheck)
    .replaceAll(/chat(\d)\.example\.org:(\d+)/g, (_, id: string, port: string) => portOf(id, port))
    .replaceAll('chat1.example.org', 'localhost')
    .replaceAll(/\S+conclave-ca\.pem/g, join(keys, 'ca.pem'))
    .replaceAll(/\S+fullchain\.pem/g, join(keys, 'certificate.pem'))
    .replaceAll(/\S+privkey\.pem/g, join(keys, 'private.pem'));
}

/** `complete` makes a configuration file for this port. Returns the port. */
async function startProxy(
  t: Test,
  command: readonly [Program, ...string[]],
  complete: (port: number, directory: string) => string,
): Promise<number> {
  const [port = 0] = await freePorts(1);
  const [program, ...args] = command;
  const directory = join(cluster.root, program);
  await mkdir(directory);
  await writeFile(join(directory, 'config'), complete(port, directory));
  const child = spawn(program, args, {
    cwd: directory,
    stdio: ['ignore', 'ignore', 'pipe'],
    env: { ...process.env, XDG_DATA_HOME: directory, XDG_CONFIG_HOME: directory, HOME: directory },
  });
  let output = '';
  child.stderr.on('data', (text) => {
    output = (output + String(text)).slice(-4_000);
  });
  const ended = once(child, 'close');
  t.teardown(async () => {
    child.kill('SIGKILL');
    await ended;
    if (!t.passing()) t.comment(output, cluster.reportAll(5));
  });
  return port;
}

/** Kills node 1 for the time of `use`. */
async function withoutNode(use: () => Promise<void>): Promise<void> {
  await cluster.end(1, 'SIGKILL');
  await use();
  cluster.run(1);
  await cluster.ready(1);
}

interface Answer {
  readonly status: number;
  readonly body: Buffer;
}

interface Call {
  readonly body?: Uint8Array | object;
  readonly token?: string;
  /** Appears in the log of each node that is asked. */
  readonly id?: string;
}

class Visitor {
  readonly connection: RequestOptions;

  constructor(port: number, localAddress: string) {
    const ca = readFileSync(join(keys, 'ca.pem'), 'utf8');
    this.connection = { host: '127.0.0.1', port, ca, localAddress, servername: '' };
  }

  ask(method: string, path: string, { body, token, id = randomUUID() }: Call = {}): Promise<Answer> {
    const isBinary = body instanceof Uint8Array;
    const content = body === undefined || isBinary ? body : Buffer.from(JSON.stringify(body));
    const headers = {
      origin,
      accept: 'text/html',
      'x-request-id': id,
      ...(token === undefined ? {} : { authorization: `Bearer ${token}` }),
      ...(content === undefined
        ? {}
        : {
            'content-type': isBinary ? 'application/octet-stream' : 'application/json',
            'content-length': content.length,
          }),
    };
    return new Promise((resolve, reject) => {
      const sent = request({ ...this.connection, method, path, headers, agent: false }, (answer) => {
        const pieces: Buffer[] = [];
        answer.on('data', (piece: Buffer) => pieces.push(piece));
        answer.on('error', reject);
        answer.on('end', () => resolve({ status: answer.statusCode ?? 0, body: Buffer.concat(pieces) }));
      });
      sent.on('error', reject);
      sent.end(content);
    });
  }

  /** Null: the proxy or the node behind it does not work. */
  async statusOf(path: string): Promise<number | null> {
    return this.ask('GET', path).then(
      ({ status }) => status,
      () => null,
    );
  }
}

async function useAsBrowser(t: Test, port: number, user: keyof typeof addresses): Promise<void> {
  const visitor = new Visitor(port, addresses[user]);
  await until('the proxy serves the page', patienceMs, async () => (await visitor.statusOf('/')) === 200);
  const html = String((await visitor.ask('GET', '/')).body);
  const [, script = '/missing'] = /src="(\/assets\/[^"]+\.js)"/.exec(html) ?? [];
  t.equal(await visitor.statusOf(script), 200, 'the page and its script load');
  t.match(html, `name="conclave-proxies" content="${origin}"`, 'the page can tell that it is behind a proxy');
  await findAssetsOfOtherVersion(visitor);

  const account = { user, password: 'correct horse battery' };
  t.equal((await visitor.ask('POST', '/api/v1/accounts', { body: account })).status, 201, 'registration');
  const login = await visitor.ask('POST', '/api/v1/sessions', { body: account });
  const { token } = JSON.parse(String(login.body)) as { token: string };
  t.type(token, 'string', 'login');
  await until('the log of a node names the address of the client', patienceMs, () =>
    cluster.nodes
      .flatMap(({ id }) => cluster.process(id).output)
      .some((line) => line.includes('/api/v1/') && line.includes(`"from":"${addresses[user]}"`)),
  );

  const socket = new WebSocket(`wss://127.0.0.1:${port}/ws`, { ...visitor.connection, origin });
  t.teardown(() => socket.terminate());
  await once(socket, 'open');
  socket.send(JSON.stringify({ op: 'hello', v: 1, ...newSession() }));
  t.match(String((await once(socket, 'message'))[0]), '"ev":"welcome"', 'a WebSocket passes');

  await exchangeFile(t, visitor, { token, user });

  await withoutNode(async () => {
    const answers = await Promise.all(Array.from({ length: 6 }, () => visitor.statusOf('/')));
    t.strictSame(answers, Array(6).fill(200), 'pages load right after a node has died');
    await until('the API answers', patienceMs, async () => {
      return (await visitor.ask('GET', '/api/v1/account', { token })).status === 200;
    });
  });
}

/** During an upgrade, only the node that served a page may have its scripts. */
async function findAssetsOfOtherVersion(visitor: Visitor): Promise<void> {
  const nodesAskedFor = async (path: string): Promise<() => number[]> => {
    const id = randomUUID();
    await visitor.ask('GET', path, { id });
    const asked = () =>
      cluster.runningIds.filter((node) => cluster.process(node).output.some((line) => line.includes(id)));
    await until('a node logs the request', patienceMs, () => asked().length > 0);
    return asked;
  };
  const askOften = (path: string) => Promise.all(Array.from({ length: 8 }, () => nodesAskedFor(path)));
  await until('each script is sought on every node that serves pages', patienceMs, async () => {
    const scripts = await askOften('/assets/other.js');
    const pageNodes = (await askOften('/')).flatMap((asked) => asked());
    return scripts.every((asked) => pageNodes.every((node) => asked().includes(node)));
  });
}

interface Login {
  readonly user: string;
  readonly token: string;
}

async function exchangeFile(t: Test, visitor: Visitor, { user, token }: Login): Promise<void> {
  const { content, encoded, address: manifest, chunks } = makeFile(fileBytes, user.length);
  const uploads = '/api/v1/files/uploads';
  t.equal((await visitor.ask('POST', uploads, { token, body: encoded })).status, 200, 'an upload begins');
  for (const [place, body] of chunks.entries()) {
    const { status } = await visitor.ask('PUT', `${uploads}/${manifest}/chunks/${place}`, { token, body });
    if (status !== 204) throw new Error(`chunk ${place}: ${status}`);
  }
  const body = { name: 'large.bin', type: 'application/octet-stream', bytes: content.length, manifest };
  const sent = await visitor.ask('POST', `/api/v1/conversations/${user}/files`, { token, body });
  t.equal(sent.status, 201, 'the file is sent');
  const history = await visitor.ask('GET', `/api/v1/conversations/${user}/messages`, { token });
  const { messages } = JSON.parse(String(history.body)) as { messages: { file: { id: number } }[] };
  const received = await visitor.ask('GET', `/api/v1/files/${messages[0]?.file.id}`, { token });
  t.ok(received.body.equals(content), 'a large file goes up and down unchanged');
}

t.test('proxies: nginx passes pages, WebSockets and files on', { skip: reasons.nginx }, async (t) => {
  const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'];
  const port = await startProxy(t, ['nginx', '-p', '.', '-c', 'config', '-e', 'stderr'], (own, directory) =>
    [
      'daemon off; master_process off; pid pid; error_log stderr; events {}',
      'http { access_log off;',
      ...temporary.map((name) => `${name}_temp_path ${directory}/${name};`),
      exampleOf('nginx').replace('listen 443', `listen 127.0.0.1:${own}`),
      '}',
    ].join('\n'),
  );
  await useAsBrowser(t, port, 'nginx');
});

t.test('proxies: Caddy passes pages, WebSockets and files on', { skip: reasons.caddy }, async (t) => {
  const port = await startProxy(
    t,
    ['caddy', 'run', '--adapter', 'caddyfile', '--config', 'config'],
    (own) => {
      const site = `https://127.0.0.1:${own} {\n\ttls ${keys}/certificate.pem ${keys}/private.pem`;
      const example = exampleOf('caddyfile').replace('chat.example.org {', site);
      return `{\n\tadmin off\n\tauto_https off\n}\n${example}`;
    },
  );
  await useAsBrowser(t, port, 'caddy');
});

t.test('proxies: HAProxy passes line clients on', { skip: reasons.haproxy }, async (t) => {
  const port = await startProxy(t, ['haproxy', '-db', '-f', 'config'], (own) =>
    exampleOf('haproxy').replace('bind :7201', `bind 127.0.0.1:${own}`),
  );
  const { trust } = cluster;
  if (trust.kind === 'plain') throw new Error('the nodes have no TLS');
  const greet = async (line: string): Promise<string | null> => {
    const client = await LineClient.openSecure(port, trust).catch(() => null);
    const answer = await client?.ask(line).catch(() => null);
    client?.close();
    return answer ?? null;
  };
  t.match(
    await until('a line passes', patienceMs, () => greet('1|ann|correct horse battery')),
    /^New account created/,
  );
  await withoutNode(async () => {
    t.match(
      await until('a line passes after a node has died', patienceMs, () =>
        greet('2|ann|correct horse battery'),
      ),
      /^Login successful/,
    );
  });
});
