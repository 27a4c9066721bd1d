/** The search, webhooks and notifications of one node, assembled as in `main` and the gateway. */
import type { Clock } from '../../../src/base/clock.ts';
import type { ClusterConfig } from '../../../src/base/config.ts';
import { silentLogger as logger } from '../../../src/base/logger.ts';
import type { Random } from '../../../src/base/prng.ts';
import type { ChatEvent, Result } from '../../../src/chat/vocabulary/types.ts';
import type { ChatView } from '../../../src/chat/vocabulary/view.ts';
import { Bots } from '../../../src/gateway/bots/bots.ts';
import type { Edge, EdgeOptions } from '../../../src/gateway/edge.ts';
import { Audience } from '../../../src/gateway/push/audience.ts';
import { PushTerms } from '../../../src/gateway/push/push-terms.ts';
import { HookSecrets } from '../../../src/gateway/secrets/hook-secrets.ts';
import { PushSecrets } from '../../../src/gateway/secrets/push-secrets.ts';
import type { Engine } from '../../../src/replication/ports/engine.ts';
import type { SearchIndex } from '../../../src/search/ports.ts';
import { Search } from '../../../src/search/search.ts';
import { readWords } from '../../../src/search/words.ts';
import type { StateStore } from '../../../src/store/state-store.ts';
import type { Host } from '../host.ts';
import type { Receivers } from './receivers.ts';

export interface NodeParts {
  readonly config: ClusterConfig;
  readonly node: number;
  readonly host: Host;
  readonly engine: Engine<Result, ChatEvent>;
  readonly view: ChatView;
  readonly store: StateStore;
  readonly clock: Clock;
  readonly random: Random;
}

const clusterKey = new Uint8Array(32);
const rules = { allowPrivate: false };

export class NodeTasks {
  readonly search: Search;
  readonly #parts: NodeParts;
  readonly #receivers: Receivers;
  readonly #hooks = { secrets: new HookSecrets(clusterKey), rules };
  #running: readonly (Bots | PushTerms)[] = [];

  constructor(parts: NodeParts, index: SearchIndex, receivers: Receivers) {
    this.#parts = parts;
    this.#receivers = receivers;
    this.search = new Search(index, { ...parts, logger, hasFreeSpace: () => true });
  }

  get edgeOptions(): Pick<EdgeOptions, 'search' | 'hooks' | 'outbound'> {
    const secrets = new PushSecrets(clusterKey, (count) => new Uint8Array(count));
    return { search: this.search, hooks: this.#hooks, outbound: { push: { secrets, rules } } };
  }

  start({ delivery, service, counters }: Edge): void {
    const parts = this.#parts;
    const { config, node, host, engine, view, clock, random } = parts;
    const { history, proposeOwn } = service;
    const caller = this.#receivers.callerOf(host);
    const gateway = { cluster: config.cluster, delivery, service, counters, logger };
    const bots = new Bots({ ...parts, ...gateway, hooks: this.#hooks, caller });
    bots.start();
    const [audience, sender] = [new Audience(view, history, clock), this.#receivers.senderOf(host)];
    this.#running = [
      bots,
      new PushTerms(engine, node, { view, audience, sender, clock, logger, proposeOwn }),
    ];
    this.search.start();
    // A follower without a search would begin to index only after the faults.
    if (random.below(4) > 0) clock.after(random.below(5_000), () => this.#searchOnce());
  }

  async stop(): Promise<void> {
    await Promise.all(this.#running.map((task) => task.stop()));
    await this.search.stop();
  }

  #searchOnce(): void {
    const question = {
      account: 0,
      conversations: [],
      words: readWords(''),
      from: null,
      before: null,
      limit: 1,
    };
    this.search.find(question).catch(() => undefined);
  }
}
