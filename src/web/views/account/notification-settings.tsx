/** Notifications of this browser: their settings, and the offer after the first message that deserves one. */

import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { PushChoice, Settings } from '../../model/app-state.ts';
import { canNotify, requestNotificationPermission } from '../../platform/notifications.ts';
import type { ViewContext } from '../context.ts';
import { useSelect, useViewContext } from '../context.ts';
import { Check, Choice, FormMessages } from '../controls/form.tsx';

/** Returns what went wrong, or null. The settings then say what is in force. */
async function changeNotifications(
  { app, texts }: ViewContext,
  change: Partial<Settings>,
): Promise<string | null> {
  const { notifier } = app.chat;
  app.settings.choose({ ...change, hasAnsweredOffer: true });
  if (change.notifies === true && !(await requestNotificationPermission())) {
    app.settings.choose({ notifies: false });
    return texts.settings.notificationsDenied;
  }
  if (await notifier.updatePush()) return null;
  app.settings.choose({ push: 'off' });
  await notifier.endPush();
  return texts.settings.pushFailed;
}

export function NotificationSettings(): JSX.Element {
  const context = useViewContext();
  const words = context.texts.settings;
  const { notifies, playsSound, push } = useSelect((state) => state.settings);
  const [error, setError] = useState<string | null>(null);
  const change = (chosen: Partial<Settings>): void =>
    void changeNotifications(context, chosen).then(setError);
  return (
    <>
      <Check
        label={words.notifications}
        hint={words.notificationsHint}
        isChecked={notifies}
        onChange={(isOn) => change({ notifies: isOn })}
      />
      {notifies && (
        <>
          <Check
            label={words.sound}
            isChecked={playsSound}
            onChange={(isOn) => context.app.settings.choose({ playsSound: isOn })}
          />
          <Choice<PushChoice>
            label={words.push}
            value={push}
            choices={[
              ['off', words.pushOff],
              ['plain', words.pushPlain],
              ['content', words.pushContent],
            ]}
            onChoose={(chosen) => change({ push: chosen })}
          />
        </>
      )}
      <FormMessages error={error} />
    </>
  );
}

export function NotificationOffer(): JSX.Element | null {
  const context = useViewContext();
  const { app, texts } = context;
  const isDue = useSelect(
    ({ offersNotifications, settings }) => offersNotifications && !settings.hasAnsweredOffer,
  );
  if (!isDue || !canNotify()) return null;
  const accept = async (): Promise<void> => {
    const error = await changeNotifications(context, { notifies: true, push: 'content' });
    if (error !== null) app.showError(error);
  };
  return (
    <div class="offer">
      <p>{texts.settings.offer}</p>
      <button type="button" class="primary" onClick={() => void accept()}>
        {texts.settings.acceptOffer}
      </button>
      <button type="button" onClick={() => app.settings.choose({ hasAnsweredOffer: true })}>
        {texts.settings.declineOffer}
      </button>
    </div>
  );
}
