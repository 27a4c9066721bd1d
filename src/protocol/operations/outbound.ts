/** What nodes fetch or send for browsers: previews of links, and Web Push. */
import { Type } from '@sinclair/typebox';
import { limits } from '../../base/limits.ts';
import type { Change, DataOf, Operation } from './operation.ts';
import { closed, nullable, staleness, text } from './schemas.ts';

const url = Type.String({ maxLength: limits.hookUrlChars });
const base64 = Type.String({ pattern: '^[A-Za-z0-9+/_=-]{1,128}$' });
const errors = ['NOT_IMPLEMENTED', 'SCOPE_MISSING'] as const;

const preview = {
  url: Type.String({ description: 'As asked.' }),
  title: text,
  description: Type.Optional(text),
  site: Type.Optional(text),
  image: Type.Optional(closed({ type: text, data: Type.String({ description: 'In base64.' }) })),
};

export type Preview = DataOf<typeof preview>;

export const outboundChanges = {
  'subscribe-push': {
    scope: 'login',
    fields: {
      endpoint: url,
      p256dh: base64,
      auth: base64,
      content: Type.Boolean({ description: 'Notifications hold sender and text.' }),
    },
    answer: {},
    http: {
      route: 'POST /push/subscribe',
      operationId: 'subscribePush',
      tag: 'sessions',
      summary: 'Send notifications to a browser by Web Push, until this login ends.',
      status: 204,
      errors,
    },
  },
  'unsubscribe-push': {
    scope: 'login',
    fields: { endpoint: url },
    answer: {},
    http: {
      route: 'POST /push/unsubscribe',
      operationId: 'unsubscribePush',
      tag: 'sessions',
      summary: 'Stop notifications to a browser.',
      status: 204,
      errors,
    },
  },
} as const satisfies Record<string, Change>;

export const outboundReads = {
  'push-key': {
    scope: 'login',
    fields: staleness,
    answer: { key: Type.String({ description: 'In base64url, for `applicationServerKey`.' }) },
    http: {
      route: 'GET /push/key',
      operationId: 'pushKey',
      tag: 'sessions',
      summary: 'The public VAPID key of the cluster.',
      errors,
    },
  },
  preview: {
    scope: 'read',
    fields: { url, ...staleness },
    answer: { preview: nullable(closed(preview)) },
    http: {
      route: 'GET /preview',
      operationId: 'preview',
      tag: 'conversations',
      summary: 'Title, description and picture of a web page; null if it has no title or cannot be fetched.',
      errors: [...errors, 'BUSY'],
    },
  },
} as const satisfies Record<string, Operation>;
