/** Slack's texts as Markdown. Mattermost and Rocket.Chat have the same attachments. */
import { fromMrkdwn } from '../../../gateway/bots/payloads/mrkdwn.ts';
import { Payload } from '../../../gateway/bots/payloads/payload.ts';
import { slackText } from '../../../gateway/bots/payloads/slack.ts';
import type { Entry } from '../input/json.ts';
import { mention } from '../model.ts';
import { withEmoji } from './conversions.ts';

/** Rich text blocks repeat `text`; beside other blocks, `text` is only a summary. */
export function slackMessageText(entry: Entry, channelNames: ReadonlyMap<string, string>): string {
  const text = withEmoji(entry.text('text')).replace(
    /<([@#])(\w+)(?:\|([^<>]*))?>/g,
    (_, mark: string, id: string, label?: string) =>
      mark === '@' ? mention(id, label || id) : `#${label || (channelNames.get(id) ?? 'private-channel')}`,
  );
  const hasLayout = text === '' || entry.list('blocks').some((block) => block.text('type') !== 'rich_text');
  const body = hasLayout
    ? slackText(new Payload({ text, blocks: entry.at('blocks').value }))
    : fromMrkdwn(text);
  // Previews of links are not part of what was written.
  const attachments = entry
    .list('attachments')
    .filter((each) => body === '' || !each.has('from_url') || each.flag('is_share'));
  return [body, attachmentsText(attachments)].filter(Boolean).join('\n\n');
}

export function attachmentsText(attachments: readonly Entry[]): string {
  return attachments.length === 0
    ? ''
    : slackText(new Payload({ attachments: attachments.map(({ value }) => value) }));
}
