/** The input for messages. Drafts survive a reload. */

import type { JSX } from 'preact';
import { useRef, useState } from 'preact/hooks';
import { limits } from '../../../base/limits.ts';
import { deletedAccountName } from '../../../protocol/requests.ts';
import type { ComposerMode } from '../../model/app-state.ts';
import { filesToSend } from '../../model/clipboard.ts';
import type { Conversation } from '../../model/conversations.ts';
import { isInCodeBlock, markOf, toggleMark } from '../../model/emphasis.ts';
import { isComposing } from '../../model/keys.ts';
import { findMessage } from '../../model/message-window.ts';
import type { ThreadRoot } from '../../model/threads.ts';
import { hasKeyboard } from '../../platform/screen.ts';
import { composerId, useTexts, useViewContext } from '../context.ts';
import { Icon, IconButton } from '../controls/icons.tsx';
import { authorOf, titleOf } from '../labels.ts';
import { MessageLine, MessageText } from '../messages/message-text.tsx';
import type { Attachment } from './attachments.tsx';
import { Attachments } from './attachments.tsx';
import { applyFormat, FormatToolbar, keepFocus, selectionOf } from './format-toolbar.tsx';
import { replaceText } from './replace-text.ts';
import type { ComposerInput } from './use-composer.ts';
import { useComposer } from './use-composer.ts';
import { useSuggestions } from './use-suggestions.tsx';

interface ComposerProps {
  readonly conversation: Conversation;
  readonly thread: ThreadRoot;
  readonly attachment: Attachment;
  readonly onSent: () => void;
}

export function Composer(props: ComposerProps): JSX.Element {
  const texts = useTexts();
  if (props.conversation.name === deletedAccountName)
    return <p class="composer-gone">{texts.composer.deletedAccount}</p>;
  return <MessageForm {...props} />;
}

function MessageForm({ conversation, thread, attachment, onSent }: ComposerProps): JSX.Element {
  const context = useViewContext();
  const { app, texts, formats } = context;
  const field = useRef<HTMLTextAreaElement>(null);
  const suggestions = useSuggestions(field);
  const input = useComposer(field, conversation, thread);
  const [showsPreview, setPreview] = useState(false);
  const title = titleOf(conversation, context);
  const placeholder = thread === null ? texts.composer.placeholder(title) : texts.threads.reply;
  const sendLabel = input.isEditing ? texts.composer.save : texts.composer.send;

  const send = (): void => {
    if (input.isTooLong) return;
    const hasFiles = !input.isEditing && attachment.files.length > 0;
    if (hasFiles) attachment.send();
    input.send(hasFiles);
    suggestions.close();
    if (!input.isEditing) onSent();
  };
  const attachText = (): void => {
    const text = field.current?.value ?? '';
    attachment.add([new File([text], texts.composer.fileName, { type: 'text/markdown' })]);
    if (field.current !== null) replaceText(field.current, 0, text.length, '');
  };
  const handleInput = (): void => {
    input.handleInput();
    void suggestions.update();
  };
  const handleKey = (event: KeyboardEvent): void => {
    if (isComposing(event) || field.current === null) return;
    const mark = markOf(event);
    if (mark !== null) {
      event.preventDefault();
      applyFormat(field.current, (selection) => toggleMark(selection, mark));
    } else if (!suggestions.handleKey(event) && handleShortcut(event, field.current, { ...input, send }))
      event.preventDefault();
  };
  const handlePaste = (event: ClipboardEvent): void => {
    const { clipboardData } = event;
    const pasted = filesToSend(clipboardData?.getData('text/plain') ?? '', [...(clipboardData?.files ?? [])]);
    if (pasted.length === 0) return;
    event.preventDefault();
    attachment.add(pasted, clipboardData);
  };
  return (
    <form
      class="composer"
      onSubmit={(event) => {
        event.preventDefault();
        send();
      }}
    >
      {suggestions.list}
      <div class="composer-box">
        <ModeLine conversation={conversation} mode={input.mode} />
        <Attachments files={attachment.files} onRemove={attachment.remove} />
        {showsPreview && input.text !== '' && !input.isTooLong && (
          <div class="composer-preview">
            <MessageText text={input.text} />
          </div>
        )}
        <textarea
          ref={field}
          id={composerId(thread)}
          rows={1}
          dir="auto"
          aria-label={thread === null ? texts.composer.label(title) : placeholder}
          placeholder={attachment.files.length > 0 ? texts.composer.caption : placeholder}
          {...suggestions.attributes}
          onInput={handleInput}
          onKeyDown={handleKey}
          onPaste={handlePaste}
          onBlur={suggestions.close}
        />
        <div class="composer-tools">
          <AttachButton id={thread === null ? 'attach' : 'thread-attach'} onFiles={attachment.add} />
          <IconButton
            icon="smile"
            label={texts.emoji.title}
            onClick={() => app.showDialog({ kind: 'emoji', thread })}
          />
          <FormatToolbar field={field} />
          <IconButton
            icon="eye"
            label={texts.composer.preview}
            aria-pressed={showsPreview}
            onMouseDown={keepFocus}
            onClick={() => setPreview(!showsPreview)}
          />
          <button type="submit" class="send" aria-label={sendLabel} title={sendLabel} onMouseDown={keepFocus}>
            <Icon name={input.isEditing ? 'check' : 'up'} />
          </button>
        </div>
      </div>
      {input.isTooLong && (
        <p class="error" role="alert">
          {texts.composer.tooLong(formats.bytes(limits.messageBytes))}{' '}
          <button type="button" onClick={attachText}>
            {texts.composer.asFile}
          </button>
        </p>
      )}
    </form>
  );
}

/** Handles keys with a function; returns whether there was one. */
function handleShortcut(event: KeyboardEvent, field: HTMLTextAreaElement, input: ComposerInput): boolean {
  switch (event.key) {
    case 'Enter': {
      const beginsLine = event.shiftKey || !hasKeyboard() || isInCodeBlock(selectionOf(field));
      if (beginsLine && !event.ctrlKey && !event.metaKey) return false;
      input.send();
      return true;
    }
    case 'ArrowUp':
      return !(event.altKey || event.ctrlKey || event.metaKey) && input.editLast();
    case 'Escape':
      return input.cancel();
    default:
      return false;
  }
}

function AttachButton({
  id,
  onFiles,
}: {
  readonly id: string;
  readonly onFiles: Attachment['add'];
}): JSX.Element {
  const texts = useTexts();
  const files = useRef<HTMLInputElement>(null);
  return (
    <>
      <IconButton icon="clip" label={texts.composer.attach} onClick={() => files.current?.click()} />
      <input
        ref={files}
        type="file"
        multiple
        class="sr-only"
        tabIndex={-1}
        aria-hidden="true"
        id={id}
        onChange={(event) => {
          onFiles([...(event.currentTarget.files ?? [])]);
          event.currentTarget.value = '';
        }}
      />
    </>
  );
}

function ModeLine({
  conversation,
  mode,
}: {
  readonly conversation: Conversation;
  readonly mode: ComposerMode;
}): JSX.Element | null {
  const context = useViewContext();
  const { app, texts } = context;
  if (mode.kind === 'new') return null;
  const message = findMessage(conversation.window, mode.sequence);
  return (
    <div class="composer-mode">
      <span class="line-text">
        <strong>
          {mode.kind === 'reply'
            ? texts.composer.replying(message === null ? '' : authorOf(message, context))
            : texts.composer.editing}
        </strong>{' '}
        {message !== null && <MessageLine message={message} />}
      </span>
      <IconButton
        icon="close"
        label={texts.composer.cancel}
        onClick={() => app.setComposerMode({ kind: 'new' })}
      />
    </div>
  );
}
