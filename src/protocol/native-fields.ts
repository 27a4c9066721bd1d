/** The fields of each frame of the native protocol. A name like `__proto__` has no entry and is refused like any unknown key. */
import {
  type IntegerOptions,
  KindGuard,
  type StringOptions,
  type TProperties,
  type TSchema,
  Type,
} from '@sinclair/typebox';
import type { Change } from './operations/operation.ts';
import { hash, natural, positive, sessionName, text } from './operations/schemas.ts';
import { changeOperations, readOperations } from './operations.ts';

export interface Field {
  readonly isRequired: boolean;
  readonly test: (value: unknown) => boolean;
  /** Completes "<key> must be …". */
  readonly is: string;
}

/** What is said between client and node, and is no request. */
const connectionFrames = {
  hello: {
    v: positive,
    session: sessionName,
    secret: hash,
    after: Type.Optional(natural),
    client: Type.Optional(Type.String({ pattern: '^[^]{0,128}$' })),
  },
  ack: { index: natural },
  read: { conversation: text, sequence: positive },
  ping: {},
  unsubscribe: {},
};

/** Operation → key → field, `op` left out. */
export const fieldsOf: ReadonlyMap<unknown, ReadonlyMap<string, Field>> = new Map([
  ...Object.entries(connectionFrames).map(([op, properties]) => [op, fieldsIn(properties)] as const),
  ...requestFields(changeOperations, { n: positive, low: positive }),
  ...requestFields(readOperations, { q: natural }),
]);

function requestFields(operations: Readonly<Record<string, Change>>, common: TProperties) {
  return Object.entries(operations)
    .filter(([, { isLineOnly }]) => isLineOnly !== true)
    .map(([op, { fields, lineFields = [] }]) => {
      const known = Object.entries({ ...common, ...fields }).filter(([key]) => !lineFields.includes(key));
      return [op, fieldsIn(Object.fromEntries(known))] as const;
    });
}

function fieldsIn(properties: TProperties): ReadonlyMap<string, Field> {
  return new Map(
    Object.entries(properties).map(([key, schema]) => {
      return [key, { ...checkOf(schema), isRequired: !KindGuard.IsOptional(schema) }];
    }),
  );
}

type Check = Omit<Field, 'isRequired'>;

/** Of a text only its form is checked: a length has codes of its own, which the gateway and `apply` give. */
function checkOf(schema: TSchema): Check {
  if (KindGuard.IsBoolean(schema))
    return { test: (value) => typeof value === 'boolean', is: 'true or false' };
  if (KindGuard.IsInteger(schema)) return integerCheck(schema);
  if (KindGuard.IsString(schema)) return textCheck(schema);
  if (KindGuard.IsUnion(schema)) {
    const isNullable = schema.anyOf.length === 2 && schema.anyOf.some(KindGuard.IsNull);
    const [value] = schema.anyOf;
    if (isNullable && value !== undefined) {
      const { test, is } = checkOf(value);
      return { test: (given) => given === null || test(given), is: `${is} or null` };
    }
  }
  throw new Error(`the native protocol has no such field: ${JSON.stringify(schema)}`);
}

function integerCheck({ minimum = 0, maximum = Number.MAX_SAFE_INTEGER }: IntegerOptions): Check {
  const [min, max] = [Number(minimum), Number(maximum)];
  const least = min === 1 ? 'a positive integer' : 'an integer, 0 or more';
  return {
    test: (value) => Number.isSafeInteger(value) && Number(value) >= min && Number(value) <= max,
    is: max === Number.MAX_SAFE_INTEGER ? least : `an integer from ${min} to ${max}`,
  };
}

function textCheck({ pattern, enum: values }: StringOptions): Check {
  if (Array.isArray(values))
    return { test: (value) => values.includes(value), is: `one of ${values.join(', ')}` };
  if (pattern === undefined) return { test: (value) => typeof value === 'string', is: 'a text' };
  const form = new RegExp(pattern);
  const [, length = ''] = /\{(?:0,)?(\d+)\}/.exec(pattern) ?? [];
  return {
    test: (value) => typeof value === 'string' && form.test(value),
    is: pattern.includes('0-9a-f')
      ? `${length} hexadecimal digits`
      : `a text of at most ${length} characters`,
  };
}
