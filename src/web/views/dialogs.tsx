/** Renders the open dialog. */

import type { JSX } from 'preact';
import type { Dialog } from '../model/app-state.ts';
import { AccountDialog } from './account/account-dialog.tsx';
import { OwnMenu, StatusDialog } from './account/own-menu.tsx';
import { SettingsDialog } from './account/settings-dialog.tsx';
import { EmojiDialog } from './composer/emoji-dialog.tsx';
import { DialogContext, useApp, useClose, useSelect, useTexts } from './context.ts';
import { DialogFrame } from './controls/dialog-frame.tsx';
import { useRequest } from './controls/use-request.ts';
import { ConversationMenu, PinsDialog, SectionDialog } from './conversation/conversation-menu.tsx';
import { JumpDialog } from './finding/jump-dialog.tsx';
import { SearchDialog } from './finding/search-dialog.tsx';
import { GroupDialog } from './groups/group-dialog.tsx';
import { JoinGroupDialog, NewGroupDialog } from './groups/group-forms.tsx';
import { FailedMessagesDialog } from './messages/failed-messages.tsx';
import { Gallery } from './messages/gallery.tsx';
import { MessageMenu } from './messages/message-actions.tsx';
import { InviteDialog, NewConversationDialog, PersonCard } from './people/people-dialogs.tsx';

export function Dialogs(): JSX.Element | null {
  const dialog = useSelect((state) => state.dialog);
  if (dialog === null) return null;
  return (
    // The key resets the state when the same dialog opens again.
    <DialogContext.Provider key={dialog} value={dialog}>
      <OpenDialog dialog={dialog} />
    </DialogContext.Provider>
  );
}

function OpenDialog({ dialog }: { readonly dialog: Dialog }): JSX.Element {
  switch (dialog.kind) {
    case 'jump':
      return <JumpDialog text={dialog.text ?? ''} />;
    case 'new-group':
      return <NewGroupDialog group={dialog.group ?? ''} />;
    case 'join-group':
    case 'join-by-link':
      return <JoinGroupDialog dialog={dialog} />;
    case 'group':
      return <GroupDialog tab={dialog.tab} />;
    case 'account':
      return <AccountDialog />;
    case 'settings':
      return <SettingsDialog />;
    case 'search':
      return <SearchDialog />;
    case 'delete-message':
      return <DeleteDialog conversation={dialog.conversation} sequence={dialog.sequence} />;
    case 'emoji':
    case 'reaction':
      return <EmojiDialog dialog={dialog} />;
    case 'help':
      return <HelpDialog />;
    case 'gallery':
      return <Gallery first={dialog.message} />;
    case 'message-menu':
      return <MessageMenu message={dialog.message} thread={dialog.thread} />;
    case 'conversation-menu':
      return <ConversationMenu id={dialog.conversation} />;
    case 'section':
      return <SectionDialog id={dialog.conversation} />;
    case 'pins':
      return <PinsDialog />;
    case 'failed':
      return <FailedMessagesDialog />;
    case 'person':
      return <PersonCard name={dialog.name} />;
    case 'new-conversation':
      return <NewConversationDialog />;
    case 'invite':
      return <InviteDialog />;
    case 'own-menu':
      return <OwnMenu />;
    case 'status':
      return <StatusDialog />;
  }
}

function DeleteDialog(props: { readonly conversation: string; readonly sequence: number }): JSX.Element {
  const app = useApp();
  const texts = useTexts();
  const close = useClose();
  const { isBusy, error, run } = useRequest();
  const remove = async (): Promise<void> => {
    if (await run(() => app.client.request({ op: 'delete-message', ...props }))) close();
  };
  return (
    <DialogFrame title={texts.message.remove}>
      <p>{texts.message.confirmRemove}</p>
      <p class="error" role="alert">
        {error}
      </p>
      <div class="dialog-actions">
        <button type="button" autofocus onClick={close}>
          {texts.dialog.no}
        </button>
        <button type="button" class="danger" disabled={isBusy} onClick={() => void remove()}>
          {texts.dialog.yes}
        </button>
      </div>
    </DialogFrame>
  );
}

function HelpDialog(): JSX.Element {
  const texts = useTexts();
  return (
    <DialogFrame title={texts.help.title} size="large">
      <dl class="keys">
        {texts.help.keys.map(([keys, meaning]) => (
          <div key={keys}>
            <dt>
              <kbd>{keys}</kbd>
            </dt>
            <dd>{meaning}</dd>
          </div>
        ))}
      </dl>
    </DialogFrame>
  );
}
