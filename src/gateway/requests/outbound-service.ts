/** Requests for previews of links and for Web Push. */
import { CodedError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import type { Command } from '../../chat/commands/registry.ts';
import type { AccountId, Numbering } from '../../chat/vocabulary/types.ts';
import type { Preview } from '../../protocol/operations/outbound.ts';
import type { ChangeRequest } from '../../protocol/operations.ts';
import type { Reply } from '../../protocol/requests.ts';
import type { ConnectionContext } from '../connections/context.ts';
import { hasValidKeys, type PushSecrets } from '../secrets/push-secrets.ts';
import type { Propose } from './authentication.ts';
import { type HookAddressRules, urlFault } from './hook-address.ts';
import { answeredAs } from './replies.ts';

/** Absent: switched off. */
export interface OutboundPorts {
  readonly previews?: { of(account: AccountId, url: string): Promise<Preview | null> };
  readonly push?: { readonly secrets: PushSecrets; readonly rules: HookAddressRules };
}

type PushRequest = Extract<ChangeRequest, { op: 'subscribe-push' | 'unsubscribe-push' }>;

/** The rest of a frame takes the envelope. */
const replyBytes = limits.frameBytes - 4_096;

/** Methods throw or reject with `CodedError`. */
export class OutboundService {
  readonly #ports: OutboundPorts;
  readonly #propose: Propose;

  constructor(ports: OutboundPorts, propose: Propose) {
    this.#ports = ports;
    this.#propose = propose;
  }

  async preview({ identity, httpRequest }: ConnectionContext, url: string): Promise<Preview | null> {
    const { previews } = this.#ports;
    if (identity === null) throw new CodedError('AUTH_REQUIRED');
    if (previews === undefined)
      throw new CodedError('NOT_IMPLEMENTED', 'Previews of links are off (previews.enabled).');
    if (url.length > limits.hookUrlChars) throw new CodedError('TOO_LONG');
    const preview = await previews.of(identity.account, url);
    if (preview === null || httpRequest !== null) return preview;
    const { image: _image, ...texts } = preview;
    return Buffer.byteLength(JSON.stringify(preview)) > replyBytes ? texts : preview;
  }

  pushKey(): string {
    return this.#push().secrets.publicKey;
  }

  async changePush(
    context: ConnectionContext,
    request: PushRequest,
    numbering: Numbering | null,
  ): Promise<Reply> {
    return answeredAs(request.op, await this.#propose(context, this.#commandOf(request), numbering));
  }

  #commandOf(request: PushRequest): Command {
    const { secrets, rules } = this.#push();
    const id = secrets.idOf(request.endpoint);
    if (request.op === 'unsubscribe-push') return { kind: request.op, id };
    const { endpoint, p256dh, auth, content } = request;
    if (endpoint.length > limits.hookUrlChars) throw new CodedError('TOO_LONG');
    if (urlFault(endpoint, rules) !== null)
      throw new CodedError('BAD_REQUEST', 'The endpoint must be an https URL with a public address.');
    if (!hasValidKeys(request))
      throw new CodedError('BAD_REQUEST', 'p256dh must be a point of P-256 in 65 bytes, and auth 16 bytes.');
    return {
      kind: request.op,
      id,
      sealed: secrets.targets.seal({ endpoint, p256dh, auth }),
      hasContent: content,
    };
  }

  #push(): NonNullable<OutboundPorts['push']> {
    const { push } = this.#ports;
    if (push === undefined) throw new CodedError('NOT_IMPLEMENTED', 'Web Push is off (push.enabled).');
    return push;
  }
}
