/** Schema of `cluster.config.json`. Every key except `nodes` has a default; unknown keys are errors. */
import { FormatRegistry, KindGuard, type Static, type TSchema, Type } from '@sinclair/typebox';
import { Value, type ValueError, ValuePointer } from '@sinclair/typebox/value';
import { CodedError } from './errors.ts';
import { parseJsonText } from './json-text.ts';
import { GIB, MIB } from './limits.ts';
import { isLoopback } from './loopback.ts';
import { findSignInFault, locateSecretFiles, signInSchema } from './sign-in-config.ts';
import {
  isPlainText,
  originsSchema,
  peerTlsSchema,
  plainTextSchema,
  serverTlsSchema,
  trustedProxiesSchema,
} from './transport-config.ts';

const port = Type.Integer({ minimum: 1, maximum: 65_535 });
const closed = { additionalProperties: false };

const serverNameFormat = 'a name with a dot, such as chat.example.org';
FormatRegistry.Set(serverNameFormat, (text) => /^[\w-]+(\.[\w-]+)+$/.test(text));

const listenerSchema = Type.Object(
  {
    dialect: Type.Union(
      ['pipe', 'messenger', 'slash', 'words', 'registry', 'irc'].map((name) => Type.Literal(name)),
    ),
    port,
    /** Messenger dialect: allow clients to request a connection back to their address. */
    dialBack: Type.Boolean({ default: false }),
    /** No TLS on this port, which is then bound to the loopback address. */
    plainText: Type.Optional(Type.Boolean()),
  },
  closed,
);

const nodeSchema = Type.Object(
  {
    id: Type.Integer({ minimum: 1, maximum: 1_000 }),
    /** Name or address at which clients and other nodes reach this node. */
    host: Type.String({ minLength: 1, maxLength: 253 }),
    /** Address to bind the ports to. Default: `host`. `0.0.0.0` and `::` bind all addresses. */
    listen: Type.Optional(Type.String({ minLength: 1, maxLength: 253 })),
    peerPort: port,
    chatPort: port,
    httpPort: port,
    listeners: Type.Array(listenerSchema, { default: [], maxItems: 16 }),
    /** Certificates for clients and for other nodes. Default: those in the `keys` directory. */
    tls: Type.Optional(serverTlsSchema),
    peerTls: Type.Optional(peerTlsSchema),
  },
  closed,
);

const timingsSchema = Type.Object(
  {
    /** Length of one tick of the consensus core. */
    tickMs: Type.Integer({ minimum: 5, maximum: 1_000, default: 25 }),
    heartbeatTicks: Type.Integer({ minimum: 1, maximum: 100, default: 2 }),
    /** Election timeout in ticks, randomized up to twice as long. */
    electionTicks: Type.Integer({ minimum: 3, maximum: 1_000, default: 12 }),
  },
  { ...closed, default: {} },
);

const compactionSchema = Type.Object(
  {
    /** Compact the log after this many entries or bytes, whichever comes first. */
    entries: Type.Integer({ minimum: 100, maximum: 10_000_000, default: 65_536 }),
    bytes: Type.Integer({ minimum: 65_536, maximum: 1_073_741_824, default: 33_554_432 }),
    /** Entries kept for slow followers, which otherwise need a snapshot. */
    keepEntries: Type.Integer({ minimum: 0, maximum: 1_000_000, default: 8_192 }),
  },
  { ...closed, default: {} },
);

const diskSchema = Type.Object(
  {
    /** Free space below which a node gives up leadership. With less on a majority of nodes, writes are rejected. */
    lowBytes: Type.Integer({ minimum: 0, maximum: 1_099_511_627_776, default: 134_217_728 }),
    /** Free space below which a node stops appending to the log. */
    reserveBytes: Type.Integer({ minimum: 0, maximum: 1_099_511_627_776, default: 33_554_432 }),
  },
  { ...closed, default: {} },
);

const bytesUpTo = (most: number, byDefault: number) =>
  Type.Integer({ minimum: 0, maximum: most, default: byDefault });

/** Limits for files. The defaults suit a small team. */
const filesSchema = Type.Object(
  {
    /** Maximum size of a file. */
    fileBytes: bytesUpTo(16 * GIB - MIB, 256 * MIB),
    /** Quota for the files that an account has sent or is uploading. */
    accountBytes: bytesUpTo(Number.MAX_SAFE_INTEGER, 4 * GIB),
    /** Quota for all files of the cluster. Counts identical files once. */
    clusterBytes: bytesUpTo(Number.MAX_SAFE_INTEGER, 64 * GIB),
    /** Free space below which a node rejects file chunks, to leave space for the log. */
    reserveBytes: bytesUpTo(Number.MAX_SAFE_INTEGER, 512 * MIB),
    /** Rate at which a node checks its chunks for damage. */
    scrubBytesPerSecond: Type.Integer({ minimum: 65_536, maximum: GIB, default: 4 * MIB }),
  },
  { ...closed, default: {} },
);

export const configSchema = Type.Object(
  {
    cluster: Type.String({ pattern: '^[A-Za-z0-9._-]{1,64}$', default: 'conclave' }),
    profile: Type.Union([Type.Literal('loopback-demo'), Type.Literal('production')], {
      default: 'production',
    }),
    nodes: Type.Array(nodeSchema, { minItems: 1, maxItems: 9 }),
    /** Directory that `npm run admin -- keys` creates. */
    keys: Type.String({ minLength: 1, maxLength: 4_096, default: 'keys' }),
    tls: Type.Optional(serverTlsSchema),
    /** Ports without TLS. Default: none; all in the demonstration profile. */
    plainText: Type.Optional(plainTextSchema),
    origins: originsSchema,
    trustedProxies: trustedProxiesSchema,
    /** `single`: reject the login of a user who is online. */
    sessions: Type.Union([Type.Literal('multi'), Type.Literal('single')], { default: 'multi' }),
    /** Report unknown users at login. Off by default, so that nobody can probe for names. */
    revealUnknownUser: Type.Boolean({ default: false }),
    timings: timingsSchema,
    compaction: compactionSchema,
    disk: diskSchema,
    files: filesSchema,
    messages: Type.Object(
      {
        /** Default retention in days. Omit to keep messages forever. */
        keepDays: Type.Optional(Type.Integer({ minimum: 1, maximum: 36_500 })),
      },
      { ...closed, default: {} },
    ),
    /** `unicode`: allow names in all scripts, normalized by RFC 8265. Rejects names that look like an existing one. */
    names: Type.Union([Type.Literal('ascii'), Type.Literal('unicode')], { default: 'ascii' }),
    /** Who may register. Default: `invitation`; `open` in the demonstration profile. */
    registration: Type.Optional(
      Type.Union([Type.Literal('open'), Type.Literal('invitation'), Type.Literal('closed')]),
    ),
    /** Allow guests, who exist as long as their connection. Default: false; true in the demonstration profile. */
    guests: Type.Optional(Type.Boolean()),
    /** Identity providers that people sign in with, beside passwords. */
    signIn: signInSchema,
    passwords: Type.Object(
      {
        /** Minimum length in code points. Default: 8; 1 in the demonstration profile. */
        minChars: Type.Optional(Type.Integer({ minimum: 1, maximum: 64 })),
        /** Reject common passwords and those derived from the user's name. Default: true; false in the demonstration profile. */
        refuseCommon: Type.Optional(Type.Boolean()),
      },
      { ...closed, default: {} },
    ),
    webhooks: Type.Object(
      {
        /** Allow private, loopback and link-local addresses, and plain HTTP. Default: false; true in the demonstration profile. */
        allowPrivate: Type.Optional(Type.Boolean()),
      },
      { ...closed, default: {} },
    ),
    previews: Type.Object(
      {
        /** Nodes fetch title and picture of linked pages. Default: false; true in the demonstration profile. */
        enabled: Type.Optional(Type.Boolean()),
        /** Also from private addresses and over plain HTTP: every user can then read titles of internal pages. */
        allowPrivate: Type.Boolean({ default: false }),
      },
      { ...closed, default: {} },
    ),
    push: Type.Object(
      {
        /** Web Push to browsers that subscribe. */
        enabled: Type.Boolean({ default: true }),
        /** Where push services reach the operator. Default: the first of `origins`, else the node's host. */
        contact: Type.Optional(
          Type.String({ pattern: '^(mailto:[^\\s]+|https://[A-Za-z0-9][A-Za-z0-9.-]*(/[^\\s]*)?)$' }),
        ),
      },
      { ...closed, default: {} },
    ),
    irc: Type.Object(
      {
        /** The server name of all nodes. Clients tell it from a nick by its dot. Default: `irc.` and the cluster's name. */
        name: Type.Optional(Type.String({ format: serverNameFormat, maxLength: 63 })),
      },
      { ...closed, default: {} },
    ),
    limits: Type.Object(
      {
        /** Block accounts after repeated wrong passwords. Default: true; false in the demonstration profile. */
        guessing: Type.Optional(Type.Boolean()),
        /** Connections of one address before login; 0: unlimited. Default: 16; 0 in the demonstration profile. */
        connectionsPerAddress: Type.Optional(Type.Integer({ minimum: 0, maximum: 100_000 })),
        /** HTTP connections of one address, without WebSockets; 0: unlimited. Default: 128; 0 in the demonstration profile. */
        httpConnectionsPerAddress: Type.Optional(Type.Integer({ minimum: 0, maximum: 100_000 })),
        /** HTTP requests without a session, by address and minute; 0: unlimited. Default: 300; 0 in the demonstration profile. */
        httpRequestsPerAddress: Type.Optional(Type.Integer({ minimum: 0, maximum: 1_000_000 })),
        /** Failed logins, and registrations, of one address within ten minutes; 0: unlimited. Default: 32 and 30; 0 in the demonstration profile. */
        newConnectionsPerAddress: Type.Optional(Type.Integer({ minimum: 0, maximum: 100_000 })),
        registrationsPerAddress: Type.Optional(Type.Integer({ minimum: 0, maximum: 100_000 })),
        /** Slash dialect: minimum time between two messages to the lobby. Default: 3000; 0 in the demonstration profile. */
        broadcastMs: Type.Optional(Type.Integer({ minimum: 0, maximum: 3_600_000 })),
        /** Lines per second of an IRC connection, after a burst of four times as many; 0: unlimited. Default: 10; 0 in the demonstration profile. */
        ircLines: Type.Optional(Type.Integer({ minimum: 0, maximum: 100_000 })),
        /** Time to complete a line, before login. */
        halfLineMs: Type.Integer({ minimum: 100, maximum: 600_000, default: 10_000 }),
        /** Idle timeout of connections before login. */
        silentMs: Type.Integer({ minimum: 100, maximum: 86_400_000, default: 300_000 }),
      },
      { ...closed, default: {} },
    ),
  },
  closed,
);

/** What a configuration leaves out, also for programs that run parts of a node without one. */
export const defaultSettings = {
  timings: Value.Parse(timingsSchema, {}),
  compaction: Value.Parse(compactionSchema, {}),
  disk: Value.Parse(diskSchema, {}),
  files: Value.Parse(filesSchema, {}),
};

export type ClusterConfig = Static<typeof configSchema>;
export type NodeConfig = Static<typeof nodeSchema>;

/**
 * Throws CodedError CONFIG_INVALID naming the key, or PROFILE_UNSUPPORTED. `directory`: of the configuration file, for the paths of secrets.
 */
export function parseConfig(text: string, directory = '.'): ClusterConfig {
  const value = Value.Default(configSchema, parseConfigText(text));
  const error = checkConfig(configSchema, value);
  if (error !== null) throw invalid(error);
  const config = Value.Decode(configSchema, value);
  rejectDuplicates(config);
  rejectExposedDemo(config);
  rejectPlainPeers(config);
  const fault = findSignInFault(config.signIn);
  if (fault !== null) throw invalid(fault);
  return { ...config, signIn: [...locateSecretFiles(config.signIn, directory)] };
}

/** The file's JSON, not yet checked against the schema. Throws CodedError CONFIG_INVALID. */
export function parseConfigText(text: string): unknown {
  return parseJsonText(text, (cause) => invalid(`not JSON: ${cause}`));
}

export function nodeConfig(config: ClusterConfig, id: number): NodeConfig {
  const node = config.nodes.find((candidate) => candidate.id === id);
  if (node !== undefined) return node;
  const known = config.nodes.map((candidate) => candidate.id).join(', ');
  throw invalid(`there is no node ${id} in the configuration (it lists ${known})`);
}

/** An address to listen on, which no client can connect to. */
export function isUnspecified(host: string): boolean {
  return host === '0.0.0.0' || host === '::';
}

type NodeHost = Pick<NodeConfig, 'host' | 'listen'>;

export function listenHost({ host, listen }: NodeHost): string {
  return listen ?? host;
}

/** Whether only programs on the same machine can connect to this node. */
export function isLocalOnly(node: NodeHost): boolean {
  return isLoopback(node.host) && isLoopback(listenHost(node));
}

/** Whether other machines connect to this node directly. False behind a local proxy, and if all nodes are on one machine. */
export function servesOtherMachines({ profile, nodes }: ClusterConfig, { listen }: NodeHost): boolean {
  if (profile === 'loopback-demo' || (listen !== undefined && isLoopback(listen))) return false;
  return nodes.some(({ host }) => !isLoopback(host));
}

function rejectDuplicates(config: ClusterConfig): void {
  const seen = new Set<string>();
  const claim = (what: string): void => {
    if (seen.has(what)) throw invalid(`${what} is used twice`);
    seen.add(what);
  };
  for (const node of config.nodes) {
    claim(`node id ${node.id}`);
    const listeners = node.listeners.map((listener) => listener.port);
    for (const used of [node.peerPort, node.chatPort, node.httpPort, ...listeners]) {
      claim(`address ${node.host}:${used}`);
    }
  }
}

function rejectExposedDemo(config: ClusterConfig): void {
  if (config.profile !== 'loopback-demo') return;
  const exposed = config.nodes.find((node) => !isLocalOnly(node));
  if (exposed === undefined) return;
  const address = isLoopback(exposed.host) ? listenHost(exposed) : exposed.host;
  throw new CodedError(
    'PROFILE_UNSUPPORTED',
    `profile "loopback-demo" has no transport security and open registration: node ${exposed.id} must not listen on ${address}`,
  );
}

function rejectPlainPeers(config: ClusterConfig): void {
  if (config.profile === 'loopback-demo' || !isPlainText(config, 'peer')) return;
  throw invalid('plainText: the peer port may be plain text in the profile "loopback-demo" only');
}

function invalid(text: string): CodedError {
  return new CodedError('CONFIG_INVALID', `configuration: ${text}`);
}

/** Returns the first error, or null. Corrects the letter case of choices in `value`. */
function checkConfig(schema: TSchema, value: unknown): string | null {
  for (;;) {
    const error = Value.Errors(schema, value).First();
    if (error === undefined) return null;
    const choices = choicesOf(error.schema);
    const meant = choices.find((choice) => choice.toLowerCase() === String(error.value).toLowerCase());
    if (meant === undefined || meant === error.value) return describe(error, choices, value);
    ValuePointer.Set(value, error.path, meant);
  }
}

function describe({ path, message, value: found }: ValueError, choices: readonly string[], value: unknown) {
  const keys = path.slice(1).split('/');
  const key = keys.join('.') || 'the file';
  if (message === 'Unexpected property') return `unknown key ${key}`;
  const place = `${key}${nodeNamed(keys, value)}`;
  if (choices.length === 0) return `${place}: ${message.charAt(0).toLowerCase()}${message.slice(1)}`;
  return `${place}: ${JSON.stringify(found)?.slice(0, 60)} is none of ${choices.map((choice) => `"${choice}"`).join(', ')}`;
}

/** Names the node's id, since its position in the list may differ. */
function nodeNamed([list, at]: readonly string[], value: unknown): string {
  const id: unknown =
    list === 'nodes' && at !== undefined ? ValuePointer.Get(value, `/nodes/${at}/id`) : undefined;
  return typeof id === 'number' ? ` (node ${id})` : '';
}

function choicesOf(schema: TSchema): readonly string[] {
  if (!KindGuard.IsUnion(schema)) return [];
  return schema.anyOf.flatMap((each) =>
    KindGuard.IsLiteral(each) && typeof each.const === 'string' ? [each.const] : [],
  );
}
