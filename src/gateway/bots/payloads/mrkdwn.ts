/** Slack's "mrkdwn" as Markdown. What is Markdown already stays, since senders for Mattermost put it into the same fields. */
import { nameToEmoji } from 'gemoji';
import { codeBlock, link } from './markdown.ts';

/** No pattern runs past its own opening character, so the time is linear. */
const token = new RegExp(
  [
    '```(?<block>[^]*?)```',
    '`[^`\\n]+`',
    '<(?<reference>(?:https?:|mailto:|[!@#|]|[\\w-]+\\.[\\w./-]+\\|)[^<>]*)>',
    String.raw`https?://[^\s<>*]+`,
    String.raw`(?<![\p{L}\p{N}*\\])\*(?<strong>[^\s*][^*\n]*)\*(?![\p{L}\p{N}*])`,
    String.raw`(?<![\p{L}\p{N}~\\])~(?<struck>[^\s~][^~\n]*)(?<!\s)~(?![\p{L}\p{N}~])`,
    String.raw`(?<![\p{L}\p{N}]):(?<emoji>[a-z\d_+-]+):`,
  ].join('|'),
  'gu',
);

/** Frequent names that GitHub's list lacks. */
const slackEmoji: Readonly<Record<string, string>> = {
  large_green_circle: '🟢',
  large_yellow_circle: '🟡',
  large_orange_circle: '🟠',
  robot_face: '🤖',
  thinking_face: '🤔',
};

export function fromMrkdwn(text: string): string {
  // In Slack a quote ends with its line.
  return decodeEntities(
    convert(
      text.replace(/^((?:>|&gt;).*\n)(?!>|&gt;|\n)|```[\s\S]*?```/gm, (found, line?: string) =>
        line === undefined ? found : `${line}\n`,
      ),
    ),
  );
}

export function decodeEntities(text: string): string {
  return text.replaceAll('&lt;', '<').replaceAll('&gt;', '>').replaceAll('&amp;', '&');
}

/** Replaces names such as `:tada:` outside of code and addresses. */
export function withEmoji(text: string): string {
  return text.replace(/`[^`]+`|https?:\/\/\S+|(?<![\p{L}\p{N}]):([a-z\d_+-]+):/gu, (found, name = '') => {
    return [slackEmoji, nameToEmoji].find((names) => Object.hasOwn(names, name))?.[name] ?? found;
  });
}

function convert(text: string): string {
  let result = '';
  let end = 0;
  for (const match of text.matchAll(token)) {
    result += text.slice(end, match.index) + convertToken(match, text);
    end = match.index + match[0].length;
  }
  return result + text.slice(end);
}

function convertToken({ 0: found, groups = {}, index }: RegExpExecArray, text: string): string {
  const { block, reference, strong, struck, emoji } = groups;
  if (reference !== undefined) return convertReference(reference);
  if (strong !== undefined) return strong.endsWith(' ') ? `*${convert(strong)}*` : `**${convert(strong)}**`;
  if (struck !== undefined) return `~~${convert(struck)}~~`;
  if (emoji !== undefined) return withEmoji(found);
  if (block === undefined) return found;
  // Markdown wants its fences on lines of their own.
  const breakAt = (at: number): string => ((text[at] ?? '\n') === '\n' ? '' : '\n');
  const hasLanguage = /^[a-z]+\n/.test(block) && block.endsWith('\n');
  return breakAt(index - 1) + (hasLanguage ? found : codeBlock(block)) + breakAt(index + found.length);
}

/** What stands between `<` and `>`: a link, a mention or a date, with an optional label. */
function convertReference(reference: string): string {
  const [target = '', ...rest] = reference.split('|');
  const label = rest.join('|');
  if (/^!(?:channel|here|everyone|all)$/.test(target)) return '@all';
  if (/^[@#]/.test(target)) return label === '' ? target : target.charAt(0) + label;
  if (!target.startsWith('http')) return label || target.replace(/^(?:mailto:|!)/, '');
  return link(withEmoji(label.replace(/^([*`_])(.+)\1$/, '$2')), target) || target;
}
