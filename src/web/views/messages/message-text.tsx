/** Renders a message's text. Every part is a text node or an element from here, so HTML is shown as written (SECURITY 24). */

import type { ComponentChildren, JSX } from 'preact';
import { everyone, normalizeName } from '../../../protocol/mentions.ts';
import type { MessageEntry } from '../../../protocol/requests.ts';
import { isOnlyEmoji } from '../../model/emoji.ts';
import type { ExcerptPart } from '../../model/excerpt.ts';
import { markHits } from '../../model/excerpt.ts';
import type { Block, Inline, ListItem } from '../../model/markdown.ts';
import { parseLine, parseMarkdown } from '../../model/markdown.ts';
import { isOwnLink, useTexts, useViewContext } from '../context.ts';
import { EmojiText } from '../controls/emoji-text.tsx';
import { PureComponent } from '../controls/pure-component.ts';
import { shownText } from '../labels.ts';
import { CodeBlock } from './code-block.tsx';

interface Props {
  readonly text: string;
  /** The reader. */
  readonly me?: string;
  /** Words to highlight. */
  readonly query?: string;
}

interface Rendering extends Omit<Props, 'text'> {
  /** Inside a button, where links and mentions cannot be pressed. */
  readonly isInert?: boolean;
}

const lineChars = 240;

export class MessageText extends PureComponent<Props> {
  override render(): JSX.Element {
    const { text, me } = this.props;
    return (
      <div class={isOnlyEmoji(text) ? 'text is-large' : 'text'} dir="auto">
        {parseMarkdown(text, me).map((block, at) => renderBlock(block, at, this.props))}
      </div>
    );
  }
}

/** The beginning of a message in one line. */
export function MessageLine({ message }: { readonly message: MessageEntry }): JSX.Element {
  const texts = useTexts();
  const isText = message.file === undefined && message.deleted !== true;
  return (
    <span dir="auto">
      {isText
        ? parseLine(message.text.slice(0, lineChars)).map((part, at) =>
            renderPart(part, at, { isInert: true }),
          )
        : shownText(message, texts)}
    </span>
  );
}

export function Hits({ parts }: { readonly parts: readonly ExcerptPart[] }): JSX.Element {
  return (
    <>
      {parts.map(({ text, isHit }, at) =>
        isHit ? <mark key={at}>{text}</mark> : <EmojiText key={at} text={text} />,
      )}
    </>
  );
}

/** Shows the display name. Stays plain text if nobody has the name. */
function Mention({
  name,
  text,
  me = '',
  isInert,
}: Rendering & { readonly name: string; readonly text: string }): JSX.Element {
  const { app, people, nameOf } = useViewContext();
  if (name !== everyone) app.lookUp(name);
  const person = people.get(name);
  const classes = `mention${name === normalizeName(me) || name === everyone ? ' mention-me' : ''}`;
  if (person === undefined) return <span class={name === everyone ? classes : undefined}>{text}</span>;
  const shown = <bdi>@{nameOf(person.name)}</bdi>;
  if (isInert) return <span class={classes}>{shown}</span>;
  return (
    <button
      type="button"
      class={`plain ${classes}`}
      title={text}
      onClick={() => app.showDialog({ kind: 'person', name: person.name })}
    >
      {shown}
    </button>
  );
}

function renderBlock(block: Block, key: number, how: Rendering): JSX.Element {
  const inline = (parts: readonly Inline[]): ComponentChildren =>
    parts.map((part, at) => renderPart(part, at, how));
  switch (block.kind) {
    case 'paragraph':
      return <p key={key}>{inline(block.parts)}</p>;
    case 'heading':
      // A real one would stand between the headings of the page.
      return (
        <p key={key}>
          <strong class="heading">{inline(block.parts)}</strong>
        </p>
      );
    case 'quote':
      return <blockquote key={key}>{block.blocks.map((each, at) => renderBlock(each, at, how))}</blockquote>;
    case 'list': {
      const items = block.items.map((item, at) => renderItem(item, at, how));
      return block.first === null ? (
        <ul key={key}>{items}</ul>
      ) : (
        <ol key={key} start={block.first}>
          {items}
        </ol>
      );
    }
    case 'code':
      return <CodeBlock key={key} text={block.text} language={block.language} />;
    case 'table': {
      const [head = [], ...rows] = block.rows;
      return (
        <div key={key} class="table" ref={makeFocusable}>
          <table>
            <thead>
              <tr>
                {head.map((cell, at) => (
                  <th key={at}>{inline(cell)}</th>
                ))}
              </tr>
            </thead>
            <tbody>
              {rows.map((row, line) => (
                <tr key={line}>
                  {row.map((cell, at) => (
                    <td key={at}>{inline(cell)}</td>
                  ))}
                </tr>
              ))}
            </tbody>
          </table>
        </div>
      );
    }
    case 'rule':
      return <hr key={key} />;
  }
}

function renderItem({ isDone, blocks }: ListItem, key: number, how: Rendering): JSX.Element {
  return (
    <li key={key} class={isDone === null ? '' : 'task'}>
      {isDone !== null && <span>{isDone ? '☑' : '☐'}</span>}
      {blocks.map((block, at) => renderBlock(block, at, how))}
    </li>
  );
}

function renderPart(part: Inline, key: number, how: Rendering): JSX.Element | string {
  const inside = (parts: readonly Inline[]): ComponentChildren =>
    parts.map((each, at) => renderPart(each, at, how));
  switch (part.kind) {
    case 'text':
      if (!how.query && !part.text.includes(':')) return part.text;
      return how.query ? (
        <Hits key={key} parts={markHits(part.text, how.query)} />
      ) : (
        <EmojiText key={key} text={part.text} />
      );
    case 'link':
      if (how.isInert) return part.text;
      return (
        <a
          key={key}
          href={part.address}
          title={part.address}
          target={isOwnLink(part.address) ? undefined : '_blank'}
          rel="noopener noreferrer nofollow"
        >
          {part.text}
        </a>
      );
    case 'mention':
      return <Mention key={key} {...how} name={part.name} text={part.text} />;
    case 'code':
      return <code key={key}>{part.text}</code>;
    case 'strong':
      return <strong key={key}>{inside(part.parts)}</strong>;
    case 'emphasis':
      return <em key={key}>{inside(part.parts)}</em>;
    case 'struck':
      return <s key={key}>{inside(part.parts)}</s>;
  }
}

/** So that keys can scroll it. */
function makeFocusable(element: HTMLElement | null): void {
  if (element !== null) element.tabIndex = 0;
}
