/**
 * Mutual authentication with the cluster key. The dialer sends a hello, the acceptor its hello and proof, the dialer its proof. A proof is an
 * HMAC over both hellos. Their nonces prevent replay. The keys for both directions are derived from the same data.
 */
import { createHmac, timingSafeEqual } from 'node:crypto';
import { type Static, Type } from '@sinclair/typebox';
import { TypeCompiler } from '@sinclair/typebox/compiler';
import type { VersionRange } from '../formats/versions.ts';

/** Version of the handshake. It does not change with the versions of frames, which it negotiates. */
const handshakeVersion = 1;
/** Maximum size of a hello, which is read before authentication. */
export const helloBytes = 512;
export const proofBytes = 32;

const helloSchema = Type.Object(
  {
    /** Newest and oldest version of frames that the sender supports. */
    conclave: Type.Integer({ minimum: 1 }),
    oldest: Type.Integer({ minimum: 1 }),
    cluster: Type.String({ maxLength: 64 }),
    node: Type.Integer({ minimum: 1 }),
    incarnation: Type.Integer({ minimum: 1, maximum: Number.MAX_SAFE_INTEGER }),
    /** The node that the sender expects; 0: any. */
    to: Type.Integer({ minimum: 0 }),
    lane: Type.Union(['control', 'bulk', 'stream', 'probe'].map((lane) => Type.Literal(lane))),
    /** Id of the link: the same for both lanes. */
    link: Type.String({ pattern: '^[0-9a-f]{16}$' }),
    nonce: Type.String({ pattern: '^[0-9a-f]{32}$' }),
    /** See `channelOf`. If both hellos name the same one, the proofs cover the connection itself, and records need no HMAC. */
    channel: Type.Optional(Type.String({ maxLength: 64 })),
    /** The sender expects pings on the lanes of a link, and sends them to a peer that does too. */
    pings: Type.Optional(Type.Boolean()),
  },
  // Later versions may add fields. The proofs cover them, too.
  { additionalProperties: true },
);
const helloValidator = TypeCompiler.Compile(helloSchema);

export type ConnectionLane = 'control' | 'bulk' | 'stream' | 'probe';
export type Hello = Omit<Static<typeof helloSchema>, 'lane'> & { readonly lane: ConnectionLane };

export function encodeHello(hello: Hello): Buffer {
  return Buffer.from(JSON.stringify(hello));
}

/** Null if the bytes are no hello. */
export function decodeHello(bytes: Uint8Array): Hello | null {
  let value: unknown;
  try {
    value = JSON.parse(Buffer.from(bytes).toString('utf8'));
  } catch {
    return null;
  }
  return helloValidator.Check(value) ? (value as Hello) : null;
}

export interface Secrets {
  readonly acceptorProof: Buffer;
  readonly dialerProof: Buffer;
  readonly toAcceptor: Buffer;
  readonly toDialer: Buffer;
}

export function versionsIn({ conclave, oldest }: Hello): VersionRange {
  return { newest: conclave, oldest };
}

/** `dialer` and `acceptor`: the encoded hellos. */
export function deriveSecrets(key: Uint8Array, dialer: Uint8Array, acceptor: Uint8Array): Secrets {
  const derive = (label: string): Buffer => {
    const hmac = createHmac('sha256', key).update(`conclave ${handshakeVersion} ${label}\0`);
    for (const part of [dialer, acceptor]) {
      const length = Buffer.alloc(4);
      length.writeUInt32BE(part.length);
      hmac.update(length).update(part);
    }
    return hmac.digest();
  };
  return {
    acceptorProof: derive('acceptor proof'),
    dialerProof: derive('dialer proof'),
    toAcceptor: derive('to acceptor'),
    toDialer: derive('to dialer'),
  };
}

export function sameProof(expected: Uint8Array, given: Uint8Array): boolean {
  return expected.length === given.length && timingSafeEqual(expected, given);
}
