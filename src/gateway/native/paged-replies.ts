/** Replies to long reads in pages, each sent when the client has read the one before. */

import type { QueryRequest } from '../../protocol/native.ts';
import { encodeNative } from '../../protocol/native-codec.ts';
import type { ListRequest } from '../../protocol/request-kinds.ts';
import type { MessageEntry, Reply } from '../../protocol/requests.ts';
import type { ConnectionContext } from '../connections/context.ts';
import { pageItems } from '../reads/name-lists.ts';
import { rejectionFor } from '../requests/replies.ts';
import type { WaitForSlot } from '../requests/service.ts';
import type { FrameWriter } from './frame-writer.ts';
import type { NativeDependencies } from './native-dependencies.ts';
import { causeOf, staleMarkOf } from './native-frames.ts';
import type { NativeOutput } from './native-output.ts';

export interface Connection {
  readonly context: ConnectionContext;
  readonly writer: FrameWriter;
  readonly output: NativeOutput;
}

/** `finish` writes a rejection, or the last page of a list. */
export async function replyInPages(
  { service, logger }: NativeDependencies,
  { context, writer, output }: Connection,
  request: Extract<QueryRequest, { op: 'history' }> | (ListRequest & { readonly q: number }),
  waitForSlot: WaitForSlot,
  finish: (reply: Reply) => void,
): Promise<void> {
  const { q } = request;
  if (request.op !== 'history') {
    for await (const { reply, more } of service.listReplies(context, request, waitForSlot)) {
      if (!more) finish(reply);
      else if (!(await output.replyInPart(q, reply))) break;
    }
    return;
  }
  // A running login decides what the session may read.
  if (context.identityChange !== null) await context.identityChange;
  const pages = await service.historyPages(context, request, waitForSlot);
  if ('kind' in pages) return finish(pages);
  try {
    await writePages(writer, { q, ...staleMarkOf(request) }, pages);
  } catch (error) {
    logger.error({ cause: causeOf(error) }, 'a conversation cannot be read');
    finish(rejectionFor(error));
  }
}

/** Writes all but the last page of a long list that was read whole, and returns the rest. Encoding it at once would hold up the node. */
export async function withoutFirstPages(
  { turn }: NativeDependencies,
  { output }: Connection,
  q: number,
  reply: Reply,
): Promise<Reply> {
  if (reply.kind !== 'receipt' || reply.value.op !== 'conversations') return reply;
  const { op, conversations } = reply.value;
  for (let from = 0; ; from += pageItems) {
    const page = { ...reply, value: { op, conversations: conversations.slice(from, from + pageItems) } };
    if (from + pageItems >= conversations.length || !(await output.replyInPart(q, page))) return page;
    await new Promise<void>((resolve) => turn(resolve));
  }
}

async function writePages(
  writer: FrameWriter,
  { q, ...mark }: { readonly q: number; readonly stale?: true },
  pages: AsyncIterable<readonly MessageEntry[]>,
): Promise<void> {
  for await (const messages of pages) {
    const value = { op: 'history', messages } as const;
    for (const part of encodeNative({ q, ...mark, ok: true, value, more: true })) writer.write(part);
    if (!(await writer.drained())) return;
  }
  for (const part of encodeNative({ q, ...mark, ok: true, value: { op: 'history', messages: [] } })) {
    writer.write(part);
  }
}
