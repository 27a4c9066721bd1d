/** Sends, edits and stores as a draft what the user types. */

import type { RefObject } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { limits } from '../../../base/limits.ts';
import { lastEditable } from '../../model/amendments.ts';
import type { ComposerMode } from '../../model/app-state.ts';
import type { Conversation } from '../../model/conversations.ts';
import { findMessage } from '../../model/message-window.ts';
import type { Destination } from '../../model/outbox.ts';
import type { ThreadRoot } from '../../model/threads.ts';
import { hasKeyboard } from '../../platform/screen.ts';
import { reportFailure, useApp, useSelect, useViewContext } from '../context.ts';

const encoder = new TextEncoder();

const newMessage: ComposerMode = { kind: 'new' };

export interface ComposerInput {
  readonly mode: ComposerMode;
  readonly text: string;
  readonly isEditing: boolean;
  readonly isTooLong: boolean;
  /** Call when the text changes. */
  handleInput(): void;
  /** `followsFiles`: they have been sent before. */
  send(followsFiles?: boolean): void;
  /** Edits the user's last message. False: there is none. */
  editLast(): boolean;
  /** Cancels a reply or edit. False: there is none. */
  cancel(): boolean;
}

export function useComposer(
  field: RefObject<HTMLTextAreaElement | null>,
  conversation: Conversation,
  thread: ThreadRoot,
): ComposerInput {
  const { name, window } = conversation;
  const context = useViewContext();
  const { app, texts } = context;
  const composerMode = useSelect(({ composerMode: mode }) =>
    mode.kind !== 'new' && mode.thread === thread ? mode : newMessage,
  );
  const draftKey = draftKeyOf(conversation, thread);
  const me = useSelect((state) => state.me);
  const [typed, setTyped] = useState('');
  const edited = composerMode.kind === 'edit' ? composerMode.sequence : null;

  useFieldText(field, conversation, draftKey, composerMode);
  useLayoutEffect(() => setTyped(field.current?.value ?? ''), [draftKey, edited]);

  const handleInput = (): void => {
    const text = field.current?.value ?? '';
    fitHeight(field.current);
    setTyped(text);
    if (edited !== null) return;
    app.settings.setDraft(draftKey, text);
    if (text !== '' && thread === null) app.chat.presence.sendTyping(name);
  };
  const sendNew = (text: string, followsFiles: boolean): void => {
    if (text === '' || exceedsLimit(text)) return;
    if (!app.sendText(destinationOf(name, thread), text, followsFiles)) {
      app.showError(texts.chat.outboxFull);
      return;
    }
    setText(field.current, '');
    handleInput();
  };
  /** Restores the draft at once. */
  const saveEdit = (sequence: number, text: string): void => {
    if (exceedsLimit(text)) return;
    const before = findMessage(window, sequence)?.text;
    app.setComposerMode({ kind: 'new' });
    if (text === '' || text === before) return;
    reportFailure(context, app.client.edit(conversation.id, sequence, text));
  };
  const send = (followsFiles = false): void => {
    const text = field.current?.value.trim() ?? '';
    if (edited === null) sendNew(text, followsFiles);
    else saveEdit(edited, text);
  };
  const editLast = (): boolean => {
    const last =
      field.current?.value === '' && composerMode.kind === 'new'
        ? lastEditable(conversation, me, thread)
        : null;
    if (last !== null) app.setComposerMode({ kind: 'edit', sequence: last.sequence, thread });
    return last !== null;
  };
  const cancel = (): boolean => {
    if (composerMode.kind === 'new') return false;
    app.setComposerMode({ kind: 'new' });
    return true;
  };
  return {
    mode: composerMode,
    isEditing: edited !== null,
    text: typed,
    isTooLong: exceedsLimit(typed),
    handleInput,
    send,
    editLast,
    cancel,
  };
}

/** Fills the field with the draft or the message to edit, and focuses it. */
function useFieldText(
  field: RefObject<HTMLTextAreaElement | null>,
  { id, window }: Conversation,
  draftKey: string,
  composerMode: ComposerMode,
): void {
  const app = useApp();
  const edited = composerMode.kind === 'edit' ? composerMode.sequence : null;
  const shown = useRef<{ readonly id: string; readonly edited: number | null } | null>(null);
  useLayoutEffect(() => {
    // Keep the text when the group is renamed.
    const isSame = shown.current?.id === id && shown.current.edited === edited;
    shown.current = { id, edited };
    if (isSame) return;
    const message = edited === null ? null : findMessage(window, edited);
    setText(field.current, message?.text ?? app.settings.draft(draftKey));
    if (hasKeyboard()) field.current?.focus();
  }, [draftKey, edited]);
  // Another tab removes the draft when it sends a message of its own.
  useLayoutEffect(() => {
    const restore = (): void => {
      if (edited === null && app.settings.draft(draftKey) === '')
        app.settings.setDraft(draftKey, field.current?.value ?? '');
    };
    addEventListener('focus', restore);
    return () => removeEventListener('focus', restore);
  }, [draftKey, edited]);
  // Also after clicks on Reply and Edit.
  useLayoutEffect(() => {
    if (composerMode.kind !== 'new' || hasKeyboard()) field.current?.focus();
  }, [composerMode]);
}

function draftKeyOf({ id, name }: Conversation, thread: ThreadRoot): string {
  return thread === null ? name : `${id}/${thread}`;
}

export function destinationOf(to: string, thread: ThreadRoot): Destination {
  return thread === null ? { to } : { to, thread };
}

function exceedsLimit(text: string): boolean {
  return encoder.encode(text).length > limits.messageBytes;
}

function setText(field: HTMLTextAreaElement | null, text: string): void {
  if (field !== null) field.value = text;
  fitHeight(field);
}

/** Adapts the height of the field to its text. */
function fitHeight(field: HTMLTextAreaElement | null): void {
  if (!field?.parentElement) return;
  // If the box shrank while the field is measured, the browser would scroll the messages above it.
  const box = field.parentElement;
  box.style.height = `${box.offsetHeight}px`;
  field.style.height = 'auto';
  if (field.value !== '' && field.scrollHeight > 0) field.style.height = `${field.scrollHeight}px`;
  box.style.height = '';
}
