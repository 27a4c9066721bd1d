/** Messages for Discord's webhooks: content and embeds. Their texts are Markdown. */
import { bold, card, dotted, field, lines, link, literal, optionalLink, paragraphs } from './markdown.ts';
import { withEmoji } from './mrkdwn.ts';
import type { Payload } from './payload.ts';

export function isDiscord(payload: Payload): boolean {
  return payload.text('content') !== '' || payload.has('embeds');
}

export function discordText(payload: Payload): string {
  const buttons = payload.list('components').flatMap((row) => row.list('components'));
  return paragraphs(
    markdownOf(payload.text('content')),
    payload.list('embeds').map(embedOf),
    dotted(buttons.map((button) => optionalLink(button.text('label'), button.text('url')))),
  );
}

function embedOf(embed: Payload): string {
  const content = lines(
    link(embed.text('author.name'), embed.text('author.url')),
    bold(link(withEmoji(embed.text('title')), embed.text('url'))),
    markdownOf(embed.text('description')),
    embed.list('fields').map((one) => field(one.text('name'), markdownOf(one.text('value')))),
    optionalLink('Image', embed.text('image.url')),
  );
  const colour = Number(embed.text('color')).toString(16).padStart(6, '0');
  return card(colour, paragraphs(content, literal(embed.text('footer.text'))));
}

/** Replaces what only Discord can show: its times and custom emoji. */
function markdownOf(text: string): string {
  return withEmoji(text.trim().replace(/<a?(:\w+:)\d+>/g, '$1')).replace(
    /<t:(\d{1,11})(?::\w)?>/g,
    (_found, seconds) =>
      `${new Date(Number(seconds) * 1_000).toISOString().slice(0, 16).replace('T', ' ')} UTC`,
  );
}
