/** Format of the requests between nodes about chunks, and of their answers. Invalid data decodes to null. */
import { unreachable } from '../base/assert.ts';
import { type ChunkAddress, manifestBytes, readAddress, writeAddress } from '../protocol/manifest.ts';

const version = 1;
const addressBytes = 32;
const headBytes = 2;
const nodeBytes = 4;

/** Maximum number of chunks in one `get` request. */
export const maxChunksPerRequest = 8;

export type ChunkRequest =
  /** Store this chunk of the manifest, or the manifest itself. Answer: `Stored`. */
  | {
      readonly kind: 'put';
      readonly manifest: ChunkAddress;
      readonly address: ChunkAddress;
      readonly content: Uint8Array;
    }
  /** Which chunks of the manifest are stored? Answer: `Holdings`. */
  | { readonly kind: 'holds'; readonly manifest: ChunkAddress }
  /** Answer: a `Copy` for each address, in order. */
  | { readonly kind: 'get'; readonly addresses: readonly ChunkAddress[] }
  /** How many referenced chunks are missing? Answer: `Completeness`. */
  | { readonly kind: 'complete' }
  /** Send `holds` to this node, which the sender cannot reach. Answer: its `Holdings`. Older versions refuse it. */
  | { readonly kind: 'relay-holds'; readonly manifest: ChunkAddress; readonly node: number };

/** The index is the kind's number on the wire: append only. */
const kinds = ['put', 'holds', 'get', 'complete', 'relay-holds'] as const;

export function encodeRequest(request: ChunkRequest): Uint8Array {
  switch (request.kind) {
    case 'put': {
      const bytes = begin(request.kind, 2 * addressBytes + request.content.length);
      writeAddress(bytes, headBytes, request.manifest);
      writeAddress(bytes, headBytes + addressBytes, request.address);
      bytes.set(request.content, headBytes + 2 * addressBytes);
      return bytes;
    }
    case 'holds': {
      const bytes = begin(request.kind, addressBytes);
      writeAddress(bytes, headBytes, request.manifest);
      return bytes;
    }
    case 'get': {
      const bytes = begin(request.kind, addressBytes * request.addresses.length);
      for (const [index, address] of request.addresses.entries()) {
        writeAddress(bytes, headBytes + addressBytes * index, address);
      }
      return bytes;
    }
    case 'complete':
      return begin(request.kind, 0);
    case 'relay-holds': {
      const bytes = begin(request.kind, addressBytes + nodeBytes);
      writeAddress(bytes, headBytes, request.manifest);
      new DataView(bytes.buffer).setUint32(headBytes + addressBytes, request.node);
      return bytes;
    }
    default:
      return unreachable(request);
  }
}

function begin(kind: ChunkRequest['kind'], bodyBytes: number): Uint8Array {
  const bytes = new Uint8Array(headBytes + bodyBytes);
  bytes[0] = version;
  bytes[1] = kinds.indexOf(kind);
  return bytes;
}

/** Contents are views of `bytes`. */
export function decodeRequest(bytes: Uint8Array): ChunkRequest | null {
  const kind = kinds[bytes[1] ?? kinds.length];
  const body = bytes.length - headBytes;
  if (bytes[0] !== version || kind === undefined) return null;
  switch (kind) {
    case 'put': {
      const contentBytes = body - 2 * addressBytes;
      if (contentBytes < 0 || contentBytes > manifestBytes) return null;
      return {
        kind,
        manifest: readAddress(bytes, headBytes),
        address: readAddress(bytes, headBytes + addressBytes),
        content: bytes.subarray(headBytes + 2 * addressBytes),
      };
    }
    case 'holds':
      return body === addressBytes ? { kind, manifest: readAddress(bytes, headBytes) } : null;
    case 'get': {
      const count = body / addressBytes;
      if (!Number.isInteger(count) || count === 0 || count > maxChunksPerRequest) return null;
      const addresses = Array.from({ length: count }, (_, index) =>
        readAddress(bytes, headBytes + addressBytes * index),
      );
      return { kind, addresses };
    }
    case 'complete':
      return body === 0 ? { kind } : null;
    case 'relay-holds': {
      if (body !== addressBytes + nodeBytes) return null;
      const node = new DataView(bytes.buffer, bytes.byteOffset).getUint32(headBytes + addressBytes);
      return { kind, manifest: readAddress(bytes, headBytes), node };
    }
    default:
      return unreachable(kind);
  }
}

/** `no-upload`: the peer knows no reference to the manifest, so it would not keep the chunk. */
export type Stored = 'stored' | 'no-upload' | 'busy' | 'failed' | 'no-room';
/** The index is the number on the wire: append only. */
const storedKinds: readonly Stored[] = ['stored', 'no-upload', 'busy', 'failed', 'no-room'];

export function encodeStored(stored: Stored): Uint8Array {
  return Uint8Array.of(storedKinds.indexOf(stored));
}

/** Decodes unknown answers as a failure. */
export function decodeStored(bytes: Uint8Array | undefined): Stored {
  return storedKinds[bytes?.[0] ?? storedKinds.length] ?? 'failed';
}

/** Whether each chunk of a manifest is stored, in its order; null if the manifest itself is missing. */
export type Holdings = readonly boolean[] | null;

export function encodeHoldings(holdings: Holdings): Uint8Array {
  if (holdings === null) return new Uint8Array(0);
  const bytes = new Uint8Array(1 + Math.ceil(holdings.length / 8));
  bytes[0] = 1;
  for (const [index, held] of holdings.entries()) {
    const at = 1 + (index >>> 3);
    if (held) bytes[at] = (bytes[at] ?? 0) | (1 << (index & 7));
  }
  return bytes;
}

/** Also null if the answer does not fit a manifest of `count` chunks. */
export function decodeHoldings(bytes: Uint8Array | undefined, count: number): Holdings {
  if (bytes === undefined || bytes[0] !== 1 || bytes.length !== 1 + Math.ceil(count / 8)) return null;
  return Array.from(
    { length: count },
    (_, index) => (((bytes[1 + (index >>> 3)] ?? 0) >>> (index & 7)) & 1) === 1,
  );
}

/** A chunk, or null if it is missing. */
export type Copy = Uint8Array | null;

export function encodeCopy(copy: Copy): Uint8Array {
  if (copy === null) return Uint8Array.of(0);
  const bytes = new Uint8Array(1 + copy.length);
  bytes[0] = 1;
  bytes.set(copy, 1);
  return bytes;
}

export function decodeCopy(bytes: Uint8Array): Copy {
  return bytes[0] === 1 ? bytes.subarray(1) : null;
}

/** Number of missing chunks and manifests; null: unknown. */
export type Completeness = number | null;

export function encodeCompleteness(missing: Completeness): Uint8Array {
  const bytes = new Uint8Array(5);
  if (missing === null) return bytes;
  bytes[0] = 1;
  new DataView(bytes.buffer).setUint32(1, Math.min(missing, 2 ** 32 - 1));
  return bytes;
}

export function decodeCompleteness(bytes: Uint8Array | undefined): Completeness {
  if (bytes === undefined || bytes.length !== 5 || bytes[0] !== 1) return null;
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength).getUint32(1);
}
