/**
 * How an operation is declared: what may be asked, what is answered, and what an access token needs for it. The types of requests and
 * answers, the checks of the native protocol, the HTTP routes and their document follow from it.
 */
import type { Static, TObject, TProperties } from '@sinclair/typebox';
import type { ErrorCode } from '../../base/errors.ts';
import type { MessageReference } from '../../chat/vocabulary/amendment-types.ts';
import type { TokenScope } from '../../chat/vocabulary/token-types.ts';

/** `any`: every token. `login`: no token, since the operation would let one reach beyond its scopes or its lifetime. */
export type RequiredScope = TokenScope | 'any' | 'login';

type Immutable<Value> = Value extends object
  ? { readonly [Key in keyof Value]: Immutable<Value[Key]> }
  : Value;

/** The object that has these properties. */
export type DataOf<Properties extends TProperties> = Immutable<Static<TObject<Properties>>>;

export type Tag =
  | 'accounts'
  | 'sessions'
  | 'conversations'
  | 'groups'
  | 'files'
  | 'people'
  | 'administration'
  | 'search'
  | 'bots';

/** The operation over HTTP. Fields that the path does not name are taken from the query of a GET, else from the body. */
export interface HttpRoute {
  /** Below `/api/v1`. `:conversation` takes an id or an address, and fills `conversation`, `to` or `with`. */
  readonly route: `${'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE'} /${string}`;
  readonly operationId: string;
  readonly tag: Tag;
  readonly summary: string;
  readonly description?: string;
  /** Default 200. With 204 nothing is answered. */
  readonly status?: 201 | 204;
  /** Beside those that every operation may end with. */
  readonly errors?: readonly ErrorCode[];
  /** No login is needed. */
  readonly open?: true;
  /** A change takes an `Idempotency-Key` unless it says false. */
  readonly repeatable?: false;
  /** Fields that are declared more narrowly over HTTP. */
  readonly fields?: TProperties;
  /** Fields that the route does not take. */
  readonly without?: readonly string[];
  /** Fields whose value the route implies. */
  readonly implied?: Readonly<Record<string, boolean>>;
}

export interface Operation<
  Fields extends TProperties = TProperties,
  Answer extends TProperties | null = TProperties | null,
> {
  readonly scope: RequiredScope;
  readonly fields: Fields;
  /** Null: answered as a login. */
  readonly answer: Answer;
  readonly http?: HttpRoute | readonly HttpRoute[];
}

/** Numbered on the native protocol, so that a retry is recognised. */
export interface Change<
  Fields extends TProperties = TProperties,
  Answer extends TProperties | null = TProperties | null,
> extends Operation<Fields, Answer> {
  /** Later requests of the connection wait for it: it decides who is asking, or takes long to prepare. */
  readonly isExclusive?: true;
  /** Asked by line dialects only: the native protocol does not know it. */
  readonly isLineOnly?: true;
  /** The same for single fields. */
  readonly lineFields?: readonly string[];
}

/**
 * The command that carries out a request, or the code of a refusal that needs no log entry. The gateway checks that it is a `Command`: a reference
 * to that type would pull the state machine into the types of the client library.
 */
type CommandOrCode<Made> = Made | ErrorCode;
interface AnyCommand {
  readonly kind: string;
}

/** A change that one command carries out. */
export interface CommandChange<
  Fields extends TProperties,
  Answer extends TProperties,
  Made extends AnyCommand,
> extends Change<Fields, Answer> {
  readonly command: (request: DataOf<Fields>) => CommandOrCode<Made>;
}

/** A change of a message. The gateway looks the message up by `conversation` and `sequence`. */
export interface Amendment<Fields extends TProperties, Answer extends TProperties, Made extends AnyCommand>
  extends Change<Fields, Answer> {
  readonly amend: (request: DataOf<Fields>, message: MessageReference) => CommandOrCode<Made>;
}

/** Returns its argument, with the type of the request inferred from `fields`. */
export function change<
  const Fields extends TProperties,
  const Answer extends TProperties,
  const Made extends AnyCommand,
>(operation: CommandChange<Fields, Answer, Made>): CommandChange<Fields, Answer, Made> {
  return operation;
}

export function amendment<
  const Fields extends TProperties,
  const Answer extends TProperties,
  const Made extends AnyCommand,
>(operation: Amendment<Fields, Answer, Made>): Amendment<Fields, Answer, Made> {
  return operation;
}
