/** Files that go with the next message. */

import { type ComponentChildren, createContext, type JSX } from 'preact';
import { useContext, useState } from 'preact/hooks';
import { type Conversation, provisionalId } from '../../model/conversations.ts';
import type { ThreadRoot } from '../../model/threads.ts';
import { folderNamesIn, isPreviewable, toFileSource } from '../../platform/file-blobs.ts';
import { hasKeyboard } from '../../platform/screen.ts';
import { findComposer, useApp, useTexts, useViewContext } from '../context.ts';
import { Glyph } from '../controls/avatar.tsx';
import { IconButton } from '../controls/icons.tsx';
import { useBlobAddress } from '../controls/use-blob-address.ts';
import { destinationOf } from './use-composer.ts';

export interface Attachment {
  readonly files: readonly File[];
  /** `from`: what was dropped or pasted. */
  add(files: readonly File[], from?: DataTransfer | null): void;
  remove(file: File): void;
  /** Each becomes a message of its own. */
  send(): void;
}

type Attached = Readonly<Record<string, readonly File[]>>;

const AttachedContext = createContext<readonly [Attached, (change: (before: Attached) => Attached) => void]>([
  {},
  () => undefined,
]);

/** Keeps attached files while their conversation or thread is not shown. */
export function AttachmentScope({ children }: { readonly children: ComponentChildren }): JSX.Element {
  const [all, setAll] = useState<Attached>({});
  return <AttachedContext.Provider value={[all, setAll]}>{children}</AttachedContext.Provider>;
}

/** Files that wait for the next message, by conversation. */
export function useAttachment(conversation: Conversation, thread: ThreadRoot): Attachment {
  const key = `${conversation.id}/${thread}`;
  const firstKey = `${provisionalId(conversation.name)}/${thread}`;
  const app = useApp();
  const texts = useTexts();
  const [all, setAll] = useContext(AttachedContext);
  const files = all[key] ?? all[firstKey] ?? [];
  const set = (next: readonly File[]): void =>
    setAll((before) => ({ ...before, [firstKey]: [], [key]: next }));
  return {
    files,
    add(added, from = null) {
      const folders = folderNamesIn(from);
      if (folders.length > 0) app.showError(texts.file.folder);
      if (isSecureContext) set([...files, ...added.filter(({ name }) => !folders.includes(name))]);
      else app.showError(texts.file.insecure);
      if (hasKeyboard()) findComposer(thread)?.focus();
    },
    remove: (file) => set(files.filter((other) => other !== file)),
    send() {
      const refused = files.filter(
        (file) => !app.chat.sender.sendFile(destinationOf(conversation.name, thread), toFileSource(file)),
      );
      set(refused);
      if (refused.length > 0) app.showError(texts.chat.outboxFull);
    },
  };
}

interface Props {
  readonly files: readonly File[];
  readonly onRemove: (file: File) => void;
}

export function Attachments({ files, onRemove }: Props): JSX.Element | null {
  const { texts, formats } = useViewContext();
  if (files.length === 0) return null;
  return (
    <ul class="attachments" aria-label={texts.composer.attached}>
      {files.map((file, at) => (
        <li key={`${at} ${file.name}`}>
          {isPreviewable({ type: file.type, bytes: file.size }) ? (
            <Thumbnail file={file} />
          ) : (
            <Glyph icon="file" />
          )}
          <span class="file-name">
            <bdi>{file.name}</bdi>
            <span class="hint">{formats.bytes(file.size)}</span>
          </span>
          <IconButton icon="close" label={texts.composer.detach(file.name)} onClick={() => onRemove(file)} />
        </li>
      ))}
    </ul>
  );
}

function Thumbnail({ file }: { readonly file: File }): JSX.Element | null {
  const address = useBlobAddress(file);
  return address === null ? null : <img src={address} alt="" />;
}
