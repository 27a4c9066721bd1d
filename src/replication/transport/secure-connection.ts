/** One authenticated connection between two nodes: the handshake, then frames in both directions. */
import type { Socket } from 'node:net';
import { DirectWriter } from '../../base/direct-writer.ts';
import { describeRange, spokenVersion } from '../formats/versions.ts';
import { channelOf } from './channel-binding.ts';
import { type FrameFault, RecordOpener, RecordSealer, recordBytes } from './framing.ts';
import {
  decodeHello,
  deriveSecrets,
  encodeHello,
  type Hello,
  helloBytes,
  proofBytes,
  type Secrets,
  sameProof,
  versionsIn,
} from './handshake.ts';

export const handshakeMs = 3_000;
/** How long a refused connection may take to close. */
const lingerMs = 100;
/** No other frame is empty. */
const ping = new Uint8Array(0);

export type Refusal =
  | 'not-a-peer'
  | 'other-version'
  | 'other-cluster'
  | 'unknown-node'
  | 'wrong-key'
  | 'handshake-timeout'
  /** From another authority, expired or missing. */
  | 'bad-certificate'
  /** The certificate names another node or cluster. */
  | 'other-certificate'
  | 'too-many'
  /** The host name of a dialed node could not be resolved. */
  | 'unknown-host'
  | 'closed';

/** A failed handshake. `node` is the peer's unproven claim; `detail` is for messages. */
export class HandshakeError extends Error {
  readonly refusal: Refusal;
  readonly node: number | null;
  readonly detail: string;
  constructor(refusal: Refusal, node: number | null, detail = '') {
    super(`handshake: ${refusal}`);
    this.name = 'HandshakeError';
    this.refusal = refusal;
    this.node = node;
    this.detail = detail;
  }
}

export interface HandshakeOptions {
  readonly key: Uint8Array;
  /** Runs the action after the delay. Returns a function that cancels it. */
  readonly later: (delayMs: number, action: () => void) => () => void;
  /** This node's hello. The acceptor repeats lane and link of the dialer's hello. */
  readonly hello: (theirs: Hello | null) => Hello;
  /** Whether the hello is from and for the expected nodes. */
  readonly accepts: (theirs: Hello) => boolean;
  /** The node in the peer's certificate, which must match its hello; null without TLS. */
  readonly certified: number | null;
}

/** Reads exact numbers of bytes from a socket, with a bounded buffer. */
class HandshakeReader {
  readonly #socket: Socket;
  #buffer: Buffer = Buffer.alloc(0);
  #wanted = 0;
  #resolve: ((bytes: Buffer) => void) | null = null;
  #reject: ((error: HandshakeError) => void) | null = null;
  readonly #onData = (piece: Buffer): void => {
    this.#buffer = Buffer.concat([this.#buffer, piece]);
    if (this.#buffer.length > 2 * (helloBytes + proofBytes)) this.#socket.pause();
    this.#serve();
  };
  readonly #onClose = (): void => this.fail('closed');

  constructor(socket: Socket) {
    this.#socket = socket;
    socket.on('data', this.#onData);
    socket.on('close', this.#onClose);
  }

  read(bytes: number): Promise<Buffer> {
    return new Promise((resolve, reject) => {
      this.#wanted = bytes;
      this.#resolve = resolve;
      this.#reject = reject;
      if (this.#socket.destroyed) this.fail('closed');
      this.#serve();
    });
  }

  fail(refusal: Refusal): void {
    this.#reject?.(new HandshakeError(refusal, null));
    this.#resolve = null;
    this.#reject = null;
  }

  /** Stops reading. Returns bytes that arrived after the handshake. */
  finish(): Buffer {
    this.#socket.off('data', this.#onData);
    this.#socket.off('close', this.#onClose);
    this.#socket.pause();
    return this.#buffer;
  }

  #serve(): void {
    if (this.#resolve === null || this.#buffer.length < this.#wanted) return;
    const bytes = this.#buffer.subarray(0, this.#wanted);
    this.#buffer = this.#buffer.subarray(this.#wanted);
    const resolve = this.#resolve;
    this.#resolve = null;
    this.#reject = null;
    resolve(bytes);
  }
}

function withLength(bytes: Uint8Array): Buffer {
  const head = Buffer.alloc(2);
  head.writeUInt16BE(bytes.length);
  return Buffer.concat([head, bytes]);
}

async function readHello(reader: HandshakeReader): Promise<{ hello: Hello; bytes: Buffer }> {
  const length = (await reader.read(2)).readUInt16BE(0);
  if (length === 0 || length > helloBytes) throw new HandshakeError('not-a-peer', null);
  const bytes = await reader.read(length);
  const hello = decodeHello(bytes);
  if (hello === null) throw new HandshakeError('not-a-peer', null);
  return { hello, bytes };
}

function withChannel(hello: Hello, socket: Socket): Hello {
  const channel = channelOf(socket);
  return channel === null ? hello : { ...hello, channel };
}

function check(theirs: Hello, ours: Hello, options: HandshakeOptions): void {
  if (spokenVersion(versionsIn(ours), versionsIn(theirs)) === null) {
    const detail = `it speaks ${describeRange(versionsIn(theirs))}, this node ${describeRange(versionsIn(ours))}`;
    throw new HandshakeError('other-version', theirs.node, detail);
  }
  if (theirs.cluster !== ours.cluster) throw new HandshakeError('other-cluster', theirs.node);
  if (options.certified !== null && theirs.node !== options.certified) {
    throw new HandshakeError('other-certificate', theirs.node);
  }
  if (!options.accepts(theirs)) throw new HandshakeError('unknown-node', theirs.node);
}

/** Resolves with a mutually authenticated connection, or closes the socket and rejects with `HandshakeError`. */
export async function dialerHandshake(socket: Socket, options: HandshakeOptions): Promise<SecureConnection> {
  return guarded(socket, options, async (reader) => {
    const ours = withChannel(options.hello(null), socket);
    const oursBytes = encodeHello(ours);
    socket.write(withLength(oursBytes));
    const { hello: theirs, bytes } = await readHello(reader);
    check(theirs, ours, options);
    const secrets = deriveSecrets(options.key, oursBytes, bytes);
    const proof = await reader.read(proofBytes);
    // Also sent if the keys differ, so that the acceptor can tell, too. It reveals nothing.
    socket.write(secrets.dialerProof);
    if (!sameProof(secrets.acceptorProof, proof)) throw new HandshakeError('wrong-key', theirs.node);
    return { ours, theirs, secrets, dialed: true };
  });
}

export async function acceptorHandshake(
  socket: Socket,
  options: HandshakeOptions,
): Promise<SecureConnection> {
  return guarded(socket, options, async (reader) => {
    const { hello: theirs, bytes } = await readHello(reader);
    const ours = withChannel(options.hello(theirs), socket);
    const oursBytes = encodeHello(ours);
    // Sent without a proof, so that the dialer can report the incompatible versions, too.
    if (spokenVersion(versionsIn(ours), versionsIn(theirs)) === null) socket.write(withLength(oursBytes));
    check(theirs, ours, options);
    const secrets = deriveSecrets(options.key, bytes, oursBytes);
    socket.write(Buffer.concat([withLength(oursBytes), secrets.acceptorProof]));
    const proof = await reader.read(proofBytes);
    if (!sameProof(secrets.dialerProof, proof)) throw new HandshakeError('wrong-key', theirs.node);
    return { ours, theirs, secrets, dialed: false };
  });
}

interface Proven {
  readonly ours: Hello;
  readonly theirs: Hello;
  readonly secrets: Secrets;
  readonly dialed: boolean;
}

async function guarded(
  socket: Socket,
  { later }: HandshakeOptions,
  shake: (reader: HandshakeReader) => Promise<Proven>,
): Promise<SecureConnection> {
  socket.setNoDelay(true);
  const reader = new HandshakeReader(socket);
  const cancelDeadline = later(handshakeMs, () => reader.fail('handshake-timeout'));
  try {
    const proven = await shake(reader);
    return new SecureConnection(socket, proven, reader.finish());
  } catch (error) {
    reader.finish();
    // The last write (a proof) may still be pending: end first, then destroy.
    socket.end();
    later(lingerMs, () => socket.destroy());
    throw error;
  } finally {
    cancelDeadline();
  }
}

export class SecureConnection {
  readonly peer: Hello;
  readonly #socket: Socket;
  readonly #writer: DirectWriter;
  readonly #sealer: RecordSealer;
  readonly #opener: RecordOpener;
  #waiting: Uint8Array[] = [];
  #waitingBytes = 0;
  #early: Buffer;
  #silentTicks = 0;

  constructor(socket: Socket, proven: Proven, early: Buffer) {
    const { ours, theirs, secrets, dialed } = proven;
    const { toAcceptor, toDialer } = secrets;
    const [sending, receiving] = dialed ? [toAcceptor, toDialer] : [toDialer, toAcceptor];
    const isBound = ours.channel !== undefined && ours.channel === theirs.channel;
    this.peer = theirs;
    this.#socket = socket;
    this.#writer = new DirectWriter(socket);
    this.#sealer = new RecordSealer(isBound ? null : sending);
    this.#opener = new RecordOpener(isBound ? null : receiving);
    this.#early = early;
  }

  /** Bytes that were sent but not accepted by the kernel yet. */
  get queuedBytes(): number {
    return this.#waitingBytes + this.#socket.writableLength;
  }

  /** Ticks since the last byte arrived. Unlike a time, it does not grow while this process is paused. 0 if the peer sends no pings. */
  get silentTicks(): number {
    return this.#silentTicks;
  }

  tick(): void {
    if (this.peer.pings !== true) return;
    this.#silentTicks += 1;
    if (this.queuedBytes === 0) this.send(ping);
  }

  /** Starts to deliver frames. `onEnd` is called once, with a fault if a record was invalid. */
  open(onFrame: (frame: Uint8Array) => void, onEnd: (fault: FrameFault | null) => void): void {
    let ended = false;
    const end = (fault: FrameFault | null): void => {
      if (ended) return;
      ended = true;
      this.#socket.destroy();
      onEnd(fault);
    };
    const take = (piece: Buffer): void => {
      if (ended || piece.length === 0) return;
      this.#silentTicks = 0;
      const fault = this.#opener.take(piece, (frame) => {
        if (!ended && frame.length > 0) onFrame(frame);
      });
      if (fault !== null) end(fault);
    };
    this.#socket.on('data', take);
    this.#socket.on('close', () => end(null));
    // The protocol has no half-closed state.
    this.#socket.on('end', () => end(null));
    if (this.#socket.destroyed) {
      end(null);
      return;
    }
    const early = this.#early;
    this.#early = Buffer.alloc(0);
    take(early);
    this.#socket.resume();
  }

  /** Queues a frame. All frames of one run of the event loop are sent as one record. */
  send(frame: Uint8Array): void {
    if (this.#waiting.length === 0) process.nextTick(() => this.#flush());
    else if (this.#waitingBytes + frame.length + 8 > recordBytes / 2) {
      this.#flush();
      process.nextTick(() => this.#flush());
    }
    this.#waiting.push(frame);
    this.#waitingBytes += frame.length;
  }

  /** Resolves when the socket accepts more data. */
  drained(): Promise<void> {
    this.#flush();
    if (!this.#socket.writableNeedDrain || this.#socket.destroyed) return Promise.resolve();
    return new Promise((resolve) => {
      const done = (): void => {
        this.#socket.off('drain', done);
        this.#socket.off('close', done);
        resolve();
      };
      this.#socket.on('drain', done);
      this.#socket.on('close', done);
    });
  }

  get closed(): boolean {
    return this.#socket.destroyed;
  }

  pause(): void {
    this.#socket.pause();
  }

  resume(): void {
    this.#socket.resume();
  }

  /** Closes after sending queued frames. */
  end(): void {
    this.#flush();
    this.#socket.end();
  }

  destroy(): void {
    this.#socket.destroy();
  }

  #flush(): void {
    if (this.#waiting.length === 0) return;
    const frames = this.#waiting;
    this.#waiting = [];
    this.#waitingBytes = 0;
    if (!this.#socket.destroyed) this.#writer.write(this.#sealer.seal(frames));
  }
}
