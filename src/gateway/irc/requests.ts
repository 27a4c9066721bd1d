import { randomBytes } from 'node:crypto';
import { CodedError, errorTable } from '../../base/errors.ts';
import type { ChangeRequest } from '../../protocol/operations.ts';
import type { Reply, Success } from '../../protocol/requests.ts';
import { ConnectionContext } from '../connections/context.ts';
import { scopeFault } from '../requests/scopes.ts';
import type { Network } from './network.ts';
import type { Refusals } from './refusals.ts';

/** How long a request with an unknown outcome is repeated. */
export const retryMs = 10_000;
const retryPauseMs = 100;

/** The replicated session of one login. Its requests are numbered, so each takes effect once through a change of leader. One runs at a time. */
export class Requests {
  readonly session = randomBytes(16).toString('hex');
  readonly context: ConnectionContext;
  /** No secret has this hash, so nobody can resume the session. */
  readonly #secretHash = randomBytes(32).toString('hex');
  readonly #network: Network;
  #sequence = 0;

  constructor(network: Network, address: string | null) {
    this.#network = network;
    this.context = new ConnectionContext(this.session, address);
  }

  /** Rejects with the error that `refusals` chooses, or else with `CodedError`. */
  async change(request: ChangeRequest, refusals?: Refusals): Promise<Success> {
    if (this.#network.outage.isDown) throw new CodedError('UNAVAILABLE');
    const reply = await this.#execute(request);
    if (reply.kind === 'receipt') return reply.value;
    if (reply.kind === 'unknown') throw new CodedError('UNKNOWN_OUTCOME');
    throw refusals?.(reply.code, reply.text) ?? new CodedError(reply.code, reply.text);
  }

  /** For what reaches other people without a request. Throws `CodedError`. */
  requireSendScope(): void {
    const fault = scopeFault(this.context.identity, 'send');
    if (fault !== null) throw new CodedError(fault.code, fault.text);
  }

  /** Logs out, or deletes a guest. One attempt suffices: sessions and guests expire. */
  async end(): Promise<void> {
    const { view, service } = this.#network;
    const account = view.accountById(this.context.identity?.account ?? 0);
    if (account === undefined) return;
    service.accounts.release(account.id);
    await this.#execute(
      account.kind === 'guest' ? { op: 'delete', user: account.name } : { op: 'logout' },
      0,
    );
    this.context.identity = null;
  }

  async #execute(request: ChangeRequest, patienceMs = retryMs): Promise<Reply> {
    const { clock, service } = this.#network;
    this.#sequence += 1;
    const sequence = this.#sequence;
    const numbering = { session: this.session, secretHash: this.#secretHash, sequence, lowest: sequence };
    const first = await service.execute(this.context, request, numbering);
    const deadlineMs = clock.monotonicMs() + patienceMs;
    while (first.kind === 'unknown' && clock.monotonicMs() < deadlineMs) {
      await new Promise<void>((resolve) => clock.after(retryPauseMs, resolve));
      const reply = await service.execute(this.context, request, numbering);
      // A retry that is turned away says nothing about the first attempt.
      if (reply.kind === 'receipt' || (reply.kind === 'rejection' && !errorTable[reply.code].retry))
        return reply;
    }
    return first;
  }
}

/** Makes the view current. Rejects with `CodedError` UNAVAILABLE, at once during a known outage. */
export async function passBarrier({ outage, service }: Network): Promise<void> {
  if (outage.isDown) throw new CodedError('UNAVAILABLE');
  await service.barrier();
}
