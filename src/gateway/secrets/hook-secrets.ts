/**
 * Secrets and signatures of webhooks (Standard Webhooks, version 1). Nodes need the plain secrets to sign, so they derive them from the
 * cluster key instead of storing them in the log or the state.
 */
import { createHmac } from 'node:crypto';
import type { HookId } from '../../chat/vocabulary/hook-types.ts';
import { isSameSecret } from './identifiers.ts';

const prefix = 'whsec_';
const scheme = 'v1,';
/** Largest accepted difference between the time of a signature and the node's clock. */
const toleranceMs = 300_000;

export interface SignedParts {
  /** Identifies the message across retries. */
  readonly id: string;
  /** Seconds since 1970-01-01 UTC. */
  readonly timestamp: string;
  readonly body: string | Uint8Array;
}

export class HookSecrets {
  readonly #clusterKey: Uint8Array;

  constructor(clusterKey: Uint8Array) {
    this.#clusterKey = clusterKey;
  }

  secretOf(hook: HookId): string {
    return prefix + this.#bytesOf(hook).toString('base64');
  }

  isSecretOf(hook: HookId, shown: string): boolean {
    return isSameSecret(shown, this.secretOf(hook));
  }

  /** Of the URL that posts without further proof. Proxies log URLs, so its token does not reveal the secret that signs. */
  pathOf(hook: HookId): string {
    return `/hooks/${hook}/${this.tokenOf(hook)}`;
  }

  isTokenOf(hook: HookId, shown: string): boolean {
    return isSameSecret(shown, this.tokenOf(hook));
  }

  sign(hook: HookId, { id, timestamp, body }: SignedParts): string {
    const mac = createHmac('sha256', this.#bytesOf(hook)).update(`${id}.${timestamp}.`).update(body);
    return scheme + mac.digest('base64');
  }

  /** Version 0 of Slack's signatures, with the whole secret as the "signing secret". */
  signAsSlack(hook: HookId, timestamp: string, body: string): string {
    return `v0=${createHmac('sha256', this.secretOf(hook)).update(`v0:${timestamp}:${body}`).digest('hex')}`;
  }

  /** `signatures`: one or more, separated by spaces. */
  isSigned(hook: HookId, parts: SignedParts, signatures: string, nowMs: number): boolean {
    const isNow = Math.abs(Number(parts.timestamp) * 1_000 - nowMs) <= toleranceMs;
    if (!isNow) return false;
    const wanted = this.sign(hook, parts);
    return signatures.split(' ').some((signature) => isSameSecret(signature, wanted));
  }

  tokenOf(hook: HookId): string {
    return createHmac('sha256', this.#clusterKey)
      .update(`conclave webhook path ${hook}`)
      .digest('hex')
      .slice(0, 40);
  }

  #bytesOf(hook: HookId): Buffer {
    return createHmac('sha256', this.#clusterKey).update(`conclave webhook ${hook}`).digest();
  }
}
