/** Assembles previews of links and Web Push, as far as the configuration allows them. */
import { randomBytes } from 'node:crypto';
import type { GatewayOptions } from './gateway-options.ts';
import { GuardedCaller } from './http/outbound-caller.ts';
import { publicOrigin } from './http/public-origin.ts';
import { LinkPreviews } from './previews/link-previews.ts';
import { PreviewFetcher } from './previews/preview-fetcher.ts';
import { Audience } from './push/audience.ts';
import { PushSender } from './push/push-sender.ts';
import { PushTerms } from './push/push-terms.ts';
import type { OutboundPorts } from './requests/outbound-service.ts';
import { policyOf } from './requests/policy.ts';
import type { Service } from './requests/service.ts';
import { PushSecrets } from './secrets/push-secrets.ts';

export class Outbound implements OutboundPorts {
  readonly previews?: LinkPreviews;
  readonly push?: NonNullable<OutboundPorts['push']>;
  readonly #options: GatewayOptions;
  #terms: PushTerms | null = null;

  constructor(options: GatewayOptions) {
    this.#options = options;
    const { config, clock, operatorKey } = options;
    const { previews } = config;
    if (previews.enabled ?? config.profile === 'loopback-demo') {
      this.previews = new LinkPreviews(
        new PreviewFetcher(new GuardedCaller(clock, previews), previews),
        clock,
      );
    }
    if (config.push.enabled && operatorKey !== undefined) {
      const rules = { allowPrivate: policyOf(config).privateWebhooks };
      this.push = { secrets: new PushSecrets(operatorKey, randomBytes), rules };
    }
  }

  start({ history, proposeOwn }: Service): void {
    if (this.push === undefined) return;
    const { config, node, engine, view, clock, logger } = this.#options;
    const { secrets, rules } = this.push;
    const contact = config.push.contact ?? `https://${new URL(publicOrigin(config, node)).hostname}`;
    const sender = new PushSender({ secrets, view, caller: new GuardedCaller(clock, rules), clock, contact });
    const audience = new Audience(view, history, clock);
    this.#terms = new PushTerms(engine, node, { view, audience, sender, clock, logger, proposeOwn });
  }

  /** The engine must still run. */
  async stop(): Promise<void> {
    await this.#terms?.stop();
  }
}
