/** Metrics for Prometheus. Values are read from their owners at each scrape. */
import { basename } from 'node:path';
import { monitorEventLoopDelay } from 'node:perf_hooks';
import { Counter, Gauge, Registry } from '@prometheus-io/client';
import type { Cursors } from '../../delivery/cursors.ts';
import type { Hub } from '../../delivery/hub.ts';
import type { FilesStatus } from '../../files/files.ts';
import type { EngineStatus, StorageStatus } from '../../replication/ports/engine.ts';
import { type Expiry, renewByMs } from '../../tls/material.ts';
import type { Counters } from '../connections/counters.ts';
import type { Hasher } from '../secrets/hasher.ts';
import type { NodeStorage } from './node-storage.ts';

export interface MetricsSources {
  readonly status: () => EngineStatus;
  readonly counters: Counters;
  readonly hasher: Pick<Hasher, 'load'>;
  readonly hub: Hub;
  readonly cursors: Cursors;
  readonly files: () => FilesStatus;
  readonly certificates: () => readonly Expiry[];
  readonly peerRefusals: () => Readonly<Record<string, number>>;
  readonly storage: NodeStorage | null;
  /** Messages missing in the search index; null while unknown. */
  readonly searchMissing: () => number | null;
  readonly failingHooks: () => number;
}

const nanosecondsPerSecond = 1e9;
/** Resolution of the histogram, which is included in each of its samples. */
const sampleMs = 50;
const roles: readonly EngineStatus['role'][] = [
  'leader',
  'follower',
  'candidate',
  'learner',
  'observer',
  'founding',
];

function delaySeconds(nanoseconds: number): number {
  return Math.max(0, nanoseconds / nanosecondsPerSecond - sampleMs / 1_000);
}

/** Alarms start with their kind and a colon. */
const alarmKinds = ['disk', 'log', 'state', 'group port', 'limit', 'other'];

function kindOf(alarm: string): string {
  const [kind = ''] = alarm.split(':');
  return alarmKinds.includes(kind) ? kind : 'other';
}

/** In seconds. A file can hold several authorities, and files in different directories can have one name. */
function earliestByFile(expiries: readonly Expiry[], msOf: (expiry: Expiry) => number): [string, number][] {
  const earliest = new Map<string, number>();
  for (const expiry of expiries) {
    const file = basename(expiry.path);
    earliest.set(file, Math.min(msOf(expiry) / 1_000, earliest.get(file) ?? Number.POSITIVE_INFINITY));
  }
  return [...earliest];
}

export class Metrics {
  readonly #registry = new Registry();
  readonly #loopDelay = monitorEventLoopDelay({ resolution: sampleMs });

  constructor(sources: MetricsSources) {
    this.#addEngine(sources.status);
    this.#addDisk(sources.status);
    if (sources.storage !== null) this.#addStorage(sources.storage);
    this.#addGateway(sources);
    this.#addHooks(sources);
    this.#addFiles(sources.files);
    this.#addSecurity(sources);
    this.#addProcess();
  }

  get contentType(): string {
    return this.#registry.contentType;
  }

  text(): Promise<string> {
    return this.#registry.metrics();
  }

  stop(): void {
    this.#loopDelay.disable();
  }

  #addEngine(status: () => EngineStatus): void {
    this.#gauge('conclave_raft_term', 'Current term.', () => status().term);
    this.#gauge(
      'conclave_raft_commit_index',
      'Highest log index known to be committed.',
      () => status().commitIndex,
    );
    this.#gauge('conclave_raft_applied_index', 'Highest applied log index.', () => status().appliedIndex);
    this.#gauge('conclave_raft_has_leader', '1 while this node knows a leader.', () =>
      status().leader === null ? 0 : 1,
    );
    this.#gauge('conclave_alarms', 'Active alarms.', () => status().alarms.length);
    this.#labelled('conclave_alarms_by_kind', 'Active alarms by kind.', 'kind', () =>
      alarmKinds.map((kind) => [kind, status().alarms.filter((alarm) => kindOf(alarm) === kind).length]),
    );
    this.#labelled('conclave_raft_role', '1 for the current role of this node.', 'role', () =>
      roles.map((role) => [role, status().role === role ? 1 : 0]),
    );
    this.#addMembers(status);
  }

  #addDisk(status: () => EngineStatus): void {
    const storage = (): StorageStatus =>
      status().storage ?? { rebuilds: 0, checkedIndex: 0, freeSpace: null };
    this.#gauge(
      'conclave_disk_free_bytes',
      'Free bytes on the file system of the data directory; 0 while unknown.',
      () => storage().freeSpace?.freeBytes ?? 0,
    );
    this.#gauge(
      'conclave_disk_low_bytes',
      'Free bytes below which the disk counts as low on space; 0 while unknown.',
      () => storage().freeSpace?.lowBytes ?? 0,
    );
    this.#counter(
      'conclave_state_rebuilds_total',
      'Rebuilds or replacements of the state after damage.',
      () => storage().rebuilds,
    );
    this.#gauge(
      'conclave_state_checked_index',
      'Highest log index at which the state was compared with another node.',
      () => storage().checkedIndex,
    );
  }

  #addMembers(status: () => EngineStatus): void {
    this.#gauge(
      'conclave_voters',
      'Members that count toward the quorum.',
      () => status().members.filter(({ voter, oldVoter }) => voter || oldVoter).length,
    );
    this.#gauge(
      'conclave_voters_reachable',
      'Voters connected with this node, itself included.',
      () => status().members.filter(({ voter, reachable }) => voter && reachable).length,
    );
    this.#labelled('conclave_peer_reachable', '1 while this node is connected with the member.', 'peer', () =>
      status().members.map((member) => [String(member.id), member.reachable ? 1 : 0]),
    );
    this.#labelled(
      'conclave_peer_lag_entries',
      'Log entries that the member lags behind; on the leader only.',
      'peer',
      () =>
        status().members.flatMap((member) => (member.lag === null ? [] : [[String(member.id), member.lag]])),
    );
  }

  #addStorage({ state, log, metrics, backups }: NodeStorage): void {
    for (const metric of metrics.all) this.#registry.registerMetric(metric);
    this.#gauge('conclave_log_bytes', 'Size of the log on disk.', () => log.bytes);
    this.#gauge(
      'conclave_state_pending_bytes',
      'Bytes of the applied state not written to disk yet.',
      () => state.pendingBytes,
    );
    this.#gauge(
      'conclave_backup_finished_timestamp_seconds',
      'Unix time of the last complete backup from this node; 0 without one.',
      () => (backups.finishedMs ?? 0) / 1_000,
    );
  }

  #addGateway({ counters, hasher, hub, searchMissing }: MetricsSources): void {
    this.#labelledCounter('conclave_proposals_total', 'Proposals of this node by outcome.', 'outcome', () => [
      ['applied', counters.proposalsApplied],
      ['refused', counters.proposalsRefused],
      ['unknown', counters.proposalsUnknown],
    ]);
    this.#labelled('conclave_connections', 'Open connections.', 'port', () => [
      ['chat', counters.chatConnections],
      ['native', counters.nativeConnections],
    ]);
    this.#counter(
      'conclave_leader_changes_total',
      'Times that this node has found a leader, also the same one again.',
      () => counters.leaderChanges,
    );
    this.#counter('conclave_rejections_total', 'Requests that were rejected.', () => counters.rejections);
    this.#counter('conclave_reads_total', 'Linearizable reads.', () => counters.reads);
    this.#counter('conclave_pushes_total', 'Messages pushed to readers.', () => counters.pushes);
    this.#counter(
      'conclave_slow_readers_total',
      'Connections closed because the reader was too slow.',
      () => counters.slowReaders,
    );
    this.#counter(
      'conclave_connections_refused_total',
      'Connections refused by a limit.',
      () => counters.connectionsRefused,
    );
    this.#counter(
      'conclave_attempts_limited_total',
      'Login attempts refused without checking the password.',
      () => counters.attemptsLimited,
    );
    this.#counter(
      'conclave_tls_handshakes_failed_total',
      'Failed TLS handshakes on the client ports.',
      () => counters.handshakesFailed,
    );
    this.#counter('conclave_bad_frames_total', 'Native frames refused.', () => counters.badFrames);
    this.#gauge('conclave_hash_load', 'Password hashes waiting or running.', () => hasher.load);
    this.#gauge('conclave_subscribers', 'Logged-in connections.', () => hub.subscribers);
    this.#gauge('conclave_delivery_waiting_events', 'Events waiting for delivery.', () => hub.waiting);
    this.#gauge(
      'conclave_flooded_conversations',
      'Conversations that are written faster than this node delivers them.',
      () => hub.floods.size,
    );
    this.#counter(
      'conclave_outbox_overflows_total',
      'Overflows of outboxes, whose readers then catch up from the store.',
      () => hub.overflows,
    );
    this.#gauge(
      'conclave_search_missing_messages',
      'Messages not in the search index yet; -1 while unknown.',
      () => searchMissing() ?? -1,
    );
  }

  #addHooks({ counters, failingHooks }: MetricsSources): void {
    this.#labelledCounter(
      'conclave_webhook_attempts_total',
      'Requests to webhooks by outcome.',
      'outcome',
      () => [
        ['taken', counters.hookDeliveries],
        ['failed', counters.hookFailures],
      ],
    );
    this.#gauge(
      'conclave_webhooks_failing',
      'Webhooks whose next message was not taken at the last attempt.',
      failingHooks,
    );
  }

  #addFiles(status: () => FilesStatus): void {
    this.#gauge('conclave_file_chunks', 'File chunks on this node.', () => status().chunks);
    this.#gauge(
      'conclave_file_chunks_missing',
      'Referenced file chunks that this node lacks.',
      () => status().missing,
    );
    this.#gauge(
      'conclave_file_chunks_gone',
      'Referenced file chunks that no voter has.',
      () => status().gone,
    );
    this.#gauge(
      'conclave_files_unchecked',
      'Files whose chunks this node has not looked for since its start.',
      () => status().unchecked,
    );
    this.#counter(
      'conclave_file_chunks_damaged_total',
      'Damaged file chunks removed.',
      () => status().damaged,
    );
    this.#counter(
      'conclave_file_chunks_fetched_total',
      'File chunks copied from other nodes.',
      () => status().fetched,
    );
    this.#counter(
      'conclave_file_chunks_collected_total',
      'Unreferenced file chunks removed.',
      () => status().collected,
    );
    this.#counter(
      'conclave_file_chunks_scrubbed_total',
      'File chunks read to find damage.',
      () => status().scrubbed,
    );
  }

  #addSecurity({ certificates, peerRefusals }: MetricsSources): void {
    this.#labelled(
      'conclave_certificate_not_after_seconds',
      'Unix time at which a certificate in use expires.',
      'file',
      () => earliestByFile(certificates(), ({ notAfterMs }) => notAfterMs),
    );
    this.#labelled(
      'conclave_certificate_renew_by_seconds',
      'Unix time from which the node warns that a certificate in use is not renewed.',
      'file',
      () => earliestByFile(certificates(), renewByMs),
    );
    this.#labelledCounter(
      'conclave_peer_connections_refused_total',
      'Refused connections from other nodes.',
      'reason',
      () => Object.entries(peerRefusals()),
    );
  }

  #addProcess(): void {
    const delay = this.#loopDelay;
    this.#labelled(
      'conclave_event_loop_delay_seconds',
      'Delay of the event loop since the last scrape.',
      'percentile',
      () => {
        const values: [string, number][] = [
          ['50', delaySeconds(delay.percentile(50))],
          ['99', delaySeconds(delay.percentile(99))],
          ['100', delaySeconds(delay.max)],
        ];
        delay.reset();
        // Not before the first scrape: it wakes the process many times a second.
        delay.enable();
        return values;
      },
    );
    this.#gauge(
      'process_start_time_seconds',
      'Unix time of the start.',
      () => performance.timeOrigin / 1_000,
    );
    this.#gauge('process_resident_memory_bytes', 'Resident memory.', () => process.memoryUsage.rss());
    this.#gauge('process_heap_bytes', 'Heap in use.', () => process.memoryUsage().heapUsed);
    this.#counter('process_cpu_seconds_total', 'CPU time, user and system.', () => {
      const { user, system } = process.cpuUsage();
      return (user + system) / 1e6;
    });
  }

  #gauge(name: string, help: string, read: () => number): void {
    const gauge: Gauge = new Gauge({
      name,
      help,
      registers: [this.#registry],
      collect: () => gauge.set(read()),
    });
  }

  #counter(name: string, help: string, read: () => number): void {
    const counter: Counter = new Counter({
      name,
      help,
      registers: [this.#registry],
      collect: () => {
        counter.reset();
        counter.inc(read());
      },
    });
  }

  #labelledCounter(
    name: string,
    help: string,
    label: string,
    read: () => readonly (readonly [string, number])[],
  ): void {
    const counter: Counter<string> = new Counter({
      name,
      help,
      labelNames: [label],
      registers: [this.#registry],
      collect: () => {
        counter.reset();
        for (const [value, figure] of read()) counter.inc({ [label]: value }, figure);
      },
    });
  }

  #labelled(
    name: string,
    help: string,
    label: string,
    read: () => readonly (readonly [string, number])[],
  ): void {
    const gauge: Gauge<string> = new Gauge({
      name,
      help,
      labelNames: [label],
      registers: [this.#registry],
      collect: () => {
        gauge.reset();
        for (const [value, figure] of read()) gauge.set({ [label]: value }, figure);
      },
    });
  }
}
