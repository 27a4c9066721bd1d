/** A process with many clients. Answers each order of `crowd.ts` with a report. */
import '../../../src/cli/program/require-node.ts';
import tls from 'node:tls';
import { assert } from '../../../src/base/assert.ts';
import type { Client, Dialer, Outcome, ServerAddress } from '../../../src/client/index.ts';
import { dialerFor } from '../../../src/client/ws-dialer.ts';
import { trustKeys } from '../../../src/tls/trust.ts';
import { keepWriting, type Member, openClient, openPage, type Writing } from './crowd-members.ts';
import { browserKeyExchange } from './key-exchange.ts';
import type { Person } from './population.ts';

export type CrowdOrder =
  | {
      readonly kind: 'connect';
      readonly node: ServerAddress;
      readonly publicKey: string;
      readonly people: readonly Person[];
      readonly browsers: boolean;
    }
  /** One member of each group sends a message a second, until `rest`. They begin within `rampMs`. */
  | { readonly kind: 'write'; readonly bytes: number; readonly rampMs: number }
  /** Sends a message to the lobby. */
  | { readonly kind: 'announce' }
  /** Within `spanMs`, so many people change their status, react to the announcement, and write to the lobby. Everybody is told. */
  | {
      readonly kind: 'notices';
      readonly statuses: number;
      readonly reactions: number;
      readonly announcements: number;
      readonly spanMs: number;
    }
  | { readonly kind: 'collect-garbage' }
  | { readonly kind: 'rest' }
  | { readonly kind: 'report' };

export interface CrowdReport {
  /** Clients by the number of their node; 0 for none. */
  readonly byNode: Readonly<Record<number, number>>;
  readonly sent: number;
  readonly unconfirmed: number;
  /** In both directions, without TLS and the headers of WebSocket. */
  readonly frames: number;
  readonly bytes: number;
  readonly deliveries: number;
  /** Statuses that the clients know of, and how often a client has connected again, which may make it miss some. */
  readonly statuses: number;
  readonly reconnects: number;
  /** Reactions and announcements that the clients know of. */
  readonly notices: number;
  /** Attempts to connect, other than for a standby connection. */
  readonly dials: number;
  /** Open ones, including standby connections. */
  readonly connections: number;
  /** Since the last report: from `send` to the handler of each reader. */
  readonly latenciesMs: readonly number[];
}

/** Clients that connect at the same time. */
const waveClients = 25;
const announcementText = 'To everybody';

tls.DEFAULT_ECDH_CURVE = browserKeyExchange;

/** The node of each client, or 0. Asking all clients for each report would take CPU time from their return. */
const nodes: number[] = [];
const clients: Client[] = [];
const writers = new Map<string, Member>();
const counts = {
  deliveries: 0,
  statuses: 0,
  reconnects: 0,
  notices: 0,
  dials: 0,
  connections: 0,
  frames: 0,
  bytes: 0,
};
const latenciesMs: number[] = [];
let announcement: Outcome<'send'> | undefined;
let writing: Writing | undefined;

process.on('disconnect', () => process.exit(0));
process.on('message', async (order: CrowdOrder) => {
  if (order.kind === 'connect') await connectAll(order);
  if (order.kind === 'write') writing = keepWriting([...writers.values()], order.bytes, order.rampMs);
  if (order.kind === 'announce') announcement = await clients[0]?.send('#lobby', announcementText);
  if (order.kind === 'notices') causeNotices(order);
  if (order.kind === 'collect-garbage') globalThis.gc?.();
  if (order.kind === 'rest') writing?.stop();
  const byNode: Record<number, number> = {};
  for (const node of nodes) byNode[node] = (byNode[node] ?? 0) + 1;
  const unconfirmed = [...writers.values()].reduce((sum, writer) => sum + writer.unconfirmed(), 0);
  process.send?.({
    ...counts,
    sent: writing?.sent() ?? 0,
    byNode,
    unconfirmed,
    latenciesMs: latenciesMs.splice(0),
  } satisfies CrowdReport);
});

async function connectAll(order: CrowdOrder & { kind: 'connect' }): Promise<void> {
  const { node, publicKey, people, browsers } = order;
  const dialer = counting(dialerFor(trustKeys(publicKey)));
  const open = browsers ? openPage : openClient;
  const onMessage = (text: string): void => {
    if (text === announcementText) {
      counts.notices++;
      return;
    }
    counts.deliveries++;
    latenciesMs.push(Math.round(performance.now() - Number.parseFloat(text)));
  };
  for (let from = 0; from < people.length; from += waveClients) {
    const wave = people.slice(from, from + waveClients).map(async (person) => {
      const member = await open({ node, dialer, person, onMessage });
      const { client } = member;
      const at = nodes.push(client.node ?? 0) - 1;
      client.onStatus(({ kind }) => {
        if (kind === 'connecting') counts.dials++;
        if (kind === 'resumed') counts.reconnects++;
        nodes[at] = client.node ?? 0;
      });
      countNotices(client);
      clients.push(client);
      writers.set(person.group, member);
    });
    await Promise.all(wave);
  }
}

function countNotices(client: Client): void {
  const statuses = new Set<string>();
  let known = 0;
  client.onEvent((event) => {
    // A page is also told who has written to the lobby.
    if ('person' in event && event.person.statusText !== undefined && !statuses.has(event.person.name)) {
      statuses.add(event.person.name);
      counts.statuses++;
    }
    if (!('reactions' in event)) return;
    const reactions = event.reactions[0]?.users.length ?? 0;
    counts.notices += reactions - known;
    known = reactions;
  });
}

function causeNotices({
  statuses,
  reactions,
  announcements,
  spanMs,
}: CrowdOrder & { kind: 'notices' }): void {
  assert(announcement?.kind === 'receipt', 'the announcement is sent');
  const { conversation, sequence } = announcement.value;
  const spread = (count: number, act: (client: Client) => Promise<unknown>): void => {
    for (const [at, client] of clients.slice(0, count).entries())
      setTimeout(() => void act(client), (spanMs * at) / count);
  };
  spread(statuses, (client) => client.ask({ op: 'set-status', text: 'At lunch' }));
  spread(announcements, (client) => client.send('#lobby', announcementText));
  spread(reactions, (client) => client.react(conversation, sequence, '🎉'));
}

function counting(dialer: Dialer): Dialer {
  return {
    ...dialer,
    dial(address, listener, reachMs) {
      let isOpen = false;
      const setOpen = (value: boolean): void => {
        counts.connections += Number(value) - Number(isOpen);
        isOpen = value;
      };
      const events: typeof listener = {
        opened() {
          setOpen(true);
          listener.opened();
        },
        closed(reason) {
          setOpen(false);
          listener.closed(reason);
        },
        received(text) {
          counts.frames++;
          counts.bytes += text.length;
          listener.received(text);
        },
      };
      const socket = dialer.dial(address, events, reachMs);
      return {
        close() {
          setOpen(false);
          socket.close();
        },
        send(text) {
          counts.frames++;
          counts.bytes += text.length;
          socket.send(text);
        },
      };
    },
  };
}
