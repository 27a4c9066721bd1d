/** Recognises the sender of a payload, and writes it as Markdown. */
import type { IncomingHttpHeaders } from 'node:http';
import { CodedError } from '../../../base/errors.ts';
import { alertText, isAlert } from './alerts.ts';
import { discordText } from './discord.ts';
import { gitHubText, isGitHub } from './github.ts';
import { gitLabText, isGitLab } from './gitlab.ts';
import type { Payload } from './payload.ts';
import { isSentry, sentryText } from './sentry.ts';
import { slackText } from './slack.ts';

/** Null for an event that is not worth a message. Throws `CodedError` BAD_REQUEST if there is nothing to show. */
export function translate(payload: Payload, headers: IncomingHttpHeaders = {}): string | null {
  // In this order, since Gitea sends `X-GitHub-Event` with Slack's and Discord's forms too.
  const text = chatText(payload) || eventText(payload, headers);
  if (text === null) return null;
  if (text !== '') return printable(text);
  throw new CodedError(
    'BAD_REQUEST',
    'The body holds no message: send "text", "blocks", "attachments", "content" or "embeds", or an event of GitHub, GitLab, Grafana, Alertmanager or Sentry.',
  );
}

/** Of a message for Slack or Discord; empty for anything else. */
export function chatText(payload: Payload): string {
  const text = printable(discordText(payload) || slackText(payload));
  return text.trim() === '' ? '' : text;
}

/** Build logs bring the colour sequences of terminals, and senders cut texts in the middle of an emoji. */
function printable(text: string): string {
  return text.replace(/(?![\n\t])\p{Cc}(?:\[[\d;]*[mK])?/gu, '').replace(/\p{Surrogate}/gu, '\ufffd');
}

function eventText(payload: Payload, headers: IncomingHttpHeaders): string | null {
  if (isAlert(payload)) return alertText(payload);
  if (isGitLab(payload)) return gitLabText(payload);
  if (isSentry(payload) || 'sentry-hook-resource' in headers) return sentryText(payload);
  const event = String(headers['x-github-event'] ?? '');
  return event !== '' || isGitHub(payload) ? gitHubText(payload, event) : '';
}
