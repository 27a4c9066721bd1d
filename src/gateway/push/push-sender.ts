import type { Clock } from '../../base/clock.ts';
import { shorten } from '../../base/shorten.ts';
import type { ChatView } from '../../chat/vocabulary/view.ts';
import { faultOf, isSuccess, type OutboundCaller } from '../http/outbound-caller.ts';
import type { PushSecrets } from '../secrets/push-secrets.ts';
import type { Notification } from './audience.ts';
import { SilentServices } from './silent-services.ts';

export type PushOutcome =
  | { readonly kind: 'done' }
  /** The subscription will never work again. */
  | { readonly kind: 'ended' }
  /** `retryMs`: the least delay before another attempt; null if that would not help. */
  | { readonly kind: 'failed'; readonly fault: string; readonly retryMs: number | null };

export interface PushSenderOptions {
  readonly secrets: PushSecrets;
  readonly view: ChatView;
  readonly caller: OutboundCaller;
  readonly clock: Clock;
  /** A `mailto:` or `https:` URL of the operator. */
  readonly contact: string;
}

type Library = Pick<typeof import('web-push'), 'encrypt' | 'getVapidHeaders'>;

/** Push services take 4,096 bytes. */
const textChars = 500;
/** How long a push service keeps a notification for a device that is off. */
const ttlSeconds = 86_400;
const encoding = 'aes128gcm';
/** A VAPID token is valid for twelve hours, and costs a signature. */
const tokenMs = 3_600_000;
const maxTokens = 1_000;

/** Encrypts one notification (RFC 8291) and posts it to the browser's push service (RFC 8030). */
export class PushSender {
  readonly #options: PushSenderOptions;
  /** By origin of the push service. */
  readonly #tokens = new Map<string, { readonly header: string; readonly untilMs: number }>();
  readonly #silent = new SilentServices();
  /** Loaded when first needed, to keep the start of a node short. */
  #library: Promise<Library> | null = null;

  constructor(options: PushSenderOptions) {
    this.#options = options;
  }

  async send(notification: Notification, signal: AbortSignal): Promise<PushOutcome> {
    const { secrets, view, caller } = this.#options;
    const { subscription, message } = notification;
    const target = secrets.targets.open(subscription.sealed);
    // Restored into a cluster with another key.
    if (target === null) return { kind: 'ended' };
    this.#library ??= import('web-push');
    const library = await this.#library;
    const { origin } = new URL(target.endpoint);
    const headers = {
      authorization: this.#authorization(library, origin),
      'content-type': 'application/octet-stream',
      'content-encoding': encoding,
      ttl: String(ttlSeconds),
      urgency: 'high',
      // Replaces a notification of the conversation that still waits at the service.
      topic: secrets.idOf(`${subscription.id} ${message.conversation}`),
    };
    const answer = await this.#silent.call(origin, () => {
      const payload = payloadOf(view, notification);
      const body = library.encrypt(target.p256dh, target.auth, payload, encoding).cipherText;
      return caller.call({ url: target.endpoint, headers, body, reusesConnection: true }, signal);
    });
    if (isSuccess(answer)) return { kind: 'done' };
    const fault = `${origin}: ${faultOf(answer)}`;
    if (answer.kind === 'failed') return { kind: 'failed', fault, retryMs: 0 };
    const { status, retryAfterMs = 0 } = answer;
    if (status === 404 || status === 410) return { kind: 'ended' };
    return { kind: 'failed', fault, retryMs: status === 429 || status >= 500 ? retryAfterMs : null };
  }

  #authorization({ getVapidHeaders }: Library, origin: string): string {
    const { secrets, contact, clock } = this.#options;
    const known = this.#tokens.get(origin);
    if (known !== undefined && known.untilMs > clock.wallMs()) return known.header;
    if (this.#tokens.size >= maxTokens) this.#tokens.clear();
    const header = getVapidHeaders(
      origin,
      contact,
      secrets.publicKey,
      secrets.privateKey,
      encoding,
    ).Authorization;
    this.#tokens.set(origin, { header, untilMs: clock.wallMs() + tokenMs });
    return header;
  }
}

function payloadOf(view: ChatView, { subscription, message }: Notification): string {
  const { conversation, sequence, thread, from, via, to, text } = message;
  if (!subscription.hasContent) return JSON.stringify({ conversation, sequence, thread });
  const group = view.conversation(conversation);
  const isUnnamed = group?.kind === 'group' && group.visibility === 'unnamed';
  return JSON.stringify({
    conversation,
    sequence,
    thread,
    from: via ?? view.accountByName(from)?.displayName ?? from,
    ...(isUnnamed ? {} : { to }),
    text: shorten(text, textChars),
  });
}
