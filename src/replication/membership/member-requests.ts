import type { Clock } from '../../base/clock.ts';
import { limits } from '../../base/limits.ts';
import type {
  MemberAnswer,
  MemberReply,
  MemberRequest,
  RequestedChange,
} from '../formats/member-messages.ts';
import type { ChangeOutcome } from '../ports/engine.ts';
import type { Route } from '../requests/proposals.ts';

/** A request without an answer is repeated after this time. */
const RETRY_MS = 500;
const MAX_PENDING = 16;

interface PendingRequest {
  readonly tag: string;
  wish: RequestedChange;
  readonly deadlineMs: number;
  readonly outcome: Promise<ChangeOutcome>;
  readonly resolve: (outcome: ChangeOutcome) => void;
  retryAtMs: number;
  /** A leader may have the change in its log. */
  mayBeAppended: boolean;
  /** The other node that got the newest copy; null if this node did, or none. */
  lastAsked: number | null;
  /** Number of copies without an answer, by node. */
  readonly unanswered: Map<number, number>;
}

export interface MemberRequestsOptions {
  readonly clock: Clock;
  readonly nextTag: () => string;
  /** The leader and its term; null while there is none. */
  readonly route: () => Route | null;
  /** Handles a request while this node leads. */
  readonly handle: (request: MemberRequest) => MemberReply;
  readonly send: (node: number, request: MemberRequest) => boolean;
}

/** Sends this node's requests to change members to the leader, and repeats them until their outcome is known. The tag makes a request idempotent. */
export class MemberRequests {
  readonly #options: MemberRequestsOptions;
  readonly #pending = new Map<string, PendingRequest>();
  #closed = false;

  constructor(options: MemberRequestsOptions) {
    this.#options = options;
  }

  submit(wish: RequestedChange, tag = this.#options.nextTag()): Promise<ChangeOutcome> {
    if (this.#closed) return Promise.resolve(unavailable);
    const pending = this.#pending.get(tag);
    if (pending !== undefined) return pending.outcome;
    if (this.#pending.size >= MAX_PENDING) return Promise.resolve(busy);
    const { promise: outcome, resolve } = Promise.withResolvers<ChangeOutcome>();
    const deadlineMs = this.#options.clock.monotonicMs() + limits.operationMs;
    const unsent = { retryAtMs: 0, mayBeAppended: false, lastAsked: null, unanswered: new Map() };
    const request = { tag, wish, deadlineMs, outcome, resolve, ...unsent };
    this.#pending.set(tag, request);
    this.#send(request);
    return outcome;
  }

  receive(node: number, { tag, ...reply }: MemberAnswer): void {
    const request = this.#pending.get(tag);
    if (request === undefined) return;
    const unanswered = (request.unanswered.get(node) ?? 1) - 1;
    request.unanswered.set(node, unanswered);
    // Only the refusal of the newest copy counts: a later copy may succeed, above all with a later leader.
    if (reply.kind === 'refused' && node !== request.lastAsked) return;
    if (reply.kind === 'refused' && unanswered > 0) request.retryAtMs = Number.POSITIVE_INFINITY;
    else this.#handleReply(request, reply);
  }

  get waiting(): number {
    return this.#pending.size;
  }

  tick(nowMs: number): void {
    for (const request of [...this.#pending.values()]) {
      if (nowMs >= request.deadlineMs) this.#expire(request);
      else if (nowMs >= request.retryAtMs) this.#send(request);
    }
  }

  leaderChanged(): void {
    for (const request of this.#pending.values()) request.retryAtMs = 0;
  }

  /** This node was removed, so requests to remove it are done. */
  resolveRemoval(node: number): void {
    for (const request of [...this.#pending.values()]) {
      if (request.wish.kind === 'remove' && request.wish.node === node) this.#end(request, { kind: 'done' });
    }
  }

  close(): void {
    this.#closed = true;
    for (const request of [...this.#pending.values()]) this.#expire(request);
  }

  #send(request: PendingRequest): void {
    const { route, handle, send, clock } = this.#options;
    const leader = route();
    if (leader === null) return;
    const { tag, wish } = request;
    const message: MemberRequest = { tag, term: leader.term, wish };
    if (leader.kind === 'own') {
      request.lastAsked = null;
      this.#handleReply(request, handle(message));
      return;
    }
    if (!send(leader.node, message)) return;
    request.lastAsked = leader.node;
    request.unanswered.set(leader.node, (request.unanswered.get(leader.node) ?? 0) + 1);
    request.mayBeAppended = true;
    request.retryAtMs = clock.monotonicMs() + RETRY_MS;
  }

  #handleReply(request: PendingRequest, reply: MemberReply): void {
    switch (reply.kind) {
      case 'done':
        this.#end(request, { kind: 'done' });
        return;
      case 'refused':
        // Final: this leader has applied all entries of earlier terms.
        this.#end(request, reply);
        return;
      case 'wait':
        request.mayBeAppended = true;
        request.retryAtMs = 0;
        // The leader chose whom to transfer leadership to: a repetition must name the same node.
        if (reply.heir !== undefined) request.wish = { kind: 'transfer', node: reply.heir };
        return;
      case 'elsewhere':
        request.retryAtMs = 0;
        return;
      default:
        reply satisfies never;
    }
  }

  #expire(request: PendingRequest): void {
    this.#end(request, request.mayBeAppended ? unknown : unavailable);
  }

  #end(request: PendingRequest, outcome: ChangeOutcome): void {
    this.#pending.delete(request.tag);
    request.resolve(outcome);
  }
}

const unknown: ChangeOutcome = { kind: 'unknown' };
const busy: ChangeOutcome = {
  kind: 'refused',
  code: 'BUSY',
  text: 'Too many changes are waiting already.',
};
const unavailable: ChangeOutcome = {
  kind: 'refused',
  code: 'UNAVAILABLE',
  text: 'No leader, try again.',
};
