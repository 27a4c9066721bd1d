/** The menu behind the user's own name: status and "do not disturb". */

import type { JSX } from 'preact';
import { useRef, useState } from 'preact/hooks';
import { limits } from '../../../base/limits.ts';
import { isQuiet } from '../../model/attention.ts';
import { personOf } from '../../model/directory.ts';
import { EmojiPicker } from '../composer/emoji-dialog.tsx';
import { reportFailure, useClose, useSelect, useViewContext } from '../context.ts';
import { DialogFrame } from '../controls/dialog-frame.tsx';
import { Field, Form, FormMessages, fieldText } from '../controls/form.tsx';
import { Menu, MenuItem } from '../controls/menu.tsx';
import { useRequest } from '../controls/use-request.ts';
import { statusOf } from '../labels.ts';

const hourMs = 3_600_000;
/** "Until tomorrow" ends at this local hour. */
const morningHour = 8;

export function OwnMenu(): JSX.Element {
  const context = useViewContext();
  const { app, texts, people, formats } = context;
  const me = personOf(
    people,
    useSelect((state) => state.me),
  );
  const quietUntil = (quietUntilMs: number): void =>
    reportFailure(context, app.client.request({ op: 'set-status', quietUntilMs }));
  return (
    <Menu title={texts.list.account}>
      <MenuItem
        icon="smile"
        label={statusOf(me) || texts.people.setStatus}
        onChoose={() => app.showDialog({ kind: 'status' })}
      />
      <MenuItem
        icon="person"
        label={texts.people.editProfile}
        onChoose={() => app.showDialog({ kind: 'account' })}
      />
      <hr />
      {isQuiet(me, Date.now()) ? (
        <>
          <p class="hint">{texts.people.quietUntil(formats.time(me.quietUntilMs ?? 0))}</p>
          <MenuItem icon="bell" label={texts.people.endQuiet} onChoose={() => quietUntil(0)} />
        </>
      ) : (
        <>
          <MenuItem
            icon="moon"
            label={texts.people.quietForHour}
            onChoose={() => quietUntil(Date.now() + hourMs)}
          />
          <MenuItem
            icon="moon"
            label={texts.people.quietForDay}
            onChoose={() => quietUntil(new Date().setHours(24 + morningHour, 0, 0, 0))}
          />
        </>
      )}
      <hr />
      <MenuItem
        icon="open"
        label={texts.account.logOut}
        onChoose={() => (app.isIdle ? void app.logout() : app.showDialog({ kind: 'account' }))}
      />
    </Menu>
  );
}

export function StatusDialog(): JSX.Element {
  const { app, texts, people } = useViewContext();
  const close = useClose();
  const me = personOf(
    people,
    useSelect((state) => state.me),
  );
  const [emoji, setEmoji] = useState(me.statusEmoji ?? '💬');
  const [isPicking, setPicking] = useState(false);
  const field = useRef<HTMLInputElement>(null);
  const { isBusy, error, run } = useRequest();
  const save = async (status: { readonly emoji: string; readonly text: string }): Promise<void> => {
    if (await run(() => app.client.request({ op: 'set-status', ...status }))) close();
  };
  const pick = (picked: string): void => {
    setEmoji(picked);
    setPicking(false);
    field.current?.focus();
  };
  return (
    <DialogFrame title={texts.people.setStatus}>
      <Form submit={(form) => save({ emoji, text: fieldText(form, 'status') })}>
        <div class="form form-line">
          <Field
            name="status"
            label={texts.people.status}
            value={me.statusText ?? ''}
            maxLength={limits.statusChars}
            inputRef={field}
            autocomplete="off"
          />
          <button
            type="button"
            aria-label={texts.emoji.title}
            aria-expanded={isPicking}
            onClick={() => setPicking(!isPicking)}
          >
            {emoji}
          </button>
        </div>
        {isPicking ? (
          <EmojiPicker onPick={pick} />
        ) : (
          <div class="chips">
            {texts.people.usualStatuses.map((status) => (
              <button type="button" key={status.text} onClick={() => void save(status)}>
                {status.emoji} {status.text}
              </button>
            ))}
          </div>
        )}
        <FormMessages error={error} />
        <div class="dialog-actions">
          <button type="submit" class="primary" disabled={isBusy}>
            {texts.account.save}
          </button>
          {statusOf(me) !== '' && (
            <button type="button" onClick={() => void save({ emoji: '', text: '' })}>
              {texts.people.clearStatus}
            </button>
          )}
        </div>
      </Form>
    </DialogFrame>
  );
}
