/** One node's gateway with its ports: line dialects, HTTP and WebSocket. */

import { randomBytes } from 'node:crypto';
import { assert } from '../base/assert.ts';
import { atMost, type Timer } from '../base/clock.ts';
import { isLocalOnly, listenHost, nodeConfig } from '../base/config.ts';
import { limits } from '../base/limits.ts';
import { isLoopback } from '../base/loopback.ts';
import { isPlainText, originOf, type PortKind } from '../base/transport-config.ts';
import type { EngineStatus } from '../replication/ports/engine.ts';
import type { Material } from '../tls/material.ts';
import type { MaterialSource } from '../tls/transport-security.ts';
import { api } from './api/api.ts';
import { Bots, type BotsOptions } from './bots/bots.ts';
import { DescriptorReserve } from './connections/descriptor-reserve.ts';
import { listen } from './connections/listen.ts';
import { TrustedProxies } from './connections/trusted-proxies.ts';
import { Edge } from './edge.ts';
import { Downloads } from './files/downloads.ts';
import type { GatewayOptions } from './gateway-options.ts';
import { buildHttp } from './http-port.ts';
import { LinePorts } from './line-ports.ts';
import { AuditLog } from './operations/audit-log.ts';
import { ClusterView } from './operations/cluster-view.ts';
import { Metrics } from './operations/metrics.ts';
import { operationsToken } from './operations/operations-token.ts';
import type { SharedOperations } from './operations/shared-operations.ts';
import { createOperatorServices } from './operators.ts';
import { Outbound } from './outbound.ts';
import { policyOf } from './requests/policy.ts';
import { ChildHasher, type Hasher } from './secrets/hasher.ts';
import { HookSecrets } from './secrets/hook-secrets.ts';

export interface BoundPorts {
  readonly chatPort: number;
  readonly httpPort: number;
  /** In the order of `listeners` in the configuration. */
  readonly listenerPorts: readonly number[];
}

const closeIntervalMs = 50;
const readersPerGapMs = 400;
const maxProposalGapMs = 25;

export class Gateway {
  readonly #options: GatewayOptions;
  readonly #hasher: Hasher;
  readonly #hooks: BotsOptions['hooks'];
  readonly #edge: Edge;
  readonly #outbound: Outbound;
  readonly #bots: Bots;
  readonly #metrics: Metrics;
  readonly #clusterView: ClusterView;
  readonly #proxies: TrustedProxies;
  readonly #descriptors: DescriptorReserve;
  readonly #auditLog: AuditLog;
  readonly #lines: LinePorts;
  readonly #http: ReturnType<typeof buildHttp>;

  constructor(options: GatewayOptions) {
    const { clock, logger } = options;
    this.#options = options;
    this.#hasher = options.hasher ?? new ChildHasher(clock, logger);
    this.#hooks = hooksOf(options);
    const ports = { hasher: this.#hasher, turn: setImmediate, secureBytes: randomBytes, hooks: this.#hooks };
    this.#outbound = new Outbound(options);
    const idleMs = (): number => performance.eventLoopUtilization().idle;
    this.#edge = new Edge({ ...options, ...ports, idleMs, outbound: this.#outbound });
    const { counters, delivery, service } = this.#edge;
    const { cluster } = options.config;
    this.#auditLog = new AuditLog({ ...options, proposeOwn: service.proposeOwn });
    this.#bots = new Bots({ ...options, cluster, delivery, service, counters, hooks: this.#hooks });
    const { hub, cursors } = delivery;
    this.#metrics = new Metrics({
      status: () => this.#status(),
      counters,
      hasher: this.#hasher,
      hub,
      cursors,
      files: () => options.files.status(),
      certificates: () => options.security?.expiries() ?? [],
      peerRefusals: () => options.peerRefusals?.() ?? {},
      storage: options.storage ?? null,
      searchMissing: () => options.search?.missing ?? null,
      failingHooks: () => this.#bots.failingHooks,
    });
    this.#clusterView = this.#buildClusterView();
    this.#proxies = new TrustedProxies(options.config.trustedProxies);
    this.#descriptors = new DescriptorReserve(clock, logger, counters);
    this.#lines = new LinePorts({
      ...options,
      descriptors: this.#descriptors,
      edge: this.#edge,
      proxies: this.#proxies,
      tls: this.#tlsOf('chat'),
      origins: () => this.#origins(),
    });
    this.#http = this.#buildHttp();
    this.#descriptors.guard(this.#http.server);
  }

  get hasLargeCrowd(): boolean {
    return this.#edge.hasLargeCrowd;
  }

  /** The more readers, the more of the thread their deliveries need (docs/decisions/clients.md). */
  get proposalGapMs(): number {
    return Math.min(maxProposalGapMs, this.#edge.delivery.hub.subscribers / readersPerGapMs);
  }

  /** Whether clients may be connected to that node, as far as this node knows. */
  mayHaveReaders(node: number): boolean {
    if (node === this.#options.node) return this.#edge.delivery.hub.subscribers > 0;
    return this.#edge.delivery.presence.mayBeOn(node);
  }

  /** Rejects with `CodedError` PORT_IN_USE, naming the port. */
  async listen(): Promise<BoundPorts> {
    const self = nodeConfig(this.#options.config, this.#options.node);
    const { httpPort } = self;
    const host = listenHost(self);
    this.#edge.start();
    const [chatPort = 0, ...listenerPorts] = await this.#lines.listen();
    await this.#http.ready();
    const http = await listen(this.#http.server, host, httpPort, 'HTTP port');
    this.#lines.start(listenerPorts);
    this.#bots.start();
    this.#outbound.start(this.#edge.service);
    return { chatPort, httpPort: http, listenerPorts };
  }

  /** Before `stop`: moves a crowd to the other nodes gradually. Does nothing with few clients. */
  async drain(): Promise<void> {
    if (!this.#edge.shouldDrain) return;
    // Proxies and clients take another node when a connection is refused.
    this.#http.server.close();
    await this.#edge.drain();
  }

  /** Stops reading requests, answers the running ones, then closes all connections. The engine must still run. */
  async stop(): Promise<void> {
    await this.#bounded(
      Promise.all([this.#edge.leave(), this.#bots.stop(), this.#outbound.stop(), this.#lines.leave()]),
    );
    await this.#closeHttp();
    await this.#bounded(Promise.all([this.#edge.flush(), this.#lines.irc.flush()]));
    this.#lines.irc.stop();
    this.#edge.stop();
    this.#metrics.stop();
    this.#clusterView.stop();
    await this.#hasher.stop();
  }

  /** Closes connections repeatedly: `close` would wait for one that was accepted last and has sent nothing. */
  async #closeHttp(): Promise<void> {
    const { clock } = this.#options;
    let timer: Timer | null = null;
    const closeAll = (): void => {
      this.#http.server.closeAllConnections();
      timer = clock.after(closeIntervalMs, closeAll);
    };
    timer = clock.after(closeIntervalMs, closeAll);
    await this.#http.close();
    timer.cancel();
  }

  #bounded(work: Promise<unknown>): Promise<void> {
    return atMost(this.#options.clock, limits.operationMs, work);
  }

  /** With the alarms of the gateway. */
  #status(): EngineStatus {
    const { engine, security, search } = this.#options;
    const status = engine.status();
    const alarms = [
      ...(security?.alarms() ?? []),
      ...(search?.alarms() ?? []),
      ...(this.#hasher.alarms?.() ?? []),
      ...this.#lines.alarms(),
      ...this.#bots.alarms(),
      ...this.#descriptors.alarms(),
      ...this.#edge.service.addresses.refusals.alarms(),
    ];
    return alarms.length === 0 ? status : { ...status, alarms: [...status.alarms, ...alarms] };
  }

  #buildClusterView(): ClusterView {
    const { config, clock, engine, bus, view } = this.#options;
    const { counters, delivery } = this.#edge;
    return new ClusterView({
      cluster: config.cluster,
      profile: config.profile,
      clock,
      engine,
      bus,
      status: () => this.#status(),
      counters,
      subscribers: () => delivery.hub.subscribers,
      accounts: () => view.accountNames().length,
    });
  }

  #tlsOf(port: PortKind): MaterialSource<Material> | null {
    const { config, security } = this.#options;
    if (isPlainText(config, port)) return null;
    const tls = security?.server ?? null;
    assert(tls !== null, `there is a certificate for the ${port} port`);
    return tls;
  }

  #greeting(): string {
    const { config, node } = this.#options;
    const { host, chatPort } = nodeConfig(config, node);
    const chat = isPlainText(config, 'chat') ? `try: nc ${host} ${chatPort}` : 'TLS';
    return `Conclave "${config.cluster}", node ${node}. Chat: ${host}:${chatPort} (${chat}, then h). State: /cluster /readyz /healthz /metrics. Native protocol: /ws.\n`;
  }

  #buildHttp(): ReturnType<typeof buildHttp> {
    const { config, logger } = this.#options;
    const operators = createOperatorServices(this.#options, {
      presence: this.#edge.delivery.presence,
      service: this.#edge.service,
      hasher: this.#hasher,
      clusterView: this.#clusterView,
      auditLog: this.#auditLog,
    });
    const http = buildHttp({
      status: () => this.#status(),
      metrics: this.#metrics,
      counters: this.#edge.counters,
      logger,
      tls: this.#tlsOf('http'),
      connectionsPerAddress: policyOf(config).httpConnectionsPerAddress,
      proxies: this.#proxies,
      refusals: this.#edge.service.addresses.refusals,
      origins: () => this.#origins(),
      proxyOrigins: config.origins,
      greeting: this.#greeting(),
      admit: (address) => this.#edge.admit(address),
      onSlash: (...connection) => this.#lines.openSlash(...connection),
      onSocket: (socket, address, admission) => this.#edge.openNative(socket, address, admission),
      operationsToken: this.#operationsToken(),
      operators,
    });
    void http.register(this.#api(operators));
    return http;
  }

  #api(operations: SharedOperations | null): ReturnType<typeof api> {
    const { config, logger, view, clock, operatorKey } = this.#options;
    const { service, uploads } = this.#edge;
    return api({
      service,
      view,
      uploads,
      downloads: new Downloads(this.#options),
      streams: this.#bots.streams,
      hooks: this.#hooks,
      origins: () => this.#origins(),
      isSecure: !isPlainText(config, 'http'),
      providers: config.signIn,
      ...(operatorKey === undefined ? {} : { clusterKey: operatorKey }),
      requestsPerAddress: policyOf(config).httpRequestsPerAddress,
      clock,
      logger,
      secureBytes: randomBytes,
      journal: this.#auditLog,
      isDemonstration: config.profile === 'loopback-demo',
      operations,
    });
  }

  #origins(): readonly string[] {
    const { config, node, engine } = this.#options;
    const members = [nodeConfig(config, node), ...engine.status().members];
    return [...originsOf(members, !isPlainText(config, 'http')), ...config.origins];
  }

  /** Null on a loopback address, which is not reachable over a network. */
  #operationsToken(): string | null {
    const { operatorKey, config, node } = this.#options;
    if (isLocalOnly(nodeConfig(config, node))) return null;
    assert(operatorKey !== undefined, 'a node on a network has the cluster key');
    return operationsToken(operatorKey);
  }
}

/** The secrets of webhooks are derived from the cluster key. */
function hooksOf({ operatorKey, config }: GatewayOptions): BotsOptions['hooks'] {
  if (operatorKey === undefined) return null;
  const rules = { allowPrivate: policyOf(config).privateWebhooks };
  return { secrets: new HookSecrets(operatorKey), rules };
}

/** A page served by one member may connect to any other. */
function originsOf(
  members: readonly { readonly host: string; readonly httpPort: number }[],
  isSecure: boolean,
): readonly string[] {
  const scheme = isSecure ? 'https' : 'http';
  return members.flatMap(({ host, httpPort }) => {
    const names = isLoopback(host) ? [host, 'localhost', '127.0.0.1'] : [host];
    return names.map((name) => {
      const address = `${scheme}://${name.includes(':') ? `[${name}]` : name}:${httpPort}`;
      return originOf(address) ?? address;
    });
  });
}
