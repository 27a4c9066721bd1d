/** A person's card, a new conversation with one or several people, and invitations to the chat. */

import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { isQuiet } from '../../model/attention.ts';
import { personOf } from '../../model/directory.ts';
import { createInvitation } from '../../platform/tab-requests.ts';
import { errorText } from '../../texts/texts.ts';
import {
  openConversation,
  useApp,
  useClose,
  useGroupPresence,
  useSelect,
  useTexts,
  useViewContext,
} from '../context.ts';
import { Avatar } from '../controls/avatar.tsx';
import { CopyField } from '../controls/copy-field.tsx';
import { DialogFrame } from '../controls/dialog-frame.tsx';
import { EmojiText } from '../controls/emoji-text.tsx';
import { Field, Form, FormMessages, fieldText } from '../controls/form.tsx';
import { useEnterGroup } from '../groups/group-forms.tsx';
import { statusOf } from '../labels.ts';
import { PeoplePicker, PersonChip } from './people-picker.tsx';

export function PersonCard({ name }: { readonly name: string }): JSX.Element {
  const { app, texts, people, nameOf, formats } = useViewContext();
  const close = useClose();
  const person = personOf(people, name);
  const isMe = useSelect((state) => state.me === name);
  const isOnline = useSelect((state) => state.online.has(name));
  const isLargeTeam = useSelect((state) => state.isLargeTeam);
  useGroupPresence();
  const act = (): void => {
    if (isMe) app.showDialog({ kind: 'account' });
    else if (close()) openConversation(app, name);
  };
  return (
    <DialogFrame title={nameOf(name)} size="popover">
      <div class="person-card">
        <Avatar name={name} showsPresence />
        <div>
          <h3>
            <bdi>{nameOf(name)}</bdi>
          </h3>
          <p class="hint">
            @{name}
            {(isOnline || !isLargeTeam) && ` · ${isOnline ? texts.list.online : texts.list.offline}`}
          </p>
        </div>
        {statusOf(person) !== '' && (
          <p dir="auto">
            <EmojiText text={statusOf(person)} />
          </p>
        )}
        {isQuiet(person, Date.now()) && (
          <p class="hint">{texts.people.quietUntil(formats.time(person.quietUntilMs ?? 0))}</p>
        )}
        <button type="button" class="primary" autofocus onClick={act}>
          {isMe ? texts.people.editProfile : texts.people.write}
        </button>
      </div>
    </DialogFrame>
  );
}

export function NewConversationDialog(): JSX.Element {
  const { app, texts } = useViewContext();
  useGroupPresence();
  const close = useClose();
  const me = useSelect((state) => state.me);
  const [chosen, setChosen] = useState<readonly string[]>([]);
  const { isBusy, error, enter } = useEnterGroup();
  const [first] = chosen;
  const start = (): void => {
    if (chosen.length > 1) void enter({ op: 'open-conversation', users: chosen.join(' ') });
    else if (first !== undefined && close()) openConversation(app, first);
  };
  return (
    <DialogFrame title={texts.list.newConversation}>
      <div class="chips">
        {chosen.map((name) => (
          <PersonChip
            key={name}
            name={name}
            onRemove={() => setChosen(chosen.filter((other) => other !== name))}
          />
        ))}
        {first === undefined && <p class="hint">{texts.people.oneOrSeveral}</p>}
      </div>
      <PeoplePicker
        label={texts.people.find}
        listsAll
        excluded={[me, ...chosen]}
        onPick={(name) => setChosen([...chosen, name])}
        onSubmit={first === undefined ? undefined : start}
      />
      <FormMessages error={error} />
      <button type="button" class="primary" disabled={isBusy || first === undefined} onClick={start}>
        {texts.people.write}
      </button>
    </DialogFrame>
  );
}

export function InviteDialog(): JSX.Element {
  const app = useApp();
  const texts = useTexts();
  const words = texts.invite;
  const [link, setLink] = useState<string | null>(null);
  const [error, setError] = useState<string | null>(null);
  const create = async (form: HTMLFormElement): Promise<void> => {
    const made = await createInvitation(app.client, Number(fieldText(form, 'uses')));
    if ('code' in made) setLink(`${location.origin}/#invite=${made.code}`);
    else setError(made.error === 'DENIED' ? words.denied : errorText(texts, made.error));
  };
  return (
    <DialogFrame title={words.title}>
      <CopyField
        label={link === null ? words.address : words.link}
        value={link ?? `${location.origin}/`}
        texts={texts.copy}
      />
      {link === null && (
        <>
          <p class="hint">{words.lead}</p>
          <Form isLine submit={create}>
            <Field
              name="uses"
              label={words.uses}
              value="5"
              pattern="[1-9][0-9]{0,3}"
              inputMode="numeric"
              autocomplete="off"
              required
            />
            <button type="submit" class="primary">
              {words.create}
            </button>
          </Form>
          <FormMessages error={error} />
        </>
      )}
    </DialogFrame>
  );
}
