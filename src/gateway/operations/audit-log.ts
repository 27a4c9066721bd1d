/** The audit log: records each administrative action in the replicated state before it runs, and its outcome before the reply. */

import type { FastifyInstance, FastifyRequest } from 'fastify';
import { unreachable } from '../../base/assert.ts';
import { atMost, type Clock } from '../../base/clock.ts';
import { CodedError, type ErrorCode } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import type { Logger } from '../../base/logger.ts';
import type { ActionActor } from '../../chat/vocabulary/administration-types.ts';
import type { ProposeOwn } from '../requests/replies.ts';

export interface Action {
  readonly action: string;
  /** What the action changes. Every administrator can read it: never a secret. */
  readonly subject: string;
  /** Repeated requests, as of one import, share a record. */
  readonly joins?: boolean;
}

/** `body` is already validated. */
export type ActionOf = (body: unknown) => Action;

declare module 'fastify' {
  interface FastifyContextConfig {
    /** What the audit log records. Default: the path of a route that changes something, nothing for one that reads. */
    actionOf?: ActionOf;
  }
}

export type Begun =
  | { readonly kind: 'begun'; readonly number: number }
  /** The disks are full: the action may help, so it runs with an entry in this node's own log only. */
  | { readonly kind: 'unrecorded' }
  /** The action must not run. */
  | { readonly kind: 'refused'; readonly code: ErrorCode };

export interface AuditLogOptions {
  readonly node: number;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly proposeOwn: ProposeOwn;
}

/** Longest delay of a reply by its record: the last members that stop have no majority to record it. */
const endMs = 3_000;

export class AuditLog {
  readonly #options: AuditLogOptions;

  constructor(options: AuditLogOptions) {
    this.#options = options;
  }

  async begin(by: ActionActor, { action, subject, joins = false }: Action): Promise<Begun> {
    const { node, logger, proposeOwn } = this.#options;
    const shown = {
      action: action.slice(0, limits.actionChars),
      subject: subject.slice(0, limits.actionSubjectChars),
    };
    logger.info({ by: by.kind === 'account' ? by.name : by.kind, ...shown }, 'an administrative action');
    const outcome = await proposeOwn({ kind: 'note-action', by, ...shown, node, joins });
    switch (outcome.kind) {
      case 'applied':
        if (!outcome.result.ok) return { kind: 'refused', code: outcome.result.code };
        return outcome.result.receipt.kind === 'action-noted'
          ? { kind: 'begun', number: outcome.result.receipt.action }
          : { kind: 'refused', code: 'INTERNAL' };
      case 'refused':
        return outcome.code === 'LOW_SPACE'
          ? { kind: 'unrecorded' }
          : { kind: 'refused', code: outcome.code };
      case 'unknown':
        // The record may exist, but the action does not run.
        return { kind: 'refused', code: 'UNAVAILABLE' };
      default:
        return unreachable(outcome);
    }
  }

  /** `done`, or a code of the error table. */
  async end(begun: Begun, outcome: string): Promise<void> {
    if (begun.kind !== 'begun') return;
    const action = begun.number;
    const { clock, logger, proposeOwn } = this.#options;
    const recorded = proposeOwn({ kind: 'note-outcome', action, outcome }).then((answer) => {
      if (answer.kind !== 'applied')
        logger.warn({ action, outcome }, 'the outcome of an action is not noted');
    });
    await atMost(clock, endMs, recorded);
  }
}

type Outcome =
  { readonly kind: 'done' | 'unknown' } | { readonly kind: 'rejection'; readonly code: ErrorCode };

/** Runs a single action with its record. Throws `CodedError` when it cannot be recorded. */
export async function recorded<Result extends Outcome>(
  auditLog: AuditLog,
  by: ActionActor,
  action: Action,
  run: () => Promise<Result>,
): Promise<Result> {
  const begun = await auditLog.begin(by, action);
  if (begun.kind === 'refused') throw new CodedError(begun.code);
  const result = await run();
  const outcome = result.kind === 'unknown' ? 'UNKNOWN_OUTCOME' : result.kind;
  await auditLog.end(begun, result.kind === 'rejection' ? result.code : outcome);
  return result;
}

/** Records every request of the scope that changes something or has `actionOf`. `actorOf` names the authenticated actor. */
export function auditRequests(
  scope: FastifyInstance,
  auditLog: AuditLog,
  actorOf: (request: FastifyRequest) => ActionActor,
): void {
  const recorded = new WeakMap<FastifyRequest, Begun>();
  scope.addHook('preHandler', async (request) => {
    const isRead = request.method === 'GET' || request.method === 'HEAD';
    if (isRead && request.routeOptions.config.actionOf === undefined) return;
    const begun = await auditLog.begin(actorOf(request), actionOf(request));
    if (begun.kind === 'refused') throw new CodedError(begun.code);
    recorded.set(request, begun);
  });
  scope.addHook('onSend', async (request, reply, payload) => {
    const begun = recorded.get(request);
    if (begun !== undefined) await auditLog.end(begun, outcomeOf(reply.statusCode, payload));
  });
}

function actionOf(request: FastifyRequest): Action {
  const { config, url = request.url } = request.routeOptions;
  return config.actionOf?.(request.body) ?? { action: url.replace(/^.*\/admin\//, ''), subject: '' };
}

function outcomeOf(status: number, payload: unknown): string {
  if (status < 300) return 'done';
  const [, code] = /"code":"([A-Z_]{1,64})"/.exec(typeof payload === 'string' ? payload : '') ?? [];
  return code ?? `HTTP ${status}`;
}
