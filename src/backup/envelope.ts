/**
 * Encryption of a backup file: AES-256-GCM in chunks, with the STREAM construction (Hoang, Reyhanitabar, Rogaway,
 * Vizár 2015). The nonce contains the chunk's number and whether it is the last one, so that changed, missing,
 * reordered, added and truncated chunks are detected. Each file has its own keys: HKDF-SHA256 of the secret and the
 * salt in the head.
 *
 * | bytes | head |
 * |---|---|
 * | 16 | `CONCLAVE BACKUP\n` |
 * | 1 | version, 1 |
 * | 1 | source of the secret: 1 key file, 2 passphrase |
 * | 2 | zero |
 * | 4, 4, 4 | argon2id: memory in KiB, passes, lanes; zero for a key file (big-endian) |
 * | 32 | random salt |
 * | 32 | HMAC-SHA256 of the fields above |
 *
 * The head is followed by chunks of 64 KiB and a 16-byte tag; the last chunk may be shorter.
 */
import { createCipheriv, createDecipheriv, createHmac, hkdfSync, timingSafeEqual } from 'node:crypto';
import { KIB } from '../base/limits.ts';
import { invalidBackup } from './records.ts';

const MAGIC = 'CONCLAVE BACKUP\n';
const VERSION = 1;
const FIXED_BYTES = 64;
const MAC_BYTES = 32;
export const SALT_BYTES = 32;
export const HEAD_BYTES = FIXED_BYTES + MAC_BYTES;
const CHUNK_BYTES = 64 * KIB;
const TAG_BYTES = 16;
const NONCE_BYTES = 12;

/** Cost parameters of argon2id. */
export interface Argon2Cost {
  readonly memoryKib: number;
  readonly passes: number;
  readonly lanes: number;
}

/** Where the secret comes from. */
export type SecretSource =
  { readonly kind: 'key' } | { readonly kind: 'passphrase'; readonly cost: Argon2Cost };

export interface EnvelopeHead {
  readonly source: SecretSource;
  readonly salt: Uint8Array;
}

/** Returns the 32-byte secret for a head. When a file is read, `isCorrect` tests whether a secret is correct. */
export type FindSecret = (
  head: EnvelopeHead,
  isCorrect?: (secret: Uint8Array) => boolean,
) => Promise<Uint8Array>;

/** Encrypts a backup and yields the bytes of the file. */
export async function* encryptBackup(
  content: AsyncIterable<Uint8Array>,
  head: EnvelopeHead,
  findSecret: FindSecret,
): AsyncGenerator<Uint8Array, void, undefined> {
  const fixed = encodeHead(head);
  const keys = deriveKeys(await findSecret(head), head);
  yield Buffer.concat([fixed, computeMac(keys.head, fixed)]);
  const chunks = new Chunker(CHUNK_BYTES);
  let index = 0;
  for await (const piece of content) {
    for (const chunk of chunks.add(piece)) yield sealChunk(keys.content, index++, false, chunk);
  }
  yield sealChunk(keys.content, index, true, chunks.rest);
}

/** Decrypts a file and yields each chunk after verifying it. Throws CodedError BACKUP_INVALID. */
export async function* decryptBackup(
  file: AsyncIterable<Uint8Array>,
  findSecret: FindSecret,
): AsyncGenerator<Uint8Array, void, undefined> {
  const pieces = file[Symbol.asyncIterator]();
  try {
    const { head, rest } = await readHead(pieces);
    const { source, salt } = decodeHead(head);
    const isCorrect = (secret: Uint8Array): boolean => {
      const mac = computeMac(deriveKeys(secret, { salt }).head, head.subarray(0, FIXED_BYTES));
      return timingSafeEqual(mac, head.subarray(FIXED_BYTES));
    };
    const secret = await findSecret({ source, salt }, isCorrect);
    if (!isCorrect(secret)) {
      throw invalidBackup('wrong key or passphrase, or damaged head');
    }
    const keys = deriveKeys(secret, { salt });
    const chunks = new Chunker(CHUNK_BYTES + TAG_BYTES);
    let index = 0;
    for (let piece: Uint8Array | null = rest; piece !== null; piece = await nextOf(pieces)) {
      for (const chunk of chunks.add(piece)) yield openChunk(keys.content, index++, false, chunk);
    }
    yield openChunk(keys.content, index, true, chunks.rest);
  } finally {
    await pieces.return?.();
  }
}

/** Splits a stream into chunks of one size. Keeps the last chunk until the end, because it is encrypted differently. */
class Chunker {
  readonly #size: number;
  #parts: Uint8Array[] = [];
  #bytes = 0;

  constructor(size: number) {
    this.#size = size;
  }

  *add(piece: Uint8Array): Generator<Uint8Array, void, undefined> {
    this.#parts.push(piece);
    this.#bytes += piece.length;
    if (this.#bytes <= this.#size) return;
    let all = Buffer.concat(this.#parts);
    while (all.length > this.#size) {
      yield all.subarray(0, this.#size);
      all = all.subarray(this.#size);
    }
    this.#parts = [all];
    this.#bytes = all.length;
  }

  get rest(): Uint8Array {
    return Buffer.concat(this.#parts);
  }
}

async function readHead(pieces: AsyncIterator<Uint8Array>): Promise<{ head: Buffer; rest: Buffer }> {
  let bytes = Buffer.alloc(0);
  while (bytes.length < HEAD_BYTES) {
    const piece = await nextOf(pieces);
    if (piece === null) throw invalidBackup('the file is truncated');
    bytes = Buffer.concat([bytes, piece]);
  }
  return { head: bytes.subarray(0, HEAD_BYTES), rest: bytes.subarray(HEAD_BYTES) };
}

async function nextOf(pieces: AsyncIterator<Uint8Array>): Promise<Uint8Array | null> {
  const next = await pieces.next();
  return next.done === true ? null : next.value;
}

function encodeHead({ source, salt }: EnvelopeHead): Buffer {
  const head = Buffer.alloc(FIXED_BYTES);
  head.write(MAGIC, 0, 'latin1');
  head.writeUInt8(VERSION, 16);
  head.writeUInt8(source.kind === 'key' ? 1 : 2, 17);
  const { memoryKib, passes, lanes } = source.kind === 'key' ? noCost : source.cost;
  head.writeUInt32BE(memoryKib, 20);
  head.writeUInt32BE(passes, 24);
  head.writeUInt32BE(lanes, 28);
  head.set(salt, 32);
  return head;
}

const noCost: Argon2Cost = { memoryKib: 0, passes: 0, lanes: 0 };
/** Limits the work that an unauthenticated head can cause. */
const maxCost: Argon2Cost = { memoryKib: 1024 * KIB, passes: 16, lanes: 16 };

function decodeHead(head: Buffer): EnvelopeHead {
  if (head.toString('latin1', 0, 16) !== MAGIC) throw invalidBackup('not a Conclave backup');
  if (head.readUInt8(16) !== VERSION) throw invalidBackup('made by a newer version');
  const salt = head.subarray(32, FIXED_BYTES);
  const kind = head.readUInt8(17);
  if (kind === 1) return { source: { kind: 'key' }, salt };
  const cost = {
    memoryKib: head.readUInt32BE(20),
    passes: head.readUInt32BE(24),
    lanes: head.readUInt32BE(28),
  };
  const isBounded =
    cost.memoryKib <= maxCost.memoryKib && cost.passes <= maxCost.passes && cost.lanes <= maxCost.lanes;
  if (kind !== 2 || !isBounded) throw invalidBackup('damaged head');
  return { source: { kind: 'passphrase', cost }, salt };
}

function deriveKeys(secret: Uint8Array, { salt }: Pick<EnvelopeHead, 'salt'>) {
  const derive = (use: string): Uint8Array =>
    new Uint8Array(hkdfSync('sha256', secret, salt, `conclave backup 1 ${use}`, 32));
  return { head: derive('head'), content: derive('content') };
}

function computeMac(key: Uint8Array, fixed: Uint8Array): Buffer {
  return createHmac('sha256', key).update(fixed).digest();
}

/** Chunk number in 11 bytes, then 1 for the last chunk. Unique for each key, since each file has its own. */
function nonceFor(index: number, isLast: boolean): Buffer {
  const nonce = Buffer.alloc(NONCE_BYTES);
  nonce.writeBigUInt64BE(BigInt(index), NONCE_BYTES - 9);
  nonce.writeUInt8(isLast ? 1 : 0, NONCE_BYTES - 1);
  return nonce;
}

function sealChunk(key: Uint8Array, index: number, isLast: boolean, content: Uint8Array): Uint8Array {
  const cipher = createCipheriv('aes-256-gcm', key, nonceFor(index, isLast));
  return Buffer.concat([cipher.update(content), cipher.final(), cipher.getAuthTag()]);
}

function openChunk(key: Uint8Array, index: number, isLast: boolean, sealed: Uint8Array): Uint8Array {
  const end = sealed.length - TAG_BYTES;
  if (end < 0) throw invalidBackup('the file is truncated');
  const decipher = createDecipheriv('aes-256-gcm', key, nonceFor(index, isLast));
  decipher.setAuthTag(sealed.subarray(end));
  try {
    return Buffer.concat([decipher.update(sealed.subarray(0, end)), decipher.final()]);
  } catch (error) {
    throw invalidBackup(
      `damaged or truncated at byte ${HEAD_BYTES + index * (CHUNK_BYTES + TAG_BYTES)}`,
      error,
    );
  }
}
