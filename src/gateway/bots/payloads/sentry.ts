/** Webhooks of Sentry's integrations, and of its legacy plugin. */
import { bold, code, dotted, excerpt, lines, link, quote, title, words } from './markdown.ts';
import type { Payload } from './payload.ts';

export function isSentry(payload: Payload): boolean {
  return payload.has('installation.uuid') || (payload.has('event') && payload.has('project_name'));
}

export function sentryText(payload: Payload): string {
  const data = payload.at('data');
  const action = payload.text('action');
  const who = title(payload.text('actor.name'));
  if (!payload.has('data'))
    return errorText(payload, payload.text('url'), payload.text('triggering_rules.0'));
  if (data.has('metric_alert')) {
    const name = link(data.text('description_title', 'metric_alert.title'), data.text('web_url'));
    return lines(words(dotOf(action), bold(name)), excerpt(data.text('description_text')));
  }
  if (data.has('comment')) {
    return lines(
      words(who, title(action), 'a comment on issue', title(data.text('issue_id'))),
      excerpt(data.text('comment')),
    );
  }
  const key = ['event', 'error', 'issue'].find((one) => data.has(one));
  if (key === undefined) return words('Sentry:', title(data.entries('')[0]?.[0] ?? ''), title(action));
  const error = data.at(key);
  const url = error.text('web_url', 'permalink');
  if (key !== 'issue' || action === 'created') return errorText(error, url, data.text('triggered_rule'));
  const assignee = action === 'assigned' ? title(error.text('assignedTo.name')) : '';
  return words(
    who,
    title(action),
    link(words(error.text('shortId'), error.text('title')), url),
    assignee && `to ${assignee}`,
  );
}

function errorText(error: Payload, url: string, rule: string): string {
  const name = link(error.text('title', 'event.title', 'message') || 'Error', url);
  const facts = dotted(
    code(error.text('culprit')),
    title(error.text('project.name', 'project_name')),
    title(error.text('environment', 'event.environment')),
    rule && `rule: ${title(rule)}`,
  );
  return lines(words(dotOf(error.text('level')), bold(name)), quote(facts));
}

function dotOf(level: string): string {
  if (level === 'resolved') return '🟢';
  if (level === 'warning') return '🟡';
  return level === 'info' || level === 'debug' ? '🔵' : '🔴';
}
