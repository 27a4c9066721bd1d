/** `/api/v1/users`: a list, or a search by name, which are two operations. */
import { type Static, Type } from '@sinclair/typebox';
import type { FastifyInstance } from 'fastify';
import { limits } from '../../base/limits.ts';
import { closed, staleness } from '../../protocol/operations/schemas.ts';
import { readOperations } from '../../protocol/operations.ts';
import { describe } from '../http/operation.ts';
import type { Resources } from '../http/resources.ts';

const usersQuery = closed({
  pattern: Type.Optional(
    Type.String({
      minLength: 1,
      maxLength: limits.searchPatternChars,
      description: 'A beginning of the name, or a whole one with `*` and `?`.',
    }),
  ),
  ...staleness,
});

export function addUsers(scope: FastifyInstance, { authenticator, ask }: Resources): void {
  scope.get<{ Querystring: Static<typeof usersQuery> }>(
    '/api/v1/users',
    describe(
      {
        operationId: 'users',
        tag: 'people',
        open: true,
        summary: 'All users by name, or those with a certain one.',
        querystring: usersQuery,
        answers: { 200: closed(readOperations.users.answer) },
        errors: ['AUTH_REQUIRED', 'BUSY'],
      },
      'read',
    ),
    async (request, reply) => {
      const { pattern, stale = false } = request.query;
      const context = authenticator.contextOf(request);
      const { users } =
        pattern === undefined
          ? await ask(reply, context, { op: 'users', stale })
          : await ask(reply, context, { op: 'search', pattern, stale });
      return { users };
    },
  );
}
