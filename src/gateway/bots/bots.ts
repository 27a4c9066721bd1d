/** Event streams and webhooks of one node. */
import type { Clock } from '../../base/clock.ts';
import type { ClusterConfig } from '../../base/config.ts';
import type { Logger } from '../../base/logger.ts';
import type { Random } from '../../base/prng.ts';
import type { ChatEvent, Result } from '../../chat/vocabulary/types.ts';
import type { ChatView } from '../../chat/vocabulary/view.ts';
import type { Engine } from '../../replication/ports/engine.ts';
import type { StateStore } from '../../store/state-store.ts';
import type { Counters } from '../connections/counters.ts';
import type { Delivery } from '../connections/subscription.ts';
import { GuardedCaller, type OutboundCaller } from '../http/outbound-caller.ts';
import { publicOrigin } from '../http/public-origin.ts';
import type { HookAddressRules } from '../requests/hook-address.ts';
import type { Service } from '../requests/service.ts';
import type { HookSecrets } from '../secrets/hook-secrets.ts';
import { EventStreams } from './event-streams.ts';
import { HookRunner } from './hook-runner.ts';

export interface BotsOptions {
  readonly cluster: string;
  readonly config: ClusterConfig;
  readonly node: number;
  readonly engine: Engine<Result, ChatEvent>;
  readonly view: ChatView;
  readonly store: Pick<StateStore, 'readStream'>;
  readonly delivery: Delivery;
  readonly service: Service;
  readonly counters: Counters;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** Null: there are no webhooks. */
  readonly hooks: { readonly secrets: HookSecrets; readonly rules: HookAddressRules } | null;
  /** For tests. */
  readonly caller?: OutboundCaller;
}

export class Bots {
  readonly streams: EventStreams;
  readonly #runner: HookRunner | null;
  readonly #engine: BotsOptions['engine'];
  readonly #node: number;
  #unsubscribe: readonly (() => void)[] = [];

  constructor(options: BotsOptions) {
    const { engine, node, service, hooks, clock } = options;
    this.#engine = engine;
    this.#node = node;
    this.streams = new EventStreams({ ...options, appliedIndex: () => engine.status().appliedIndex });
    const ports = {
      ...options,
      origin: publicOrigin(options.config, node),
      barrier: () => service.barrier({ stale: false }),
      proposeOwn: service.proposeOwn,
      format: () => engine.status().format ?? 1,
    };
    this.#runner =
      hooks === null
        ? null
        : new HookRunner({
            ...ports,
            secrets: hooks.secrets,
            caller: options.caller ?? new GuardedCaller(clock, hooks.rules),
          });
  }

  start(): void {
    const runner = this.#runner;
    this.#unsubscribe = [
      this.#engine.onLeader((leader) => this.streams.setLeader(leader)),
      this.#engine.onApplied(({ events }) => runner?.applied(events)),
      this.#engine.onLeader((leader) => runner?.setLeading(leader === this.#node)),
    ];
    runner?.setLeading(this.#engine.status().leader === this.#node);
  }

  get failingHooks(): number {
    return this.#runner?.failing ?? 0;
  }

  alarms(): readonly string[] {
    return this.#runner?.alarms() ?? [];
  }

  /** Stops sending and records the progress of the webhooks. The engine must still run. */
  async stop(): Promise<void> {
    for (const unsubscribe of this.#unsubscribe) unsubscribe();
    this.streams.stop();
    this.#runner?.setLeading(false);
    await this.#runner?.flush();
    this.#runner?.stop();
  }
}
