/** The keys of Web Push. All nodes derive the same ones from the cluster key, so none is stored. */
import { createECDH, createHmac, ECDH } from 'node:crypto';
import { type Static, Type } from '@sinclair/typebox';
import type { SecureBytes } from './identifiers.ts';
import { Sealer } from './sealer.ts';

const curve = 'prime256v1';
const targetSchema = Type.Object({ endpoint: Type.String(), p256dh: Type.String(), auth: Type.String() });

/** What a browser's `PushSubscription` holds. */
export type PushTarget = Static<typeof targetSchema>;

export class PushSecrets {
  /** The VAPID key pair (RFC 8292), in base64url. */
  readonly publicKey: string;
  readonly privateKey: string;
  readonly targets: Sealer<typeof targetSchema>;
  readonly #clusterKey: Uint8Array;

  constructor(clusterKey: Uint8Array, secureBytes: SecureBytes) {
    this.#clusterKey = clusterKey;
    this.targets = new Sealer(clusterKey, 'conclave push targets', targetSchema, secureBytes);
    const scalar = this.#derive('vapid');
    // Without its top bit the number is below the order of the curve.
    scalar.writeUInt8(scalar.readUInt8() & 0x7f);
    const pair = createECDH(curve);
    pair.setPrivateKey(scalar);
    this.privateKey = scalar.toString('base64url');
    this.publicKey = pair.getPublicKey('base64url');
  }

  /** 32 characters that identify a text without revealing it. */
  idOf(text: string): string {
    return this.#derive(`id ${text}`).toString('hex', 0, 16);
  }

  #derive(purpose: string): Buffer {
    return createHmac('sha256', this.#clusterKey).update(`conclave push ${purpose}`).digest();
  }
}

/** RFC 8291: an uncompressed point of P-256, and a secret of 16 bytes. */
export function hasValidKeys({ p256dh, auth }: PushTarget): boolean {
  const point = Buffer.from(p256dh, 'base64url');
  try {
    ECDH.convertKey(point, curve);
  } catch {
    // Not on the curve.
    return false;
  }
  return point.length === 65 && Buffer.from(auth, 'base64url').length === 16;
}
