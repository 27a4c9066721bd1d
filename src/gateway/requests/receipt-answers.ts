/** Turns receipts of `apply` into answers. A receipt of a login or logout also changes the identity of the connection. */
import { groupMark, lobbyName } from '../../base/addresses.ts';
import { unreachable } from '../../base/assert.ts';
import { CodedError } from '../../base/errors.ts';
import type { HookReceipt } from '../../chat/vocabulary/hook-types.ts';
import type { TokenReceipt } from '../../chat/vocabulary/token-types.ts';
import type { AccountReceipt, ConversationId, Receipt } from '../../chat/vocabulary/types.ts';
import type { ChatView } from '../../chat/vocabulary/view.ts';
import type { Success } from '../../protocol/requests.ts';
import type { ConnectionContext, Identity } from '../connections/context.ts';

export class ReceiptAnswers {
  readonly #view: ChatView;
  readonly #presence: { isOnline(account: number): boolean };

  constructor(view: ChatView, presence: { isOnline(account: number): boolean }) {
    this.#view = view;
    this.#presence = presence;
  }

  of(context: ConnectionContext, receipt: Receipt): Success {
    switch (receipt.kind) {
      case 'registered':
        return { op: 'register', user: receipt.name };
      case 'logged-in':
      case 'guest-entered':
        return this.#logIn(context, { account: receipt.account, name: receipt.name });
      case 'logged-out':
        context.identity = null;
        return { op: 'logout' };
      case 'account-deleted':
        context.identity = null;
        return { op: 'delete', user: receipt.name };
      case 'sent':
        return this.#sent(receipt);
      case 'amended': {
        // `answeredAs` sets the operation; the same for groups.
        const { kind: _kind, ...value } = receipt;
        return { op: 'edit', ...value };
      }
      case 'group-created':
      case 'group-announced':
      case 'group-joined':
      case 'group-left':
      case 'group-visited':
      case 'group-changed':
      case 'member-removed':
      case 'group-deleted':
        return { op: 'join-group', group: receipt.name, conversation: receipt.group };
      case 'token-created':
      case 'token-revoked':
      case 'token-entered':
        return this.#tokenSuccess(context, receipt);
      case 'hook-created':
      case 'hook-removed':
      case 'hook-resumed':
        return hookSuccess(receipt);
      // Receipts of commands that no request proposes.
      case 'retained':
      case 'imported':
      case 'action-noted':
      case 'session-derived':
      case 'upload-leased':
      case 'upload-cancelled':
      case 'cursors-advanced':
        throw new CodedError('INTERNAL');
      default:
        return accountSuccess(receipt);
    }
  }

  /** Throws `CodedError` if the session has ended since: it still repeats its receipts, but they must give no access. */
  #logIn(context: ConnectionContext, identity: Identity): Success {
    if (context.session !== null && this.#view.session(context.session) === undefined)
      throw new CodedError('SESSION_EXPIRED');
    context.identity = identity;
    return { op: 'login', user: identity.name };
  }

  #tokenSuccess(context: ConnectionContext, receipt: TokenReceipt): Success {
    switch (receipt.kind) {
      case 'token-created':
        return { op: 'create-token', id: receipt.token, expiresMs: receipt.expiresMs };
      case 'token-revoked':
        return { op: 'revoke-token', id: receipt.token };
      case 'token-entered': {
        const { account, name, token: id } = receipt;
        // A token that was revoked meanwhile has no scopes.
        const token = this.#view.token(id) ?? { id, scopes: [] };
        return this.#logIn(context, { account, name, token });
      }
      default:
        unreachable(receipt);
    }
  }

  #sent(receipt: Extract<Receipt, { kind: 'sent' }>): Success {
    const { conversation, to, sequence, index, number, sentMs } = receipt;
    const name = to === null ? this.#nameOfMany(conversation) : (this.#view.accountById(to)?.name ?? '');
    const online = to === null || this.#presence.isOnline(to);
    // On the path of every message: spreading objects costs a hundred times as much.
    return { op: 'send', conversation, sequence, index, number, sentMs, to: name, online };
  }

  #nameOfMany(conversation: ConversationId): string {
    const group = this.#view.conversation(conversation);
    return groupMark + (group?.kind === 'group' ? group.name : lobbyName);
  }
}

function hookSuccess({ kind, hook: id }: HookReceipt): Success {
  switch (kind) {
    case 'hook-created':
      // `HookService` adds the secret.
      return { op: 'create-hook', id, secret: '' };
    case 'hook-removed':
      return { op: 'remove-hook', id };
    case 'hook-resumed':
      return { op: 'resume-hook', id };
  }
}

function accountSuccess(receipt: Exclude<AccountReceipt, { kind: 'guest-entered' }>): Success {
  switch (receipt.kind) {
    case 'password-changed':
      return { op: 'change-password' };
    // `answeredAs` sets the operation.
    case 'noted':
    case 'profile-set':
      return { op: 'set-profile' };
    case 'bearer-registered':
      throw new CodedError('INTERNAL');
    default:
      unreachable(receipt);
  }
}
