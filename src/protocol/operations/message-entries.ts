/** Messages and their amendments as clients get them. */
import { Type } from '@sinclair/typebox';
import { closed, mark, oneOf, sequence, text, time } from './schemas.ts';

export const replyTo = Type.Optional(sequence);
export const thread = Type.Optional(
  Type.Integer({
    minimum: 1,
    description: 'Sequence of the root of its thread, which is also its `replyTo`.',
  }),
);
export const manner = Type.Optional(
  oneOf(['notice', 'action'], 'Bots do not answer a notice; an action reads `* ann waves`.'),
);

const reactions = Type.Array(closed({ reaction: text, users: Type.Array(text) }));

const file = closed({
  id: Type.Integer({ description: 'For `/api/v1/files/{id}`.' }),
  name: Type.String({ description: 'As the sender wished.' }),
  type: text,
  bytes: Type.Integer(),
  /** What is fetched can be checked against it. */
  manifest: text,
});

/** A message as people see it. */
export const message = closed({
  conversation: text,
  sequence,
  index: Type.Integer({ description: 'Place in the log: orders messages of different conversations.' }),
  from: text,
  to: Type.String({ description: 'A user’s name, `#` and a group’s, or `#lobby`.' }),
  number: Type.Integer({
    description: 'Counts all that its sender has sent; 0 for a message older than that count.',
  }),
  replyTo,
  /** Of a file: one line that says so, for readers who know texts only. */
  text,
  file: Type.Optional(file),
  via: Type.Optional(Type.String({ description: 'Name of the webhook that it came in by.' })),
  buttons: Type.Optional(
    Type.Array(
      closed({ id: text, label: text, style: Type.Optional(oneOf(['primary', 'danger'], 'Absent: plain.')) }),
    ),
  ),
  sentMs: time,
  editedMs: Type.Optional(time),
  deleted: Type.Optional(Type.Literal(true)),
  reactions: Type.Optional(reactions),
  revision: Type.Optional(Type.Integer({ description: 'Of its newest amendment.' })),
  manner,
  pinned: mark,
  thread,
  replies: Type.Optional(
    closed(
      { count: Type.Integer(), last: sequence, lastMs: time, users: Type.Array(text) },
      { description: 'Of the root of a thread, with the first five who replied.' },
    ),
  ),
});

/** Of the newest amendment of the message, where nothing was left to change. */
export const amended = {
  conversation: text,
  sequence,
  revision: Type.Integer({ description: 'Counts the amendments of a conversation.' }),
  index: Type.Integer(),
};

/** All of what changed, not the difference. A revision that a later one has replaced may be left out. */
export type AmendedEntry = {
  readonly conversation: string;
  /** Of the message. */
  readonly sequence: number;
  readonly revision: number;
  /** Log index: the same cursor as that of messages. */
  readonly index: number;
  readonly by: string;
  readonly amendedMs: number;
} & (
  | { readonly text: string; readonly editedMs: number }
  | { readonly deleted: true }
  | { readonly reactions: readonly { readonly reaction: string; readonly users: readonly string[] }[] }
);
export const amendedEntry = Type.Unsafe<AmendedEntry>(
  closed({
    ...amended,
    by: text,
    amendedMs: time,
    text: Type.Optional(text),
    editedMs: Type.Optional(time),
    deleted: Type.Optional(Type.Literal(true)),
    reactions: Type.Optional(reactions),
  }),
);
