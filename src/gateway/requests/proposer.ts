/** Proposes the command of a request, and turns its outcome into the reply. */

import { unreachable } from '../../base/assert.ts';
import { type ErrorCode, errorTable } from '../../base/errors.ts';
import { encodeProposal, formatOf } from '../../chat/commands/proposal-codec.ts';
import { type Command, identityOf, needsAccount } from '../../chat/commands/registry.ts';
import { encodeSessionText, sessionTextFormat } from '../../chat/commands/session-text.ts';
import type { ChatEvent, Numbering, Result } from '../../chat/vocabulary/types.ts';
import type { ChatView } from '../../chat/vocabulary/view.ts';
import type { Reply } from '../../protocol/requests.ts';
import type { Engine, Outcome } from '../../replication/ports/engine.ts';
import type { ConnectionContext } from '../connections/context.ts';
import type { Counters } from '../connections/counters.ts';
import type { PresenceView } from '../reads/conversation-reads.ts';
import { proposalOf } from './proposal.ts';
import { ReceiptAnswers } from './receipt-answers.ts';
import { rejection } from './replies.ts';
import type { WriterPacer } from './writer-pacer.ts';

export interface ProposerOptions {
  readonly engine: Pick<Engine<Result, ChatEvent>, 'propose' | 'status'>;
  readonly view: ChatView;
  readonly presence: PresenceView;
  readonly pacer: WriterPacer;
  readonly counters: Counters;
  readonly barrier: () => Promise<void>;
  /** See `Authentication.refuse`. */
  readonly refuse: (
    context: ConnectionContext,
    code: ErrorCode,
    numbering: Numbering | null,
  ) => Promise<Reply>;
}

export class Proposer {
  readonly #options: ProposerOptions;
  readonly #successes: ReceiptAnswers;

  constructor(options: ProposerOptions) {
    this.#options = options;
    this.#successes = new ReceiptAnswers(options.view, options.presence);
  }

  answer(context: ConnectionContext, command: Command, numbering: Numbering | null): Promise<Reply> {
    // Not proposed: a login with a token could get into the log first, and `apply` does not check scopes.
    if (context.identity === null && numbering !== null && needsAccount(command)) {
      const result = this.#options.view.answerWithoutLogin(numbering, identityOf(command).fingerprint);
      return Promise.resolve(this.#replyOf(context, result));
    }
    return this.propose(context, command, numbering).then((outcome) =>
      outcome.kind === 'refused' && this.#lacksFormat(command)
        ? this.#refuseForFormat(context, command, numbering)
        : this.#settle(context, command, outcome),
    );
  }

  propose(
    context: ConnectionContext,
    command: Command,
    numbering: Numbering | null,
  ): Promise<Outcome<Result>> {
    const source = context.identity?.account ?? 'anonymous';
    if (source !== 'anonymous' && this.#options.pacer.refuses(source, command))
      return Promise.resolve({ kind: 'refused', code: 'BUSY' });
    const text = encodeSessionText(this.#options.view, numbering, command);
    if (text !== null) return this.#options.engine.propose(text, sessionTextFormat, source);
    const proposal = proposalOf(context, command, numbering);
    return this.#options.engine.propose(encodeProposal(proposal), formatOf(proposal.command), source);
  }

  #lacksFormat(command: Command): boolean {
    return formatOf(command) > (this.#options.engine.status().format ?? Number.POSITIVE_INFINITY);
  }

  /** A final answer: clients repeat UNAVAILABLE, and their later messages would wait until the upgrade is over. */
  async #refuseForFormat(
    context: ConnectionContext,
    command: Command,
    numbering: Numbering | null,
  ): Promise<Reply> {
    // This node may be behind one that has applied an earlier attempt.
    await this.#options.barrier();
    return this.#lacksFormat(command)
      ? this.#options.refuse(context, 'UPGRADE_PENDING', numbering)
      : this.answer(context, command, numbering);
  }

  #settle(context: ConnectionContext, command: Command, outcome: Outcome<Result>): Reply | Promise<Reply> {
    const { counters, pacer } = this.#options;
    switch (outcome.kind) {
      case 'applied':
        counters.proposalsApplied += 1;
        return pacer.delay(
          context.identity?.account,
          command,
          outcome.result,
          this.#replyOf(context, outcome.result),
        );
      case 'refused':
        counters.proposalsRefused += 1;
        return rejection(outcome.code);
      case 'unknown':
        counters.proposalsUnknown += 1;
        return { kind: 'unknown', text: errorTable.UNKNOWN_OUTCOME.text };
      default:
        unreachable(outcome);
    }
  }

  #replyOf(context: ConnectionContext, result: Result): Reply {
    return result.ok
      ? { kind: 'receipt', value: this.#successes.of(context, result.receipt) }
      : rejection(result.code);
  }
}
