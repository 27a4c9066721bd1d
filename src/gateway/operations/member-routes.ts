/** `/admin/members` and `/admin/transfer`: membership changes and leadership transfer. */
import { type Static, Type } from '@sinclair/typebox';
import type { FastifyInstance } from 'fastify';
import { CodedError } from '../../base/errors.ts';
import { isLoopback } from '../../base/loopback.ts';
import { closed, nullable } from '../../protocol/operations/schemas.ts';
import { changeSchema } from '../../replication/formats/member-messages.ts';
import type { ChangeOutcome, Engine } from '../../replication/ports/engine.ts';
import { actionFromBody, describeAction, describeQuery } from './administrator-operation.ts';
import { done, memberEntry, memberErrors, node, role } from './cluster-schemas.ts';

export interface MemberRoutesOptions {
  readonly engine: Pick<Engine<unknown, unknown>, 'status' | 'changeMembers' | 'transferLeader'>;
  /** Set in the demonstration profile: members on other machines are refused, since the traffic between nodes is not encrypted. */
  readonly loopbackOnly: boolean;
}

const changeBody = closed({
  tag: Type.String({
    pattern: '^[0-9a-f]{32}$',
    description: 'Random. Makes the request idempotent across retries and nodes.',
  }),
  change: changeSchema,
});
const transferBody = closed({ node: nullable(Type.Integer({ minimum: 1, maximum: 1_000 })) });

export function addMemberRoutes(scope: FastifyInstance, options: MemberRoutesOptions): void {
  addMembers(scope, options);
  addTransfer(scope, options);
}

function addMembers(scope: FastifyInstance, options: MemberRoutesOptions): void {
  const { engine } = options;
  scope.get(
    '/admin/members',
    describeQuery({
      operationId: 'clusterMembers',
      summary: 'List the nodes of the cluster as this node knows them. The leader adds their progress.',
      answers: {
        200: closed({
          id: node,
          role,
          leader: nullable(node),
          term: Type.Integer(),
          members: Type.Array(memberEntry),
        }),
      },
    }),
    () => {
      const { id, role, leader, term, members } = engine.status();
      return { id, role, leader, term, members };
    },
  );
  const { schema, config } = describeAction(
    {
      operationId: 'changeMembers',
      summary: 'Add, promote, replace or remove a node.',
      description:
        'Replies when the change has taken effect. Requests with the same `tag` are the same change.',
      body: changeBody,
      answers: { 200: done },
      errors: memberErrors,
    },
    actionFromBody(changeBody, ({ change }) => ({
      action: `members ${change.kind}`,
      subject: `node ${change.node}`,
    })),
  );
  scope.post<{ Body: Static<typeof changeBody> }>(
    '/admin/members',
    { schema, config: { ...config, demonstration: true } },
    async ({ body }) => {
      checkPlace(body, options);
      return answer(await engine.changeMembers(body.change, body.tag));
    },
  );
}

function addTransfer(scope: FastifyInstance, { engine }: MemberRoutesOptions): void {
  const { schema, config } = describeAction(
    {
      operationId: 'transferLeadership',
      summary:
        'Transfer leadership to a node, or to the most up-to-date one (null), without failing requests.',
      body: transferBody,
      answers: { 200: done },
      errors: memberErrors,
    },
    actionFromBody(transferBody, ({ node }) => ({
      action: 'transfer',
      subject: node === null ? '' : `node ${node}`,
    })),
  );
  scope.post<{ Body: Static<typeof transferBody> }>(
    '/admin/transfer',
    { schema, config: { ...config, demonstration: true } },
    async ({ body }) => answer(await engine.transferLeader(body.node)),
  );
}

function checkPlace({ change }: Static<typeof changeBody>, options: MemberRoutesOptions): void {
  if (change.kind !== 'add' || change.place === null || !options.loopbackOnly) return;
  if (isLoopback(change.place.host)) return;
  throw new CodedError(
    'BAD_REQUEST',
    `A cluster of profile "loopback-demo" has no members elsewhere: ${change.place.host} is not loopback.`,
  );
}

function answer(outcome: ChangeOutcome): Static<typeof done> {
  switch (outcome.kind) {
    case 'done':
      return { status: 'done' };
    case 'refused':
      throw new CodedError(outcome.code, outcome.text);
    case 'unknown':
      throw new CodedError('UNKNOWN_OUTCOME');
    default:
      return outcome satisfies never;
  }
}
