/** All requests and their outcomes, for the summary and for `checkers/refusals.ts`. */
import type { Session } from '../../src/client/types.ts';
import type { Answer, LostSession, RequestedOperation } from '../checkers/refusals.ts';
import type { Tally } from './tally.ts';
import type { World } from './world.ts';

/** The part that all kinds of replies have in common. */
type ReplySummary =
  { readonly kind: 'receipt' | 'unknown' } | { readonly kind: 'rejection'; readonly code: Answer['outcome'] };

export class Answers {
  readonly all: Answer[] = [];
  readonly lostSessions: LostSession[] = [];
  /** Requests without an answer, including those of killed clients. */
  readonly open = new Set<Pick<Answer, 'through' | 'requestedAtMs'>>();
  readonly #world: World;
  readonly #outcomes: Tally;

  constructor(world: World, outcomes: Tally) {
    this.#world = world;
    this.#outcomes = outcomes;
  }

  /** `endedItself`: the client may have ended the session by deleting its account. */
  recordLostSession(client: string, endedItself: boolean): void {
    this.#outcomes.add('session lost');
    if (!endedItself) this.lostSessions.push({ client, atMs: this.#world.nowMs });
  }

  /**
   * Records a request. The returned function records its outcome, and is never called if the client is killed first. `session` returns the
   * client's current session; omit it for line clients.
   */
  recordRequest(
    client: string,
    op: RequestedOperation,
    session?: () => Session,
  ): (reply: ReplySummary) => void {
    const through = session === undefined ? 'line' : 'library';
    const request = { op, through, requestedAtMs: this.#world.nowMs } as const;
    const originalSession = session?.();
    this.open.add(request);
    return (reply) => {
      const outcome = reply.kind === 'rejection' ? reply.code : reply.kind;
      const inNextSession = session?.() !== originalSession;
      this.open.delete(request);
      this.#outcomes.add(`${through === 'line' ? 'line, ' : ''}${op}: ${outcome}`);
      this.all.push({ ...request, client, inNextSession, outcome, atMs: this.#world.nowMs });
    };
  }
}
