/** Bugs of the search, the webhooks and the notifications. */
import { HookDelivery } from '../../../src/gateway/bots/hook-delivery.ts';
import { PushRunner } from '../../../src/gateway/push/push-runner.ts';
import { IndexFile } from '../../../src/search/index-file.ts';
import { unchangedWiring } from '../wiring.ts';
import { type Mutant, replaceMethod } from './mutant.ts';

const common = { profile: 'background', wiring: unchangedWiring } as const;

const indexReplacedUnnoticed: Mutant = {
  ...common,
  name: 'index-replaced-unnoticed',
  description: 'a new search index accepts the progress of the one that it replaced',
  patch: () =>
    replaceMethod(
      IndexFile.prototype,
      'write',
      (write) =>
        function (this: IndexFile, batch) {
          this.readProgress();
          write.call(this, batch);
        },
    ),
};

const hookNotRetried: Mutant = {
  ...common,
  name: 'hook-not-retried',
  description: 'the cursor of a webhook passes a message that its receiver has refused',
  patch: () =>
    replaceMethod(
      HookDelivery.prototype,
      'deliver',
      (deliver) =>
        async function (this: HookDelivery, ...parameters) {
          const outcome = await deliver.apply(this, parameters);
          return outcome?.kind === 'retry' ? { kind: 'done' } : outcome;
        },
    ),
};

const pushNotResumed: Mutant = {
  ...common,
  name: 'push-not-resumed',
  description: 'a new leader does not send the notifications that the last one has left',
  patch: () => replaceMethod(PushRunner.prototype, 'start', () => () => undefined),
};

export const backgroundMutants: readonly Mutant[] = [indexReplacedUnnoticed, hookNotRetried, pushNotResumed];
