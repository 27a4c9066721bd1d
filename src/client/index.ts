/** Entry point of the client library. Connects `Client` with the platform. */
import { cachedLookup } from '../base/cached-lookup.ts';
import type { Clock } from '../base/clock.ts';
import { CodedError } from '../base/errors.ts';
import { type Random, seededRandom } from '../base/prng.ts';
import { systemClock } from '../base/system-clock.ts';
import { plainTrust, type Trust, trustAuthorities, trustKeys } from '../tls/trust.ts';
import { Client } from './client.ts';
import { callerFor, systemDigest } from './http-caller.ts';
import type { Dialer, Secrets } from './ports.ts';
import { parseAddresses, type ServerAddress } from './server-pool.ts';
import type { ClientOptions } from './types.ts';
import { dialerFor, systemSecrets } from './ws-dialer.ts';

export type { FetchOutcome, ProgressListener, SendFileOptions } from './file-transfers.ts';
export type { MessageHandler } from './inbox.ts';
export { openSource, saveFile } from './local-files.ts';
export type {
  Dialer,
  FilePorts,
  FileSource,
  FileTaker,
  HttpCaller,
  HttpRequest,
  Secrets,
  Socket,
  SocketListener,
} from './ports.ts';
export type { ServerAddress } from './server-pool.ts';
export type { Status, StatusListener } from './status.ts';
export type {
  AmendmentsOptions,
  ClientEvent,
  ClientOptions,
  EventListener,
  HistoryOptions,
  Outcome,
  RequestTrace,
  SendOptions,
  Session,
} from './types.ts';
export { Client, callerFor, parseAddresses };

type Ports = 'nodes' | 'clock' | 'random' | 'dialer' | 'secrets';

export interface ConnectOptions extends Omit<ClientOptions, Ports> {
  /** HTTP addresses of one or more nodes, as a list or as `HOST:PORT,HOST:PORT…`. The client discovers the others. */
  readonly nodes: string | readonly ServerAddress[];
  /** Public keys of the servers (PEM), which enable TLS: no other key is trusted. Or a `Trust` made by `tls/trust.ts`. */
  readonly trust?: string | Trust;
  /** Certificates of the authorities that sign the servers' certificates (PEM), which enable TLS. */
  readonly ca?: string;
  readonly clock?: Clock;
  readonly random?: Random;
  readonly dialer?: Dialer;
  readonly secrets?: Secrets;
}

/**
 * Returns at once and connects in the background; requests wait for the connection. Plain text unless `trust` or `ca` is given. Throws
 * CodedError USAGE for an invalid address and TLS_INVALID for an invalid key or certificate.
 */
export function connect(options: ConnectOptions): Client {
  const nodes = typeof options.nodes === 'string' ? parseAddresses(options.nodes) : options.nodes;
  if (nodes.length === 0) throw new CodedError('USAGE', 'no node address given');
  const secrets = options.secrets ?? systemSecrets;
  const trust = trustOf(options);
  const lookup = cachedLookup();
  return new Client({
    ...options,
    nodes,
    secrets,
    clock: options.clock ?? systemClock,
    random: options.random ?? seededRandom(Number.parseInt(secrets.hex(6), 16)),
    dialer: options.dialer ?? dialerFor(trust, lookup),
    files: options.files ?? { http: callerFor(trust, lookup), digest: systemDigest },
  });
}

function trustOf({ trust, ca }: ConnectOptions): Trust {
  if (trust !== undefined) return typeof trust === 'string' ? trustKeys(trust) : trust;
  return ca === undefined ? plainTrust : trustAuthorities(ca);
}
