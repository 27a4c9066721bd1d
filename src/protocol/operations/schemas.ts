/**
 * Schemas that several operations share. Lengths of texts bind requests over HTTP; other protocols get the code that the gateway or `apply`
 * gives.
 */
import { type TProperties, type TSchema, Type } from '@sinclair/typebox';
import { limits } from '../../base/limits.ts';

/** An object with these properties and no others, in a request as in an answer. */
export function closed<Properties extends TProperties>(
  properties: Properties,
  options: { readonly description?: string; readonly $id?: string } = {},
) {
  return Type.Object(properties, { additionalProperties: false, ...options });
}

export function nullable<Schema extends TSchema>(schema: Schema) {
  return Type.Union([schema, Type.Null()]);
}

export const text = Type.String();
export const flag = Type.Boolean();
export const positive = Type.Integer({ minimum: 1 });
export const natural = Type.Integer({ minimum: 0 });
export const userName = Type.String({ minLength: 1, maxLength: limits.emailChars });
/** Its length in bytes is the gateway's to judge, which says so in its own code. */
export const password = Type.String({ maxLength: 2 * limits.passwordBytes });
export const sequence = Type.Integer({ minimum: 1, description: '1, 2, 3 … in the conversation' });
export const time = Type.Integer({ description: 'milliseconds since 1970-01-01 UTC' });
export const sessionName = Type.String({ pattern: '^[0-9a-f]{32}$' });
export const sessionSecret = Type.String({ pattern: '^[0-9a-f]{64}$' });
/** SHA-256 in lower case. */
export const hash = Type.String({ pattern: '^[0-9a-f]{64}$' });

/** Of a read: from what the answering node has, without asking the others; labelled. */
export const staleness = {
  stale: Type.Optional(
    Type.Boolean({
      description:
        'Answer from what this node has, at most two seconds old; labelled with `Conclave-Stale: true`.',
    }),
  ),
};

/** Of a list by name: at most so many, behind a name. All without it. */
export const namePage = { limit: Type.Optional(positive), after: Type.Optional(text) };

/** The same over HTTP, where a list has an end. */
export const httpNamePage = {
  limit: Type.Optional(Type.Integer({ minimum: 1, maximum: 1_000, default: 100 })),
  after: Type.Optional(
    Type.String({ maxLength: limits.emailChars, description: 'The last name of the page before.' }),
  ),
};

/** Absent instead of false. */
export const mark = Type.Optional(Type.Literal(true));

export function oneOf<const Value extends string>(values: readonly Value[], description: string) {
  return Type.Unsafe<Value>(Type.String({ enum: values, description }));
}

export const reason = Type.Optional(Type.String({ maxLength: limits.reasonChars }));

/** The command with the reason of its request, if that has one. */
export function withReason<const Made extends object>(
  command: Made,
  given = '',
): (Made & { readonly reason?: string }) | 'TOO_LONG' {
  if (given.length > limits.reasonChars) return 'TOO_LONG';
  return given === '' ? command : { ...command, reason: given };
}
