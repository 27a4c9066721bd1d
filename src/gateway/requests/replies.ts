/** Builds replies. */
import { CodedError, type ErrorCode, errorTable } from '../../base/errors.ts';
import type { Command } from '../../chat/commands/registry.ts';
import type { Receipt, Result } from '../../chat/vocabulary/types.ts';
import type { Reply, Success } from '../../protocol/requests.ts';
import type { Outcome, ProposalSource } from '../../replication/ports/engine.ts';
import { maskDiskError } from '../reads/disk-errors.ts';

/** Proposes a command of the node itself, without an actor. Callers have authorized it. */
export type ProposeOwn = (command: Command, source?: ProposalSource) => Promise<Outcome<Result>>;

export type Rejection = Extract<Reply, { kind: 'rejection' }>;

/** The outcome of a command of the node itself. */
export function settled(
  outcome: Outcome<Result>,
): { readonly kind: 'applied'; readonly receipt: Receipt } | Exclude<Reply, { kind: 'receipt' }> {
  switch (outcome.kind) {
    case 'applied':
      return outcome.result.ok
        ? { kind: 'applied', receipt: outcome.result.receipt }
        : rejection(outcome.result.code);
    case 'refused':
      return rejection(outcome.code);
    case 'unknown':
      return { kind: 'unknown', text: errorTable.UNKNOWN_OUTCOME.text };
  }
}

export function receipt(value: Success): Reply {
  return { kind: 'receipt', value };
}

export function rejection(code: ErrorCode, text: string = errorTable[code].text): Rejection {
  return { kind: 'rejection', code, text };
}

export function rejectionFor(error: unknown): Rejection {
  const masked = maskDiskError(error);
  return masked instanceof CodedError ? rejection(masked.code, masked.message) : rejection('INTERNAL');
}

/** Several operations share a receipt: the answer names what was asked. */
export function answeredAs(op: Success['op'], reply: Reply): Reply {
  if (reply.kind !== 'receipt' || reply.value.op === op) return reply;
  return { kind: 'receipt', value: { ...reply.value, op } as Success };
}

export function refused(code: ErrorCode): Promise<Reply> {
  return Promise.resolve(rejection(code));
}

export function registrationLimited(waitMs: number): Rejection {
  const minutes = Math.ceil(waitMs / 60_000);
  const text = `Too many registrations from this address, try again in ${minutes} min (limits.registrationsPerAddress).`;
  return { ...rejection('RATE_LIMITED', text), retryAfterMs: Math.ceil(waitMs) };
}
