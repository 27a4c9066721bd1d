import type { ChatEvent, Result } from '../../chat/vocabulary/types.ts';
import type { Engine } from '../../replication/ports/engine.ts';
import { PushRunner, type PushRunnerOptions } from './push-runner.ts';

/** Has a `PushRunner` for each term in which this node leads. */
export class PushTerms {
  #runner: PushRunner | null = null;
  readonly #unsubscribe: readonly (() => void)[];

  constructor(engine: Engine<Result, ChatEvent>, node: number, options: PushRunnerOptions) {
    const follow = (leader: number | null): void => {
      if ((leader === node) === (this.#runner !== null)) return;
      void this.#runner?.stop();
      this.#runner = leader === node ? new PushRunner(options) : null;
      this.#runner?.start();
    };
    this.#unsubscribe = [
      engine.onLeader(follow),
      engine.onApplied(({ events }) => this.#runner?.applied(events)),
    ];
    follow(engine.status().leader);
  }

  /** The engine must still run. */
  async stop(): Promise<void> {
    for (const unsubscribe of this.#unsubscribe) unsubscribe();
    const runner = this.#runner;
    this.#runner = null;
    await runner?.stop();
  }
}
