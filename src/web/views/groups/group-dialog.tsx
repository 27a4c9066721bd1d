/** The open group: members first, settings behind. */

import type { JSX } from 'preact';
import { useEffect, useId, useState } from 'preact/hooks';
import { limits } from '../../../base/limits.ts';
import type { GroupTab } from '../../model/app-state.ts';
import { selectCanModerate, selectOpen } from '../../model/app-state.ts';
import { useClose, useSelect, useViewContext } from '../context.ts';
import { ConfirmButton } from '../controls/confirm-button.tsx';
import { DialogFrame } from '../controls/dialog-frame.tsx';
import { Field, Form, FormMessages, fieldText } from '../controls/form.tsx';
import { moveFocus } from '../controls/menu.tsx';
import { useRequest } from '../controls/use-request.ts';
import { titleOf } from '../labels.ts';
import { MessageText } from '../messages/message-text.tsx';
import type { GroupProps } from './group-members.tsx';
import { GroupMembers } from './group-members.tsx';
import { GroupSettings, GroupWebhooks } from './group-settings.tsx';

const panels = { members: GroupMembers, about: GroupAbout, settings: GroupSettings, webhooks: GroupWebhooks };

export function GroupDialog({ tab: first }: { readonly tab: GroupTab }): JSX.Element | null {
  const context = useViewContext();
  const words = context.texts.group;
  const close = useClose();
  const id = useId();
  const [chosen, setTab] = useState(first);
  const conversation = useSelect(selectOpen);
  const group = useSelect(({ groups, openId }) => groups.get(openId ?? ''));
  const isOwner = useSelect(({ me }) => group?.owner === me);
  useEffect(() => void context.app.chat.details.listAllMembers(), [conversation?.id]);
  // The user has left the group or was removed from it.
  useEffect(() => {
    if (conversation === null && close()) location.hash = '#/';
  }, [conversation]);
  if (conversation === null || group === undefined) return null;
  const tabs: readonly GroupTab[] = isOwner
    ? ['members', 'about', 'settings', 'webhooks']
    : ['members', 'about'];
  const tab = tabs.includes(chosen) ? chosen : 'members';
  const Panel = panels[tab];
  return (
    <DialogFrame title={group.unnamed === true ? titleOf(conversation, context) : words.title(group.name)}>
      <div
        class="tabs"
        role="tablist"
        onKeyDown={(event) => moveFocus(event, 'button', { ArrowLeft: -1, ArrowRight: 1 })}
      >
        {tabs.map((each) => (
          <button
            type="button"
            key={each}
            role="tab"
            id={`${id}-${each}`}
            aria-selected={each === tab}
            tabIndex={each === tab ? 0 : -1}
            onClick={() => setTab(each)}
            onFocus={() => setTab(each)}
          >
            {words.tabs[each]}
          </button>
        ))}
      </div>
      <section role="tabpanel" aria-labelledby={`${id}-${tab}`}>
        <Panel group={group} />
      </section>
    </DialogFrame>
  );
}

function GroupAbout({
  group: { name: group, topic = '', description = '', unnamed, closed, private: isPrivate },
}: GroupProps): JSX.Element {
  const { app, texts } = useViewContext();
  const words = texts.group;
  const id = useId();
  const canModerate = useSelect(selectCanModerate);
  const { isBusy, isDone, error, run } = useRequest();
  const save = async (form: HTMLFormElement): Promise<void> => {
    await run(() =>
      app.chat.groups.change({
        op: 'describe-group',
        group,
        topic: fieldText(form, 'topic'),
        description: fieldText(form, 'description'),
      }),
    );
  };
  return (
    <>
      <p class="hint">
        {unnamed === true
          ? texts.chat.startPersonal
          : words.access[isPrivate ? 'private' : closed ? 'closed' : 'open'].hint}
      </p>
      {canModerate ? (
        <Form submit={save}>
          <Field
            name="topic"
            label={words.topic}
            value={topic}
            maxLength={limits.topicChars}
            autocomplete="off"
          />
          <div class="field">
            <label for={id}>{words.description}</label>
            <textarea
              id={id}
              name="description"
              rows={4}
              maxLength={limits.descriptionChars}
              defaultValue={description}
            />
          </div>
          <button type="submit" class="primary" disabled={isBusy}>
            {texts.account.save}
          </button>
        </Form>
      ) : (
        <MessageText text={`${topic}\n\n${description}`.trim()} />
      )}
      <FormMessages error={error} done={isDone ? texts.account.saved : ''} />
      <ConfirmButton
        label={words.leave}
        question={words.confirmLeave}
        onConfirm={() => void run(() => app.chat.groups.change({ op: 'leave-group', group }))}
      />
    </>
  );
}
