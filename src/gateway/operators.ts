/** Creates the services behind the routes for operators and administrators. */
import type { GatewayOptions } from './gateway-options.ts';
import type { OperatorServices } from './http-port.ts';
import type { AuditLog } from './operations/audit-log.ts';
import type { ClusterView } from './operations/cluster-view.ts';
import { OperatorAuthenticator } from './operations/operator-authenticator.ts';
import type { PresenceView } from './reads/conversation-reads.ts';
import type { Service } from './requests/service.ts';
import type { Hasher } from './secrets/hasher.ts';
import { Exporter } from './transfer/exporter.ts';
import { ImportPacer } from './transfer/import-pacer.ts';
import { Importer } from './transfer/importer.ts';
import { Inventory } from './transfer/inventory.ts';

interface GatewayParts {
  readonly service: Service;
  readonly hasher: Hasher;
  readonly clusterView: ClusterView;
  readonly auditLog: AuditLog;
  readonly presence: PresenceView;
}

/** Null without a cluster key. */
export function createOperatorServices(
  options: GatewayOptions,
  { service, hasher, clusterView, auditLog, presence }: GatewayParts,
): OperatorServices | null {
  const { operatorKey: key, node, clock, engine, config, view, store, files, logger, killSelf } = options;
  if (key === undefined) return null;
  const barrier = (): Promise<void> => service.barrier();
  const isDemonstration = config.profile === 'loopback-demo';
  const inventory = new Inventory(view, store, {
    names: config.names,
    keepDays: config.messages.keepDays ?? null,
  });
  const importer = new Importer({
    hasher,
    proposeOwn: (command) => service.proposeOwn(command, 'import'),
    files,
    inventory,
  });
  return {
    authenticator: new OperatorAuthenticator({ key, node, clock }),
    auditLog,
    members: { engine, loopbackOnly: isDemonstration },
    accounts: service.administration,
    transfer: {
      importer,
      pacer: new ImportPacer({ importer, view, presence, clock }),
      inventory,
      newExporter: (withFiles) => new Exporter(view, store, withFiles ? files.reader : null, clock),
      barrier,
      logger,
    },
    backup: backupOptions(options, barrier),
    checkup: checkupOptions(options),
    cluster: { node, clusterView, view, barrier, killSelf: isDemonstration ? (killSelf ?? null) : null },
  };
}

function checkupOptions(options: GatewayOptions): OperatorServices['checkup'] {
  const { node, clock, engine, files, security, storage } = options;
  if (storage === undefined) return null;
  return {
    node,
    clock,
    storage,
    version: storage.version,
    status: () => engine.status(),
    chunks: () => files.status(),
    certificates: () => security?.expiries() ?? [],
  };
}

function backupOptions(options: GatewayOptions, barrier: () => Promise<void>): OperatorServices['backup'] {
  const { view, storage, files, config, node, clock, logger } = options;
  if (storage === undefined) return null;
  const { state: store, backups } = storage;
  return {
    source: () => ({
      store,
      files,
      cluster: config.cluster,
      node,
      nowMs: Math.floor(clock.wallMs()),
      fileBytes: view.files.clusterBytes,
    }),
    barrier,
    finished: () => void backups.finished(clock.wallMs()),
    logger,
  };
}
