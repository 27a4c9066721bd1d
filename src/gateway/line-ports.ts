/** The ports of one node that speak lines: the chat port, listeners of one dialect, and ports of groups. */

import type { Socket } from 'node:net';
import type { WebSocket } from 'ws';
import { listenHost, type NodeConfig, nodeConfig } from '../base/config.ts';
import { isLoopback } from '../base/loopback.ts';
import type { Material } from '../tls/material.ts';
import type { MaterialSource } from '../tls/transport-security.ts';
import type { Admission } from './connections/address-limits.ts';
import type { DescriptorReserve } from './connections/descriptor-reserve.ts';
import type { TrustedProxies } from './connections/trusted-proxies.ts';
import type { Edge } from './edge.ts';
import type { GatewayOptions } from './gateway-options.ts';
import { publicOrigin } from './http/public-origin.ts';
import { IrcServer } from './irc/server.ts';
import { ChatPort, type ChatPortOptions } from './lines/chat-port.ts';
import { Dialects, type Listener, sharedListener } from './lines/dialects/dialects.ts';
import { asDialect } from './lines/errors.ts';
import { FrameLines, ircProtocols } from './lines/frame-lines.ts';
import { GroupPorts } from './lines/group-ports.ts';
import { LineConnection } from './lines/line-connection.ts';
import { UpgradeDetector } from './lines/upgrade-detector.ts';
import { policyOf } from './requests/policy.ts';

export interface LinePortsOptions extends GatewayOptions {
  readonly edge: Edge;
  readonly descriptors: DescriptorReserve;
  readonly proxies: TrustedProxies;
  /** Null: plain text. */
  readonly tls: MaterialSource<Material> | null;
  /** Of the pages that may open WebSockets. */
  readonly origins: () => readonly string[];
}

interface Binding {
  readonly host: string;
  readonly port: number;
  readonly server: ChatPort;
}

type ListenerConfig = NodeConfig['listeners'][number];

const fixedListener: Listener = { ...sharedListener, fixed: true };
const ircLinesPerSecond = 10;

export class LinePorts {
  readonly irc: IrcServer;
  readonly #options: LinePortsOptions;
  readonly #self: NodeConfig;
  readonly #shared: Omit<ChatPortOptions, 'dialect' | 'open'>;
  readonly #dialects: Dialects;
  readonly #bindings: readonly Binding[];
  readonly #groupPorts: GroupPorts;
  /** Line connections over WebSockets of the HTTP port. */
  readonly #frameLines = new Set<LineConnection>();
  #stopping = false;

  constructor(options: LinePortsOptions) {
    const { config, clock, logger, view, engine, bus, tls, proxies } = options;
    const { service, delivery, counters } = options.edge;
    const self = nodeConfig(config, options.node);
    const policy = policyOf(config);
    const dependencies = { clock, service, delivery, counters, logger, view };
    this.#options = options;
    this.#self = self;
    this.#shared = {
      clock,
      logger,
      counters,
      addresses: service.addresses,
      timeouts: config.limits,
      tls,
      upgrades: null,
      descriptors: options.descriptors,
      proxies,
    };
    this.irc = new IrcServer({
      node: self.id,
      ...dependencies,
      engine,
      bus,
      policy,
      name: config.cluster,
      serverName: config.irc.name ?? `irc.${config.cluster}`,
      // Without a proxy, `origins` names other sites, such as that of an IRC client.
      origin: publicOrigin(config.trustedProxies.length > 0 ? config : { ...config, origins: [] }, self.id),
      linesPerSecond: config.limits.ircLines ?? (config.profile === 'loopback-demo' ? 0 : ircLinesPerSecond),
    });
    this.#dialects = new Dialects(dependencies, {
      ...policy,
      clock,
      home: { host: self.host, port: self.chatPort },
      irc: this.irc,
    });
    const host = listenHost(self);
    const server = new ChatPort({ ...this.#shared, dialect: null, open: this.#dialects.at(sharedListener) });
    this.#bindings = [
      { host, port: self.chatPort, server },
      ...self.listeners.map((listener) => this.#bindingOf(listener)),
    ];
    const open = (group: string): ChatPort =>
      new ChatPort({
        ...this.#shared,
        dialect: 'registry',
        open: this.#dialects.at({ ...fixedListener, group }),
      });
    this.#groupPorts = new GroupPorts({ clock, logger, view, host, open });
  }

  /** Resolves with the chat port, then those of the listeners. */
  async listen(): Promise<readonly number[]> {
    const bound: number[] = [];
    for (const { server, host, port } of this.#bindings) bound.push(await server.listen(host, port));
    return bound;
  }

  /** Once all configured ports of the node are bound. */
  start(listenerPorts: readonly number[]): void {
    const { tls, logger } = this.#options;
    this.#groupPorts.start();
    for (const [at, listener] of this.#self.listeners.entries()) {
      if (listener.dialect !== 'slash') continue;
      const scheme = tls === null || listener.plainText === true ? 'ws' : 'wss';
      // Clients of the slash dialect look for this log line.
      logger.info(
        {},
        `WebSocket server started and listening on ${scheme}://${this.#hostOf(listener)}:${listenerPorts[at]}`,
      );
    }
  }

  alarms(): readonly string[] {
    return this.#groupPorts.alarms();
  }

  /** For a WebSocket of the HTTP port. */
  openSlash(socket: WebSocket, stream: Socket, address: string, admission: Admission): void {
    const { clock, timeouts, counters } = this.#shared;
    counters.chatConnections += 1;
    const open = this.#dialects.at(fixedListener);
    const lines = new LineConnection(new FrameLines(socket, stream, clock, address), {
      clock,
      timeouts,
      dialect: 'slash',
      open,
      admission,
    });
    this.#frameLines.add(lines);
    if (this.#stopping) lines.stop();
    void lines.closed.then(() => {
      counters.chatConnections -= 1;
      this.#frameLines.delete(lines);
    });
  }

  /** Answers the running lines, then closes all connections. */
  async leave(): Promise<void> {
    this.#stopping = true;
    await this.irc.leave();
    for (const lines of this.#frameLines) lines.stop();
    await Promise.all([
      ...this.#bindings.map(({ server }) => server.stop()),
      this.#groupPorts.stop(),
      ...Array.from(this.#frameLines, ({ closed }) => closed),
    ]);
  }

  #bindingOf(listener: ListenerConfig): Binding {
    const { origins, tls } = this.#options;
    const dialect = asDialect(listener.dialect);
    const webSockets = {
      ...this.#shared,
      origins,
      ...(dialect === 'irc' ? { protocols: ircProtocols } : {}),
    };
    const server = new ChatPort({
      ...this.#shared,
      dialect,
      tls: listener.plainText === true ? null : tls,
      upgrades: dialect === 'slash' || dialect === 'irc' ? new UpgradeDetector(webSockets) : null,
      open: this.#dialects.at({ ...fixedListener, dialBack: listener.dialBack }),
    });
    return { host: this.#hostOf(listener), port: listener.port, server };
  }

  /** A listener that turns TLS off is not reachable over a network. */
  #hostOf({ plainText }: ListenerConfig): string {
    const host = listenHost(this.#self);
    return plainText === true && !isLoopback(host) ? '127.0.0.1' : host;
  }
}
