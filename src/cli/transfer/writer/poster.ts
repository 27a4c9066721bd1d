/**
 * Appends messages by compare-and-append. A batch stops at its first post that meets a message written meanwhile, or whose outcome is
 * unknown. The poster then reads what the conversations have gained and plans the rest again, exactly as a repeated import does.
 */
import { randomInt } from 'node:crypto';
import type { RecordOf } from '../../../chat/vocabulary/import-types.ts';
import type { MessageBody } from '../../../chat/vocabulary/types.ts';
import type { HeldMessage } from '../../../gateway/transfer/inventory.ts';
import { batchChars, batchRecords, isStale, isTransient, stalled } from '../record-queue.ts';
import { quote } from '../report.ts';
import { ImportStopped, maxAttempts } from '../target.ts';
import { type Destination, type History, type Times, timesAfter } from './history.ts';
import { type Job, submit } from './job.ts';
import type { Part, PartMaker } from './parts.ts';
import { upload } from './upload.ts';

/** The node checks the files of a batch one after the other. */
const batchFiles = 20;
/** A conflict is retried at once: waiting does not make a busy conversation quieter. */
const maxConflicts = 200;

interface Post {
  readonly part: Part;
  readonly record: RecordOf<'post'>;
}

export class Poster {
  readonly #job: Job;
  readonly #history: History;
  readonly #maker: PartMaker;
  #batch: Part[] = [];
  #chars = 0;

  constructor(job: Job, history: History, maker: PartMaker) {
    this.#job = job;
    this.#history = history;
    this.#maker = maker;
  }

  async add(part: Part): Promise<void> {
    this.#batch.push(part);
    this.#chars += part.body.kind === 'text' ? part.body.text.length : batchChars / batchFiles;
    if (this.#batch.length >= batchRecords || this.#chars >= batchChars) await this.flush();
  }

  /** Rejects with `ImportStopped`. */
  async flush(): Promise<void> {
    const { target } = this.#job;
    let parts = this.#batch;
    [this.#batch, this.#chars] = [[], 0];
    for (let [failures, conflicts] = [0, 0]; ;) {
      const posts = await this.#plan(parts);
      const answers = posts.length === 0 ? [] : await target.send(posts.map(({ record }) => ({ ...record })));
      const stop = answers.findIndex(({ kind }) => kind !== 'done');
      for (const { part, record } of stop < 0 ? posts : posts.slice(0, stop)) {
        part.destination.last = record.sequence;
        part.destination.noteTime(part.sentMs);
        await this.#complete(part, [record.sequence, part.from, part.sentMs, part.digest]);
      }
      const [failed, answer] = [posts[stop], answers[stop]];
      if (failed === undefined || answer === undefined) return;
      if (posts.length - stop < parts.length) [failures, conflicts] = [0, 0];
      parts = posts.slice(stop).map(({ part }) => part);
      if (isStale(answer)) conflicts += 1;
      else if (isTransient(answer)) await target.pause(++failures);
      else if (answer.kind === 'refused') parts = this.#withoutRefused(parts, failed.part, answer);
      if (failures === maxAttempts || conflicts === maxConflicts) throw stalled(answer);
      await this.#history.catchUp(new Set(parts.map(({ destination }) => destination)));
    }
  }

  #withoutRefused(
    parts: readonly Part[],
    failed: Part,
    { code, text }: { code: string; text: string },
  ): Part[] {
    // Going on would leave gaps that a repetition could fill only out of order.
    if (code === 'LOW_SPACE') throw new ImportStopped({ kind: 'refused', code, text });
    const isRefused = (part: Part): boolean =>
      part === failed || (code === 'UNKNOWN_GROUP' && part.destination === failed.destination);
    for (const part of parts.filter(isRefused)) {
      this.#job.report.refuse(part.message.where, text);
      this.#place(part, 0);
    }
    return parts.filter((part) => !isRefused(part));
  }

  /** Settles the parts that the cluster holds, and gives the others the next sequences. */
  async #plan(parts: readonly Part[]): Promise<readonly Post[]> {
    const posts: Post[] = [];
    const planned = new Map<Destination, Times & Pick<Destination, 'last'>>();
    const firstTicket = randomInt(1, 2 ** 48);
    for (const part of parts) {
      const held = this.#history.take(part);
      if (held !== null) {
        this.#place(part, held[0]);
        await this.#complete(part, held);
        continue;
      }
      const body = await this.#bodyOf(part);
      if (body === null) continue;
      const { destination, message, from, sentMs } = part;
      const { ends } = destination;
      const before = planned.get(destination) ?? destination;
      const sequence = before.last + 1;
      planned.set(destination, { last: sequence, ...timesAfter(before, sentMs) });
      const ticket = firstTicket + posts.length;
      const record: RecordOf<'post'> = {
        kind: 'post',
        ticket,
        after: posts.length === 0 ? 0 : ticket - 1,
        conversation: destination.id,
        sequence,
        from,
        to: ends === null ? null : (ends.find((end) => end !== from) ?? from),
        replyTo: this.#parentOf(part, sequence),
        body,
        sentMs,
        ...(message.thread === undefined ? {} : { inThread: true }),
        ...(sentMs < before.lastMs && before.lastMs === before.latestMs ? { stepsBack: true } : {}),
        ...(message.delivery === undefined ? {} : { delivery: message.delivery }),
      };
      this.#place(part, sequence);
      part.wasSent = true;
      posts.push({ part, record });
    }
    return posts;
  }

  /** Null: not to be posted. */
  async #bodyOf(part: Part): Promise<MessageBody | null> {
    const { report, nowMs } = this.#job;
    const { body, destination, message } = part;
    if (destination.trimmedAgeMs !== null && part.sentMs < nowMs - destination.trimmedAgeMs) {
      report.note('left out: messages older than the retention period of their conversation', message.where);
      return null;
    }
    if (body.kind !== 'upload') return body;
    const file = await upload(this.#job, body);
    if (typeof file === 'string') {
      report.refuse(message.where, `the file ${quote(body.name)}: ${file}`);
      return null;
    }
    part.body = { kind: 'file', file };
    return part.body;
  }

  #parentOf({ replyTo, message, wasSent }: Part, sequence: number): number | null {
    if (replyTo === '') return null;
    const parent = this.#job.spool.parentSequence(message.conversation, replyTo) ?? 0;
    if (parent > 0 && parent < sequence) return parent;
    if (!wasSent)
      this.#job.report.note('replies to messages that the export lacks, which stand alone', message.where);
    return null;
  }

  #place({ parentIds, message }: Part, sequence: number): void {
    for (const id of parentIds) this.#job.spool.setParentSequence(message.conversation, id, sequence);
  }

  /** Counts a part that is in the cluster, and sends the edit, reactions and pin that it lacks there. */
  async #complete(part: Part, [sequence, by, sentMs, digest, state]: HeldMessage): Promise<void> {
    const job = this.#job;
    const { message, destination, body, isFirst } = part;
    const kind = body.kind === 'text' ? 'message' : 'file';
    if (part.wasSent) job.report.accept(kind);
    else job.report.findPresent(kind);
    if (part.wasSent && sentMs < destination.latestMs)
      job.report.note('messages that follow newer ones', message.where);
    destination.markImported(sequence);
    if (state?.isDeleted) return;
    const position = { conversation: destination.id, sequence };
    const editedMs = part.isText && digest !== 0 ? (message.editedMs ?? 0) : 0;
    const isEdited = editedMs > (state?.editedMs ?? 0);
    const reactions =
      isFirst && message.reactions?.length && state?.reactions !== null
        ? this.#maker.reactionsTo(message)
        : [];
    const added = reactions.flatMap(({ accounts }) => accounts).length - (state?.reactions ?? 0);
    if (isEdited || added > 0) {
      const text =
        isEdited && body.kind === 'text' && (digest !== part.digest || state?.editedMs) ? body.text : null;
      await submit(
        job,
        message.where,
        { kind: 'revision', ...position, by, text, editedMs, reactions: added > 0 ? reactions : [] },
        () => {
          if (isEdited) job.report.accept('edit');
          if (added > 0) job.report.accept('reaction', added);
        },
      );
    }
    if (isFirst && message.isPinned && !state?.isPinned) {
      await submit(job, `${message.where}, its pin`, { kind: 'pin', ...position, by, pinnedMs: sentMs }, () =>
        job.report.accept('pin'),
      );
    }
  }
}
