import { createCipheriv, createDecipheriv, createHmac } from 'node:crypto';
import type { Static, TSchema } from '@sinclair/typebox';
import { Value } from '@sinclair/typebox/value';
import type { SecureBytes } from './identifiers.ts';

const cipher = 'aes-256-gcm';
const ivBytes = 12;
const tagBytes = 16;

/** Encrypts values so that every node of the cluster, and nobody else, can read them. */
export class Sealer<Schema extends TSchema> {
  readonly #key: Buffer;
  readonly #schema: Schema;
  readonly #secureBytes: SecureBytes;

  /** Each `purpose` has a key of its own. */
  constructor(clusterKey: Uint8Array, purpose: string, schema: Schema, secureBytes: SecureBytes) {
    this.#key = createHmac('sha256', clusterKey).update(purpose).digest();
    this.#schema = schema;
    this.#secureBytes = secureBytes;
  }

  seal(value: Static<Schema>): string {
    const iv = this.#secureBytes(ivBytes);
    const sealing = createCipheriv(cipher, this.#key, iv);
    const text = Buffer.concat([sealing.update(JSON.stringify(value)), sealing.final()]);
    return Buffer.concat([iv, sealing.getAuthTag(), text]).toString('base64url');
  }

  open(sealed: string): Static<Schema> | null {
    const bytes = Buffer.from(sealed, 'base64url');
    if (bytes.length <= ivBytes + tagBytes) return null;
    const opening = createDecipheriv(cipher, this.#key, bytes.subarray(0, ivBytes), {
      authTagLength: tagBytes,
    });
    opening.setAuthTag(bytes.subarray(ivBytes, ivBytes + tagBytes));
    try {
      const text = Buffer.concat([opening.update(bytes.subarray(ivBytes + tagBytes)), opening.final()]);
      const value: unknown = JSON.parse(text.toString());
      return Value.Check(this.#schema, value) ? value : null;
    } catch {
      // Forged, damaged, or of another cluster.
      return null;
    }
  }
}
