import type { ErrorCode } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import type { AccountId } from '../../chat/vocabulary/types.ts';
import { hasMembers } from '../../delivery/audience.ts';
import type { AmendmentPush, Push, Sink } from '../../delivery/ports.ts';
import type { Part } from '../../protocol/compact-frames.ts';
import type { Correlation, NativeEvent, NativeFrame } from '../../protocol/native.ts';
import { encodeNative } from '../../protocol/native-codec.ts';
import type { Reply } from '../../protocol/requests.ts';
import { listedPersonOf } from '../reads/entries.ts';
import type { FrameWriter } from './frame-writer.ts';
import { LoadNotice } from './load-notice.ts';
import type { NativeDependencies } from './native-dependencies.ts';
import { causeOf, encodeAmendment, encodeMessage, plainMessageOf, replyFor } from './native-frames.ts';
import { ReaderProgress } from './reader-progress.ts';
import type { EventKey } from './shared-events.ts';

/** Estimate for a message in a compact frame, without its text. */
const plainMessageBytes = 64;
const nativeBytes = Symbol('nativeBytes');

interface Connection {
  close(code: ErrorCode): void;
}

export class NativeOutput implements Sink {
  readonly progress: ReaderProgress;
  /** The client has sent a compact frame. */
  isCompact = false;
  /** The client watches contacts only, so it is unlikely to know other people. */
  wantsAuthors = false;
  maySkip = false;
  readonly #writer: FrameWriter;
  readonly #dependencies: NativeDependencies;
  readonly #connection: Connection;
  readonly #load = new LoadNotice();
  /** The author of the last `person` event that was queued since the previous flush. */
  #describedAuthor: AccountId | null = null;

  constructor(writer: FrameWriter, dependencies: NativeDependencies, connection: Connection) {
    this.progress = new ReaderProgress(dependencies.view, dependencies.delivery.cursors, dependencies.clock);
    this.#writer = writer;
    this.#dependencies = dependencies;
    this.#connection = connection;
  }

  get awaitsFlush(): boolean {
    return this.#writer.awaitsFlush;
  }

  get lags(): boolean {
    return this.#writer.lags;
  }

  write(frame: NativeFrame): void {
    for (const part of encodeNative(frame)) this.#writer.write(part);
  }

  writeShared(key: EventKey, build: () => NativeEvent): void {
    this.#writer.write(this.#dependencies.sharedEvents.textOf(key, build));
  }

  answer(frame: NativeFrame): void {
    for (const part of encodeNative(frame)) this.#writer.answer(part);
  }

  answerPing(): void {
    this.answer(this.#dependencies.isBusy() ? { ev: 'pong', busy: true } : { ev: 'pong' });
  }

  reply(correlation: Correlation, reply: Reply): void {
    if (this.isCompact && reply.kind === 'receipt' && reply.value.op === 'send' && 'n' in correlation) {
      this.#writer.answer({ n: correlation.n, ok: true, value: reply.value });
    } else this.answer(replyFor(correlation, reply));
  }

  /** Writes a page of a list that continues. Resolves with true when the connection accepts more, with false when it closed. */
  replyInPart(q: number, reply: Reply): Promise<boolean> {
    const frame = replyFor({ q }, reply);
    this.write('value' in frame ? { ...frame, more: true } : frame);
    return this.#writer.drained();
  }

  announceLoad(): void {
    const notice = this.#load.next(this.#dependencies.load());
    if (notice !== null) this.write(notice);
  }

  push(push: Push): number {
    this.progress.pushed(push);
    if (this.wantsAuthors) this.#describeAuthor(push);
    const plain = this.isCompact ? plainMessageOf(push) : null;
    if (plain !== null) return this.#pushPart(plain, plainMessageBytes + plain.text.length);
    push.forms.native ??= encodeMessage(push);
    push.forms[nativeBytes] ??= Buffer.byteLength(push.forms.native);
    return this.#pushPart(push.forms.native, push.forms[nativeBytes]);
  }

  amended(push: AmendmentPush): number {
    push.forms.native ??= encodeAmendment(push);
    push.forms[nativeBytes] ??= Buffer.byteLength(push.forms.native);
    return this.#pushPart(push.forms.native, push.forms[nativeBytes]);
  }

  skipped(conversation: string): void {
    this.write({ ev: 'skipped', conversation });
  }

  caughtUp(index: number): void {
    this.write({ ev: 'caught-up', index });
  }

  cut(code: ErrorCode, cause?: unknown): void {
    const { counters, logger } = this.#dependencies;
    if (code === 'SLOW_READER') counters.slowReaders += 1;
    if (code === 'INTERNAL') logger.error({ code, cause: causeOf(cause) }, 'delivery stopped');
    this.#connection.close(code);
  }

  /** Otherwise all readers of a large conversation would ask for its latest author at the same time. */
  #describeAuthor({ message }: Push): void {
    if (!this.awaitsFlush) this.#describedAuthor = null;
    if (message.from === this.#describedAuthor) return;
    const { view } = this.#dependencies;
    const isLarge = hasMembers(view.conversation(message.conversation), limits.contactMembers + 1);
    const author = isLarge ? view.accountById(message.from) : undefined;
    if (author === undefined) return;
    this.#describedAuthor = author.id;
    this.writeShared(author.id, () => ({
      ev: 'changed',
      what: 'person',
      person: listedPersonOf(view, author),
    }));
  }

  #pushPart(part: Part, bytes: number): number {
    this.announceLoad();
    this.#writer.write(part, bytes);
    this.#dependencies.counters.pushes += 1;
    return bytes;
  }
}
