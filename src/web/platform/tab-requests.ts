/** What the socket cannot carry. These requests use the tab's session and follow its connection, so they survive the page's own node. */
import type { ErrorCode } from '../../base/errors.ts';
import type { Client } from '../../client/client.ts';
import type { Success } from '../../protocol/operations.ts';
import { originOf } from '../model/seeds.ts';
import { type Answer, type ApiRequest, askApi } from './api.ts';

type Tab = Pick<Client, 'address' | 'session'>;
type PreviewAnswer = Omit<Extract<Success, { readonly op: 'preview' }>, 'op'>;

/** The code of an invitation for `uses` new accounts, valid for a week. Only administrators get one. */
export async function createInvitation(
  tab: Tab,
  uses: number,
): Promise<{ readonly code: string } | { readonly error: ErrorCode }> {
  const answer = await ask(tab, { method: 'POST', path: '/invitations', body: { uses } });
  if (answer.kind === 'fine') return { code: String(answer.body.code) };
  return { error: answer.kind === 'refused' ? answer.code : 'UNAVAILABLE' };
}

/** The socket leaves out larger images. Null: no answer. */
export async function fetchPreview(tab: Tab, url: string): Promise<PreviewAnswer | 'off' | null> {
  const answer = await ask(tab, { method: 'GET', path: `/preview?${new URLSearchParams({ url })}` });
  if (answer.kind === 'refused' && answer.code === 'NOT_IMPLEMENTED') return 'off';
  return answer.kind === 'fine' ? (answer.body as PreviewAnswer) : null;
}

async function ask({ address, session }: Tab, request: ApiRequest): Promise<Answer> {
  if (address === null) return { kind: 'unreachable' };
  const origin = originOf(address, location.protocol === 'https:');
  return await askApi({
    ...request,
    origin,
    proof: { authorization: `Bearer ${session.id}.${session.secret}` },
  });
}
