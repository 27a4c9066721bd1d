/** Messages for Slack's incoming webhooks, which Mattermost and Rocket.Chat take too: text, attachments and Block Kit. */
import {
  bold,
  card,
  code,
  codeBlock,
  dotted,
  field,
  lines,
  link,
  literal,
  optionalLink,
  paragraphs,
  quote,
  title,
} from './markdown.ts';
import { decodeEntities, fromMrkdwn, withEmoji } from './mrkdwn.ts';
import type { Payload } from './payload.ts';

const namedColours = new Map([
  ['good', '#00ff00'],
  ['warning', '#ffff00'],
  ['danger', '#ff0000'],
]);

export function slackText(payload: Payload): string {
  const text = (payload.is('mrkdwn', false) ? literal : fromMrkdwn)(payload.text('text'));
  // Beside blocks, `text` repeats them for notifications.
  return paragraphs(blocksOf(payload) || text, payload.list('attachments').map(attachmentOf));
}

function attachmentOf(attachment: Payload): string {
  const text = (path: string): string => fromMrkdwn(attachment.text(path)).trim();
  const heading = attachment.has('title_link')
    ? link(plain(attachment, 'title'), attachment.text('title_link'))
    : text('title');
  const content = lines(
    link(plain(attachment, 'author_name'), attachment.text('author_link')),
    /\*\*|\n/.test(heading) ? heading : bold(heading),
    text('text'),
    attachment.list('fields').map((one) => field(plain(one, 'title'), fromMrkdwn(one.text('value')))),
    blocksOf(attachment),
    optionalLink('Image', attachment.text('image_url')),
    dotted(attachment.list('actions').map(elementOf)),
  );
  const colour = attachment.text('color');
  return lines(
    text('pretext'),
    card(namedColours.get(colour) ?? colour, paragraphs(content || text('fallback'), text('footer'))),
  );
}

function blocksOf(parent: Payload): string {
  return paragraphs(parent.list('blocks').map(blockOf));
}

function blockOf(block: Payload): string {
  switch (block.text('type')) {
    case 'header':
      return bold(title(plain(block, 'text.text')));
    case 'divider':
      return '---';
    case 'markdown':
      return block.text('text');
    case 'image':
    case 'video':
      return link(plain(block, 'title.text', 'alt_text'), block.text('image_url', 'title_url', 'video_url'));
    case 'rich_text':
      return paragraphs(block.list('elements').map(richBlockOf));
    case 'table':
      return lines(block.list('rows').map((row) => dotted(row.list('').map(cellOf))));
    default:
      return lines(
        elementOf(block.at('text')),
        // Fields are mostly a bold name above a value.
        block.list('fields').map((one) => elementOf(one).replace('**\n', '** ')),
        dotted([...block.list('elements'), block.at('accessory')].map(elementOf)),
      );
  }
}

function cellOf(cell: Payload): string {
  return literal(cell.text('text')) || dotted(cell.list('elements').map(spansOf));
}

/** Nothing for icons, menus and inputs. */
function elementOf(element: Payload): string {
  switch (element.text('type')) {
    case 'mrkdwn':
      return fromMrkdwn(element.text('text'));
    case 'plain_text':
      return literal(plain(element, 'text'));
    default:
      return optionalLink(plain(element, 'text.text', 'text'), element.text('url'));
  }
}

function richBlockOf(block: Payload): string {
  const elements = block.list('elements');
  switch (block.text('type')) {
    case 'rich_text_list':
      return lines(
        elements.map((item, at) => `${block.is('style', 'ordered') ? `${at + 1}.` : '-'} ${spansOf(item)}`),
      );
    case 'rich_text_preformatted':
      return codeBlock(elements.map((span) => span.text('text', 'url')).join(''));
    case 'rich_text_quote':
      return quote(spansOf(block));
    default:
      return spansOf(block);
  }
}

function spansOf(section: Payload): string {
  return section.list('elements').map(spanOf).join('').trimEnd();
}

const styleMarks = Object.entries({ bold: '**', italic: '*', strike: '~~' });

function spanOf(span: Payload): string {
  const text = span.text('text', 'fallback', 'user_id', 'channel_id', 'usergroup_id');
  if (span.is('type', 'link')) return link(text, span.text('url'));
  if (span.is('type', 'emoji')) return withEmoji(`:${span.text('name')}:`);
  if (span.is('type', 'broadcast')) return '@all';
  // Markdown allows no spaces inside of its marks.
  return text.replace(/\S(?:.*\S)?/g, (line) =>
    styleMarks.reduce(
      (inner, [style, mark]) => (span.is(`style.${style}`) ? mark + inner + mark : inner),
      span.is('style.code') ? code(line) : literal(line),
    ),
  );
}

function plain(payload: Payload, ...paths: readonly string[]): string {
  return withEmoji(decodeEntities(payload.text(...paths)));
}
