/**
 * Everything that people ask of a chat server, whatever dialect they speak. Each operation is declared once, in `operations/`. Clients
 * import types only: what they need to know at run time is in `request-kinds.ts`.
 */
import { accountChanges, accountReads } from './operations/accounts.ts';
import { attentionChanges, attentionReads } from './operations/attention.ts';
import { botChanges, botReads } from './operations/bots.ts';
import { groupAccessChanges } from './operations/group-access.ts';
import { groupChanges, groupReads } from './operations/groups.ts';
import { messageReads } from './operations/message-reads.ts';
import { messageChanges } from './operations/messages.ts';
import type { DataOf, Operation } from './operations/operation.ts';
import { outboundChanges, outboundReads } from './operations/outbound.ts';
import { peopleChanges, peopleReads } from './operations/people.ts';
import type { namePage } from './operations/schemas.ts';

export const changeOperations = {
  ...accountChanges,
  ...botChanges,
  ...outboundChanges,
  ...messageChanges,
  ...groupChanges,
  ...groupAccessChanges,
  ...attentionChanges,
  ...peopleChanges,
};
type Changes = typeof changeOperations;
export const readOperations = {
  ...accountReads,
  ...botReads,
  ...outboundReads,
  ...attentionReads,
  ...groupReads,
  ...messageReads,
  ...peopleReads,
};

type Operations = Readonly<Record<string, Operation>>;

/** Requests of a table, each with its name as `op`. */
type RequestsOf<Table extends Operations> = {
  [Op in keyof Table]: { readonly op: Op } & DataOf<Table[Op]['fields']>;
}[keyof Table];

/** Requests whose declaration has this property. */
type RequestsWith<Property extends string> = {
  [Op in keyof Changes]: Changes[Op] extends Readonly<Record<Property, unknown>>
    ? Extract<ChangeRequest, { readonly op: Op }>
    : never;
}[keyof Changes];

type SuccessesOf<Table extends Operations> = {
  [Op in keyof Table]: Table[Op]['answer'] extends null
    ? never
    : { readonly op: Op } & DataOf<NonNullable<Table[Op]['answer']>>;
}[keyof Table];

export type ChangeRequest = RequestsOf<typeof changeOperations>;
export type ReadRequest = RequestsOf<typeof readOperations>;
export type ClientRequest = ChangeRequest | ReadRequest;
export type GroupRequest = RequestsOf<typeof groupChanges & typeof groupAccessChanges>;
/** Changes that one command carries out. */
export type CommandRequest = RequestsWith<'command'>;
/** Changes of a message that was sent. */
export type AmendmentRequest = RequestsWith<'amend'>;
export type FindRequest = Extract<ReadRequest, { op: 'find' }>;
export type HistoryRequest = Extract<ReadRequest, { op: 'history' }>;

export type NamePage = DataOf<typeof namePage>;

export type Success = SuccessesOf<typeof changeOperations & typeof readOperations>;
