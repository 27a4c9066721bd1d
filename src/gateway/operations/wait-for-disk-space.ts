/** Answers `/healthz`, `/readyz` and `/cluster` while a node waits for disk space before it starts. */
import { type FastifyInstance, fastify } from 'fastify';
import type { Clock } from '../../base/clock.ts';
import type { NodeConfig } from '../../base/config.ts';
import type { Disk } from '../../base/disk.ts';
import { MIB } from '../../base/limits.ts';
import type { Logger } from '../../base/logger.ts';
import {
  type DiskSpaceLimits,
  inodeShortage,
  levelOf,
  scaleLimits,
} from '../../replication/storage/disk-space.ts';
import type { Material } from '../../tls/material.ts';
import type { MaterialSource } from '../../tls/transport-security.ts';
import { portError } from '../connections/listen.ts';
import { paceRequestBodies } from '../connections/paced-body.ts';
import { serverOptions } from '../connections/secure-server.ts';
import { requireToken } from './operations-token.ts';

const checkMs = 1_000;

export interface DiskSpaceWaitOptions {
  readonly self: Pick<NodeConfig, 'id' | 'host' | 'httpPort'>;
  readonly disk: Pick<Disk, 'space'>;
  readonly settings: DiskSpaceLimits;
  /** Null: plain text. */
  readonly tls: MaterialSource<Material> | null;
  /** Required by `/cluster`; null: it is open. */
  readonly operationsToken: string | null;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Called only if the node has to wait. Resolves when it must stop. */
  readonly stopRequested: () => Promise<unknown>;
}

/** Resolves with true once there is enough space, or with false when the node must stop first. */
export async function waitForDiskSpace(options: DiskSpaceWaitOptions): Promise<boolean> {
  let alarm = await findAlarm(options);
  if (alarm === null) return true;
  let stopped = false;
  const stopRequested = options.stopRequested();
  void stopRequested.then(() => {
    stopped = true;
  });
  const server = createServer(options, () => alarm ?? '');
  const { host, httpPort } = options.self;
  await server.listen({ host, port: httpPort }).catch((error: Error) => {
    throw portError(error, host, httpPort, 'HTTP port');
  });
  options.logger.error({}, alarm);
  while (alarm !== null && !stopped) {
    const pause = new Promise<void>((resolve) => void options.clock.after(checkMs, resolve));
    await Promise.race([pause, stopRequested]);
    alarm = await findAlarm(options);
  }
  await server.close();
  if (!stopped) options.logger.warn({}, 'there is enough disk space again: starting');
  return !stopped;
}

/** Null with enough space to open the data, which writes a new table and a new log segment. */
async function findAlarm({ disk, settings }: DiskSpaceWaitOptions): Promise<string | null> {
  const space = await disk.space();
  if (levelOf(space, settings, 'none') !== 'none') return null;
  const shortage = inodeShortage(space, 'reserve');
  if (shortage !== null)
    return `disk: no space (${shortage}): this node does not take part until there are more`;
  const freeMib = Math.floor(space.freeBytes / MIB);
  const neededMib = Math.ceil((scaleLimits(space, settings).reserveBytes * 1.25) / MIB);
  return `disk: no space (${freeMib} MiB free): this node does not take part until there are ${neededMib} MiB`;
}

function createServer(options: DiskSpaceWaitOptions, alarm: () => string): FastifyInstance {
  const { self, tls } = options;
  const base = { logger: false, forceCloseConnections: true };
  const server: FastifyInstance =
    tls === null ? fastify(base) : fastify({ ...base, https: serverOptions(tls) });
  paceRequestBodies(server.server);
  server.get('/healthz', () => ({ status: 'alive' }));
  server.get('/readyz', (_request, reply) => reply.code(503).send({ reason: alarm() }));
  server.get('/cluster', { onRequest: requireToken(options) }, () => ({
    id: self.id,
    role: 'observer',
    term: 0,
    leader: null,
    commitIndex: 0,
    appliedIndex: 0,
    members: [],
    alarms: [alarm()],
  }));
  return server;
}
