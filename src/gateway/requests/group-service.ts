/** Requests about groups that no command alone carries out: a group's password ends here, as a user's does in `authentication.ts`. */

import { CodedError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { groupKey } from '../../chat/accounts/attempts.ts';
import type { Command } from '../../chat/commands/registry.ts';
import type { Numbering } from '../../chat/vocabulary/types.ts';
import type { ChatView, GroupView } from '../../chat/vocabulary/view.ts';
import type { GroupRequest } from '../../protocol/operations.ts';
import type { Reply } from '../../protocol/requests.ts';
import type { AddressLimits } from '../connections/address-limits.ts';
import type { ConnectionContext } from '../connections/context.ts';
import type { Hasher } from '../secrets/hasher.ts';
import { hashSecret } from '../secrets/identifiers.ts';
import { normalisedPassword } from '../secrets/passwords.ts';
import type { Propose } from './authentication.ts';
import { type GuessLimiter, limitedText } from './guess-limiter.ts';
import { preparedName } from './name-preparation.ts';
import type { Policy } from './policy.ts';
import { answeredAs, type Rejection, registrationLimited, rejection } from './replies.ts';

export interface GroupServiceOptions {
  readonly view: ChatView;
  readonly hasher: Pick<Hasher, 'hash' | 'verify'>;
  readonly policy: Policy;
  readonly guard: Pick<GuessLimiter, 'run'>;
  readonly addresses: Pick<AddressLimits, 'register'>;
  readonly barrier: () => Promise<void>;
  readonly propose: Propose;
}

type Request<Op> = Extract<GroupRequest, { op: Op }>;
export type HandledGroupRequest = Request<
  'create-group' | 'set-group-password' | 'join-group' | 'announce-group'
>;

export class GroupService {
  readonly #options: GroupServiceOptions;

  constructor(options: GroupServiceOptions) {
    this.#options = options;
  }

  /** Rejects with `CodedError`. */
  async change(
    context: ConnectionContext,
    request: HandledGroupRequest,
    numbering: Numbering | null,
  ): Promise<Reply> {
    if (request.group.length > limits.groupNameMaxChars) return rejection('BAD_GROUP_NAME');
    const command = await this.#command(context, request, numbering);
    if (command.kind === 'rejection') return command;
    return answeredAs(request.op, await this.#options.propose(context, command, numbering));
  }

  async admit(
    context: ConnectionContext,
    request: AdmissionRequest,
    numbering: Numbering | null,
  ): Promise<Reply> {
    return answeredAs(request.op, await this.#options.propose(context, admissionOf(request), numbering));
  }

  #command(
    context: ConnectionContext,
    request: HandledGroupRequest,
    numbering: Numbering | null,
  ): Command | Rejection | Promise<Command | Rejection> {
    switch (request.op) {
      case 'create-group':
      case 'set-group-password':
        return this.#withHash(context, request);
      case 'join-group':
        return this.#join(context, request, numbering);
      case 'announce-group':
        return this.#announce(context, request);
    }
  }

  /** A new group counts as a registration does, or a stranger could use up all the groups that there may be. */
  #announce(
    { identity, address }: ConnectionContext,
    { group: name, host, port }: Request<'announce-group'>,
  ): Command | Rejection {
    const { view, policy, addresses } = this.#options;
    if (identity === null && !policy.publicRegistry) return rejection('AUTH_REQUIRED');
    const known = view.groupByName(name)?.address;
    const isKnown = known?.host === host && known.port === port;
    const waitMs = isKnown ? null : addresses.register(address);
    if (waitMs !== null) return registrationLimited(waitMs);
    return { kind: 'announce-group', name, address: { host, port } };
  }

  async #withHash(
    context: ConnectionContext,
    request: Request<'create-group' | 'set-group-password'>,
  ): Promise<Command | Rejection> {
    const passwordHash = await this.#hash(context, request.password);
    if (passwordHash === undefined) return rejection('TOO_LONG');
    const fields = { name: request.group, passwordHash };
    const isPrivate = request.op === 'create-group' && request.private === true;
    return isPrivate
      ? { kind: 'create-group', ...fields, visibility: 'private' }
      : { kind: request.op, ...fields };
  }

  async #join(
    context: ConnectionContext,
    request: Request<'join-group'>,
    numbering: Numbering | null,
  ): Promise<Command | Rejection> {
    const { view, barrier } = this.#options;
    await barrier();
    const group = view.groupFor(context.identity?.account ?? null, request.group);
    const common = { kind: 'join-group', name: request.group, create: request.create === true } as const;
    if (group === undefined) {
      const passwordHash = common.create ? await this.#hash(context, request.password) : null;
      return passwordHash === undefined ? rejection('TOO_LONG') : { ...common, seen: null, passwordHash };
    }
    const credential = await this.#prove(context, group, request.password);
    // A numbered request, or one with a key, may be a retry of the one that let it in: the state must be asked.
    if (credential === 0 && numbering === null && !context.mayRepeat)
      return rejection('GROUP_PASSWORD_WRONG');
    return { ...common, seen: { group: group.id, credential }, passwordHash: null };
  }

  /** The credential that was proven, 0 when it was not. Members and visitors of an open group have nothing to prove. */
  async #prove(context: ConnectionContext, group: GroupView, password: string | undefined): Promise<number> {
    const { hasher, guard } = this.#options;
    const { passwordHash, credential, id } = group;
    const account = context.identity?.account;
    if (passwordHash === null || (account !== undefined && group.includes(account))) return credential;
    const normal = password === undefined ? null : normalisedPassword(password);
    if (account === undefined || normal === null) return 0;
    const verdict = await guard.run(groupKey(id, account), () => hasher.verify(passwordHash, normal));
    if (verdict.kind === 'limited') throw new CodedError('RATE_LIMITED', limitedText(verdict));
    return verdict.kind === 'right' ? credential : 0;
  }

  /** Null without a password; undefined when it is too long. A stranger, whom the state will refuse, costs no hash. */
  async #hash(
    { identity }: ConnectionContext,
    password: string | undefined,
  ): Promise<string | null | undefined> {
    if (password === undefined || password === '') return null;
    if (identity === null) return unusableHash;
    const normal = normalisedPassword(password);
    return normal === null ? undefined : this.#options.hasher.hash(normal);
  }
}

type AdmissionRequest = Request<'create-group-link' | 'join-by-link' | 'open-conversation'>;

const dayMs = 24 * 3_600_000;

/** Only the hash of a link's code enters the log. */
function admissionOf(request: AdmissionRequest): Command {
  switch (request.op) {
    case 'create-group-link': {
      const { group: name, code, days = 7 } = request;
      return { kind: request.op, name, codeHash: hashSecret(code), lifetimeMs: days * dayMs };
    }
    case 'join-by-link':
      return { kind: request.op, conversation: request.conversation, codeHash: hashSecret(request.code) };
    case 'open-conversation':
      return { kind: request.op, users: request.users.match(/[^\s,]+/g)?.map(preparedName) ?? [] };
  }
}

/** Of no password. */
const unusableHash = '-';
