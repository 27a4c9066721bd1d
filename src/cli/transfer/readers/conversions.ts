/** Converts the forms of times, emoji, mentions and direct conversations that several systems share. */
import { nameToEmoji } from 'gemoji';
import type { Entry } from '../input/json.ts';
import { type Conversation, mention, type ReadContext } from '../model.ts';
import { quote } from '../report.ts';

/** The time in the first of the fields. Null: the message was refused. */
export function requireTime(
  { times, report }: ReadContext,
  entry: Entry,
  ...keys: readonly string[]
): number | null {
  const text = entry.text(...keys);
  const ms = times.parse(text);
  if (ms === null)
    report.refuse(
      entry.where,
      `${keys.find((key) => entry.has(key)) ?? keys[0]} is ${quote(text)}, which is not a time, or an ambiguous one`,
    );
  return ms;
}

/** Frequent names of Slack and Rocket.Chat that GitHub's list lacks. */
const otherNames = new Map(
  Object.entries({
    simple_smile: '🙂',
    slight_smile: '🙂',
    thinking_face: '🤔',
    hugging_face: '🤗',
    robot_face: '🤖',
    face_palm: '🤦',
    rolling_on_the_floor_laughing: '🤣',
    face_with_rolling_eyes: '🙄',
    the_horns: '🤘',
    party_popper: '🎉',
  }),
);
const firstSkinTone = 0x1f3fb;

/** `+1`, `:+1:`, `+1::skin-tone-2`. A custom emoji stays `:name:`. */
export function emojiNamed(code: string): string {
  const [name = '', tone] = code.replace(/^:|:$/g, '').split(/::skin-tone-(?=[2-6]$)/);
  const known = [name, name.replaceAll('-', '_')].find((each) => Object.hasOwn(nameToEmoji, each));
  const emoji = known === undefined ? otherNames.get(name) : nameToEmoji[known];
  if (emoji === undefined) return `:${name}:`;
  if (tone === undefined) return emoji;
  return emoji.replace(
    /^(\p{Emoji_Modifier_Base})\ufe0f?/u,
    `$1${String.fromCodePoint(firstSkinTone + Number(tone) - 2)}`,
  );
}

/** Applies `convert` to everything but code and addresses. */
export function inProse(text: string, convert: (prose: string) => string): string {
  return text
    .split(/(```[\s\S]*?```|`[^`\n]+`|https?:\/\/\S+)/)
    .map((part, at) => (at % 2 === 0 ? convert(part) : part))
    .join('');
}

export function withEmoji(text: string): string {
  return text.includes(':')
    ? inProse(text, (prose) => prose.replace(/(?<!\w):[\w+-]{1,64}:(?::skin-tone-[2-6]:)?/g, emojiNamed))
    : text;
}

/** Marks each `@name`. */
export function withMentions(text: string, idOf: (name: string) => string): string {
  if (!text.includes('@')) return text;
  return inProse(text, (prose) =>
    prose.replace(/(?<![\w@])@([\w.-]{0,63}\w)/g, (_, name: string) => mention(idOf(name), name)),
  );
}

/** `*bold*` and `~struck~` of WhatsApp and Rocket.Chat, as Markdown. */
export function withDoubledMarks(text: string): string {
  return inProse(text, (prose) =>
    prose.replace(/(?<![\w*~])([*~])(?!\s)([^*~\n]+)(?<!\s)\1(?![\w*~])/g, '$1$1$2$1$1'),
  );
}

/** A conversation that is identified by who is in it. */
export function conversationAmong(people: readonly string[]): Conversation {
  const members = [...new Set(people)].sort();
  return { id: JSON.stringify(members), kind: members.length > 2 ? 'unnamed' : 'direct', name: '', members };
}
