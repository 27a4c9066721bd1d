/** Notifications of Prometheus's Alertmanager, of Grafana, which extends them, and of Grafana's legacy alerting. */
import {
  bold,
  code,
  dotted,
  excerpt,
  firstOf,
  lines,
  link,
  optionalLink,
  paragraphs,
  quote,
  words,
} from './markdown.ts';
import type { Payload } from './payload.ts';

export function isAlert(payload: Payload): boolean {
  return payload.has('alerts.0.labels') || payload.has('ruleName');
}

export function alertText(payload: Payload): string {
  if (payload.has('ruleName')) return legacyText(payload);
  const isResolved = (alert: Payload): boolean =>
    (alert.text('status') || payload.text('status')) === 'resolved';
  // Firing alerts come first, since a long list is cut.
  const all = payload.list('alerts');
  const resolved = new Set(all.filter(isResolved));
  const alerts = [...all.filter((alert) => !resolved.has(alert)), ...resolved];
  const total = alerts.length + (Number(payload.text('truncatedAlerts')) || 0);
  return paragraphs(firstOf(alerts, (alert) => oneAlert(alert, isResolved(alert)), total));
}

function oneAlert(alert: Payload, isResolved: boolean): string {
  const name = link(alert.text('labels.alertname') || 'Alert', alert.text('generatorURL'));
  const labels = alert.entries('labels').filter(([key]) => key !== 'alertname' && !key.startsWith('__'));
  const notes = new Set(['summary', 'description', 'message'].map((key) => alert.text(`annotations.${key}`)));
  const links = dotted(
    optionalLink('Dashboard', alert.text('panelURL', 'dashboardURL')),
    optionalLink('Runbook', alert.text('annotations.runbook_url', 'annotations.runbook')),
    optionalLink('Image', alert.text('imageURL')),
    isResolved ? '' : optionalLink('Silence', alert.text('silenceURL')),
  );
  return lines(
    words(isResolved ? '🟢 **Resolved:**' : '🔴 **Firing:**', bold(name)),
    excerpt(lines([...notes])),
    quote(lines(dotted(pairs(labels), pairs(alert.entries('values').map(rounded))), links)),
  );
}

function legacyText(payload: Payload): string {
  const dot = payload.is('state', 'ok') ? '🟢' : payload.is('state', 'alerting') ? '🔴' : '🟡';
  const values = payload
    .list('evalMatches')
    .map((match) => rounded([match.text('metric'), match.text('value')]));
  return lines(
    words(dot, bold(link(payload.text('title', 'ruleName'), payload.text('ruleUrl')))),
    excerpt(payload.text('message')),
    quote(dotted(pairs(values), optionalLink('Image', payload.text('imageUrl')))),
  );
}

type Pair = readonly [name: string, value: string];

function rounded([name, value]: Pair): Pair {
  return [name, /^-?\d+\.\d+$/.test(value) ? String(Number(Number(value).toPrecision(6))) : value];
}

function pairs(all: readonly Pair[]): string {
  return words(firstOf(all, ([name, value]) => code(`${name}=${value}`)));
}
