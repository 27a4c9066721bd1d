/** Writes and signs the requests of outgoing webhooks. */
import { groupNameIn } from '../../base/addresses.ts';
import type { Clock } from '../../base/clock.ts';
import type { HookView } from '../../chat/vocabulary/hook-types.ts';
import type { Button } from '../../chat/vocabulary/message-types.ts';
import type { AccountId } from '../../chat/vocabulary/types.ts';
import type { MessageEntry } from '../../protocol/requests.ts';
import type { OutboundCall } from '../http/outbound-caller.ts';
import type { HookSecrets } from '../secrets/hook-secrets.ts';

/** What a message means to a webhook. */
export type Trigger =
  | { readonly type: 'message' }
  | { readonly type: 'command'; readonly command: string; readonly arguments: string }
  | { readonly type: 'button'; readonly button: Button };

export interface HookEvent {
  readonly hook: HookView;
  readonly trigger: Trigger;
  readonly entry: MessageEntry;
  readonly sender: AccountId;
}

export interface HookRequestOptions {
  readonly cluster: string;
  /** Where bots reach the cluster. */
  readonly origin: string;
  readonly clock: Clock;
  readonly secrets: HookSecrets;
  /** Active format of the cluster. */
  readonly format: () => number;
}

export function hookRequest(options: HookRequestOptions, event: HookEvent): OutboundCall {
  const { secrets, clock } = options;
  const { hook } = event;
  const isSlack = hook.bot?.form === 'slack';
  const id = idOf(options, event);
  const timestamp = String(Math.floor(clock.wallMs() / 1_000));
  const body = isSlack ? String(new URLSearchParams(slackFields(options, event))) : ownBody(options, event);
  const headers = {
    'content-type': isSlack ? 'application/x-www-form-urlencoded' : 'application/json',
    'user-agent': 'conclave-webhook/1',
    'idempotency-key': id,
    'webhook-id': id,
    'webhook-timestamp': timestamp,
    'webhook-signature': secrets.sign(hook.id, { id, timestamp, body }),
    ...(isSlack && {
      'x-slack-request-timestamp': timestamp,
      'x-slack-signature': secrets.signAsSlack(hook.id, timestamp, body),
    }),
  };
  return { url: hook.url ?? '', headers, body };
}

function ownBody(options: HookRequestOptions, event: HookEvent): string {
  const { hook, entry, trigger } = event;
  const { type, ...details } =
    trigger.type === 'button'
      ? { type: trigger.type, button: trigger.button.action, value: trigger.button.value }
      : trigger;
  return JSON.stringify({
    type,
    timestamp: new Date(entry.sentMs).toISOString(),
    data: {
      hook: hook.id,
      ...entry,
      ...details,
      ...(hook.bot && { responseUrl: responseUrl(options, event) }),
    },
  });
}

/** As Slack's slash commands, outgoing webhooks and `block_actions`. */
function slackFields(options: HookRequestOptions, event: HookEvent): Record<string, string> {
  const { cluster, secrets } = options;
  const { hook, entry, trigger } = event;
  const channel = { id: entry.conversation, name: groupNameIn(entry.to) ?? 'directmessage' };
  const common = {
    token: secrets.tokenOf(hook.id),
    trigger_id: idOf(options, event),
    response_url: responseUrl(options, event),
  };
  // The name serves as the id, so that the `<@id>` of an answer mentions the user.
  const user = entry.from;
  if (trigger.type === 'button') {
    const { action, value, label } = trigger.button;
    const payload = {
      type: 'block_actions',
      ...common,
      team: { id: cluster, domain: cluster },
      channel,
      user: { id: user, name: user, username: user },
      actions: [{ type: 'button', action_id: action, value, text: { type: 'plain_text', text: label } }],
    };
    return { payload: JSON.stringify(payload) };
  }
  return {
    ...common,
    team_id: cluster,
    team_domain: cluster,
    channel_id: channel.id,
    channel_name: channel.name,
    user_id: user,
    user_name: user,
    ...(trigger.type === 'command'
      ? { command: `/${trigger.command}`, text: trigger.arguments }
      : { text: entry.text }),
  };
}

function responseUrl({ origin, secrets }: HookRequestOptions, { hook, entry, sender }: HookEvent): string {
  const thread = entry.thread === undefined ? '' : `&thread=${entry.thread}`;
  return `${origin}${secrets.pathOf(hook.id)}?asker=${sender}${thread}`;
}

/**
 * Identifies a message to its receiver: the same for every repetition, on any node, and unique. It contains the time, since a cluster
 * that was restored from a backup uses sequences a second time. Nodes of format 2 leave the time out.
 */
function idOf({ cluster, format }: HookRequestOptions, { hook, entry }: HookEvent): string {
  const time = format() < 3 ? '' : `${entry.sentMs.toString(36)}-`;
  return `${cluster}-${hook.id}-${time}${entry.sequence}`;
}
