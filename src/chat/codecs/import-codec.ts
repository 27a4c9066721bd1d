/** Encodes records of an import as JSON: they have many shapes. */

import type { ImportedDelivery, ImportedMembership, ImportRecord } from '../vocabulary/import-types.ts';
import type { MessageBody } from '../vocabulary/types.ts';
import { MalformedBytes } from './bytes.ts';
import type { Field } from './fields.ts';

export const importedRecord: Field<ImportRecord> = {
  write: (writer, record) => writer.text(JSON.stringify(record)),
  read(reader) {
    try {
      return recordOf(JSON.parse(reader.text()));
    } catch (error) {
      throw error instanceof SyntaxError ? new MalformedBytes('no record of an import') : error;
    }
  },
  texts: () => [],
};

/** Copies the known fields. Null when the value is not a record of this version. */
export function toImportRecord(value: unknown): ImportRecord | null {
  try {
    return recordOf(value);
  } catch (error) {
    if (error instanceof MalformedBytes) return null;
    throw error;
  }
}

function recordOf(value: unknown): ImportRecord {
  const fields = new Fields(value);
  const kind = fields.text('kind');
  switch (kind) {
    case 'account':
      return {
        kind,
        accountKind: fields.oneOf('accountKind', ['member', 'bearer']),
        uuid: fields.text('uuid'),
        name: fields.text('name'),
        displayName: fields.textOrNull('displayName'),
        email: fields.textOrNull('email'),
        passwordHash: fields.text('passwordHash'),
        createdMs: fields.integer('createdMs'),
        sent: fields.integer('sent'),
      };
    case 'deleted-account':
      return { kind, uuid: fields.text('uuid') };
    case 'group': {
      const address = fields.inner('address');
      return {
        kind,
        name: fields.text('name'),
        ...(fields.has('alias') ? { alias: fields.text('alias') } : {}),
        owner: fields.integerOrNull('owner'),
        passwordHash: fields.textOrNull('passwordHash'),
        createdMs: fields.integer('createdMs'),
        address: address === null ? null : { host: address.text('host'), port: address.integer('port') },
        ...(fields.has('visibility')
          ? { visibility: fields.oneOf('visibility', ['public', 'private', 'unnamed']) }
          : {}),
        ...(fields.has('origin') ? { origin: fields.text('origin') } : {}),
      };
    }
    case 'direct': {
      const [first, second] = fields.integers('ends');
      if (first === undefined || second === undefined)
        throw new MalformedBytes('a conversation has two ends');
      return { kind, ends: [first, second], places: fields.list('places').map(membershipOf) };
    }
    case 'member':
      return {
        kind,
        conversation: fields.text('conversation'),
        place: membershipOf(fields.required('place')),
      };
    case 'message':
      return { kind, ...envelopeOf(fields), number: fields.integer('number'), ...contentOf(fields) };
    case 'file':
      return { kind, manifest: fields.text('manifest'), bytes: fields.integer('bytes') };
    case 'kept':
      return {
        kind,
        conversation: fields.text('conversation'),
        ageMs: fields.integerOrNull('ageMs'),
        first: fields.integer('first'),
      };
    case 'amended':
      return {
        kind,
        conversation: fields.text('conversation'),
        sequence: fields.integer('sequence'),
        deleted: fields.flag('deleted'),
        editedMs: fields.integer('editedMs'),
        reactions: reactionsOf(fields),
      };
    case 'receipt':
      return {
        kind,
        from: fields.integer('from'),
        number: fields.integer('number'),
        to: fields.integer('to'),
        conversation: fields.text('conversation'),
        sequence: fields.integer('sequence'),
        due: fields.flag('due'),
      };
    case 'profile':
      return {
        kind,
        account: fields.integer('account'),
        statusText: fields.text('statusText'),
        statusEmoji: fields.text('statusEmoji'),
        quietUntilMs: fields.integer('quietUntilMs'),
        picture: fields.text('picture'),
      };
    case 'details':
      return {
        kind,
        conversation: fields.text('conversation'),
        topic: fields.text('topic'),
        topicBy: fields.integerOrNull('topicBy') ?? 0,
        topicMs: fields.integer('topicMs'),
        description: fields.text('description'),
        moderators: fields.integers('moderators'),
      };
    case 'pin':
      return {
        kind,
        ...positionOf(fields),
        by: fields.integerOrNull('by') ?? 0,
        pinnedMs: fields.integer('pinnedMs'),
      };
    case 'thread':
      return {
        kind,
        ...positionOf(fields),
        followers: fields
          .list('followers')
          .map((each) => ({ account: each.integer('account'), read: each.integer('read') })),
      };
    case 'preferences':
      return {
        kind,
        conversation: fields.text('conversation'),
        account: fields.integer('account'),
        notify: fields.oneOf('notify', ['default', 'all', 'mentions', 'none']),
        favourite: fields.flag('favourite'),
        section: fields.text('section'),
        hiddenAt: fields.integer('hiddenAt'),
        unreadFrom: fields.integer('unreadFrom'),
      };
    case 'origin':
      return {
        kind,
        origin: fields.text('origin'),
        account: fields.integerOrNull('account') ?? 0,
        conversation: fields.textOrNull('conversation') ?? '',
        members: fields.integers('members'),
      };
    case 'post':
      return {
        kind,
        ticket: fields.integer('ticket'),
        after: fields.integer('after'),
        ...envelopeOf(fields),
        ...contentOf(fields),
        ...(fields.has('delivery') ? { delivery: deliveryOf(fields.required('delivery')) } : {}),
      };
    case 'revision':
      return {
        kind,
        ...positionOf(fields),
        by: fields.integer('by'),
        text: fields.textOrNull('text'),
        editedMs: fields.integer('editedMs'),
        reactions: reactionsOf(fields),
      };
    case 'seen':
      return {
        kind,
        conversation: fields.text('conversation'),
        first: fields.integer('first'),
        last: fields.integer('last'),
      };
    default:
      throw new MalformedBytes(`unknown record ${kind}`);
  }
}

function positionOf(fields: Fields) {
  return { conversation: fields.text('conversation'), sequence: fields.integer('sequence') };
}

function envelopeOf(fields: Fields) {
  const { conversation, sequence } = positionOf(fields);
  return { conversation, sequence, from: fields.integer('from'), to: fields.integerOrNull('to') };
}

function contentOf(fields: Fields) {
  return {
    replyTo: fields.integerOrNull('replyTo'),
    body: bodyOf(fields.required('body')),
    sentMs: fields.integer('sentMs'),
    ...(fields.has('inThread') && fields.flag('inThread') ? { inThread: true as const } : {}),
    ...(fields.has('stepsBack') && fields.flag('stepsBack') ? { stepsBack: true as const } : {}),
  };
}

function deliveryOf(fields: Fields): ImportedDelivery {
  return { number: fields.integer('number'), state: fields.oneOf('state', ['pending', 'due', 'confirmed']) };
}

function reactionsOf(fields: Fields) {
  return fields
    .list('reactions')
    .map((each) => ({ reaction: each.text('reaction'), accounts: each.integers('accounts') }));
}

function membershipOf(fields: Fields): ImportedMembership {
  return {
    account: fields.integer('account'),
    joinedBehind: fields.integer('joinedBehind'),
    delivered: fields.integer('delivered'),
    read: fields.integer('read'),
    singles: fields.integers('singles'),
  };
}

function bodyOf(fields: Fields): MessageBody {
  const kind = fields.oneOf('kind', ['text', 'file']);
  if (kind === 'text') {
    const text = fields.text('text');
    if (fields.has('via')) return { kind, text, via: fields.text('via') };
    return fields.has('manner')
      ? { kind, text, manner: fields.oneOf('manner', ['notice', 'action']) }
      : { kind, text };
  }
  const file = fields.required('file');
  const about = { name: file.text('name'), type: file.text('type') };
  return { kind, file: { ...about, bytes: file.integer('bytes'), manifest: file.text('manifest') } };
}

/** Typed access to a JSON object. Throws `MalformedBytes` when a field has another type. */
class Fields {
  readonly #value: Readonly<Record<string, unknown>>;

  constructor(value: unknown) {
    if (typeof value !== 'object' || value === null || Array.isArray(value))
      throw new MalformedBytes('no object');
    this.#value = value as Readonly<Record<string, unknown>>;
  }

  #field(key: string): unknown {
    return Object.hasOwn(this.#value, key) ? this.#value[key] : undefined;
  }

  has(key: string): boolean {
    return this.#field(key) !== undefined;
  }

  text(key: string): string {
    const value = this.#field(key);
    if (typeof value !== 'string') throw new MalformedBytes(`${key} is no text`);
    return value;
  }

  textOrNull(key: string): string | null {
    return this.#field(key) === null ? null : this.text(key);
  }

  oneOf<Choice extends string>(key: string, choices: readonly Choice[]): Choice {
    const value = this.text(key);
    const choice = choices.find((candidate) => candidate === value);
    if (choice === undefined) throw new MalformedBytes(`${key} is none of its choices`);
    return choice;
  }

  integer(key: string): number {
    return natural(this.#field(key), key);
  }

  integerOrNull(key: string): number | null {
    return this.#field(key) === null ? null : this.integer(key);
  }

  integers(key: string): readonly number[] {
    return this.#array(key).map((value) => natural(value, key));
  }

  flag(key: string): boolean {
    const value = this.#field(key);
    if (typeof value !== 'boolean') throw new MalformedBytes(`${key} is no flag`);
    return value;
  }

  list(key: string): readonly Fields[] {
    return this.#array(key).map((value) => new Fields(value));
  }

  required(key: string): Fields {
    return new Fields(this.#field(key));
  }

  inner(key: string): Fields | null {
    return this.#field(key) === null ? null : this.required(key);
  }

  #array(key: string): readonly unknown[] {
    const value = this.#field(key);
    if (!Array.isArray(value)) throw new MalformedBytes(`${key} is no list`);
    return value;
  }
}

function natural(value: unknown, key: string): number {
  if (typeof value === 'number' && Number.isSafeInteger(value) && value >= 0) return value;
  throw new MalformedBytes(`${key} is no natural number`);
}
