/** Waits until a run is quiet: the cluster serves, and every user has received every message. */
import { type Actor, GROUP } from './actor.ts';
import type { Operator } from './operator.ts';
import type { Records } from './records.ts';
import type { SimulatedCluster } from './simulated-cluster.ts';
import type { Watch } from './watch.ts';
import type { World } from './world.ts';

interface ObservedRun {
  readonly world: World;
  readonly watch: Watch;
  readonly records: Records;
  readonly cluster: SimulatedCluster;
  readonly operator: Operator;
  readonly actors: readonly Actor[];
  readonly users: readonly Actor[];
}

/** After the faults, the cluster must recover and answer every request within this time. */
const LIVENESS_MS = 60_000;

export class Liveness {
  readonly #run: ObservedRun;

  constructor(run: ObservedRun) {
    this.#run = run;
  }

  /** Reports a finding if that takes too long. */
  async waitUntilQuiet(): Promise<void> {
    const { watch } = this.#run;
    await this.settle(LIVENESS_MS);
    if (watch.findings.length > 0 || this.#isQuiet()) return;
    if (this.#isServing()) {
      for (const text of this.#unread()) watch.report({ kind: 'lost', text });
      return;
    }
    const open = this.#run.actors.filter((actor) => !this.#isServed(actor)).map(({ name }) => name);
    const states = this.#run.cluster.machines.map(({ node }) => {
      const status = this.#run.cluster.node(node)?.engine?.status();
      if (status === undefined) return `node ${node} does not run`;
      return `node ${node} is ${status.role} in term ${status.term}, applied ${status.appliedIndex} of ${status.commitIndex}`;
    });
    const text = `${LIVENESS_MS / 1_000} s after the last fault: ${states.join(', ')}; not served: ${open.join(', ') || 'none'}`;
    watch.report({ kind: 'not-live', text });
  }

  /** Waits until all is quiet. Polls every 100 ms, because the check costs more than most events. */
  async settle(withinMs: number): Promise<void> {
    const { world, watch } = this.#run;
    const endMs = world.nowMs + withinMs;
    while (world.nowMs < endMs && watch.findings.length === 0) {
      await world.run(Math.min(endMs, world.nowMs + 100), () => watch.findings.length > 0);
      if (this.#isQuiet()) return;
    }
  }

  #isQuiet(): boolean {
    return this.#isServing() && this.#allRead();
  }

  /** There is a leader, all nodes are members and have applied the same, and all clients are connected and have no open request. */
  #isServing(): boolean {
    const { leadership, machines } = this.#run.cluster;
    const commit = leadership?.status.commitIndex;
    if (commit === undefined) return false;
    for (const { node } of machines) {
      const status = this.#run.cluster.node(node)?.engine?.status();
      if (status === undefined || status.appliedIndex !== commit || status.leader === null) return false;
      // A node notices free space with its next check.
      if (status.alarms.some((alarm) => alarm.startsWith('disk: too little room'))) return false;
    }
    return this.#run.operator.isComplete && this.#run.actors.every((actor) => this.#isServed(actor));
  }

  /** A client notices only by a timeout that its node has lost power and restarted. */
  #isServed({ connection, pending }: Actor): boolean {
    if (connection === null || pending > 0) return false;
    const host = this.#run.cluster.node(connection.node)?.host;
    return host !== undefined && host.startedMs <= connection.sinceMs;
  }

  #allRead(): boolean {
    if (!this.#run.users.every((user) => user.isLoggedIn && user.isInGroup)) return false;
    return this.#unread().next().done === true;
  }

  /** Describes undelivered messages. */
  *#unread(): Generator<string> {
    for (const user of this.#run.users) {
      for (const conversation of this.conversations) {
        if (!this.isMember(user, conversation)) continue;
        const expired = this.#run.records.firstOf(conversation) - 1;
        const messages = expired + (this.#run.watch.state.streams.get(conversation)?.length ?? 0);
        const read = Math.max(
          expired,
          ...user.readers.map((reader) => this.#run.records.highestRead(reader, conversation)),
        );
        if (read < messages)
          yield `${user.name} has been shown ${read} of ${messages} messages in ${conversation}, ${LIVENESS_MS / 1_000} s after the last fault`;
      }
    }
  }

  /** Conversations with messages, without the streams of their amendments. */
  get conversations(): readonly string[] {
    return [...this.#run.watch.state.streams.keys()].filter((stream) => !stream.endsWith('~'));
  }

  isMember(user: Actor, conversation: string): boolean {
    const [kind, a, b] = conversation.split(':');
    if (kind === 'g')
      return (
        user.isInGroup && this.#run.cluster.leader?.chat?.groupByName(GROUP.slice(1))?.id === conversation
      );
    const account = this.#run.cluster.leader?.chat?.accountByName(user.name)?.id;
    return account !== undefined && (String(account) === a || String(account) === b);
  }
}
