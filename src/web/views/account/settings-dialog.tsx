/** Settings of this browser. */

import type { JSX } from 'preact';
import type { LanguageChoice, ThemeChoice } from '../../model/app-state.ts';
import { catalogues } from '../../texts/texts.ts';
import { useApp, useSelect, useTexts } from '../context.ts';
import { DialogFrame } from '../controls/dialog-frame.tsx';
import { Choice } from '../controls/form.tsx';
import { NotificationSettings } from './notification-settings.tsx';

export function SettingsDialog(): JSX.Element {
  const app = useApp();
  const texts = useTexts();
  const { language, theme } = useSelect((state) => state.settings);
  return (
    <DialogFrame title={texts.settings.title}>
      <Choice<LanguageChoice>
        label={texts.settings.language}
        value={language}
        choices={[
          ['system', texts.settings.system],
          ['en', catalogues.en.name],
          ['de', catalogues.de.name],
        ]}
        onChoose={(chosen) => app.settings.choose({ language: chosen })}
      />
      <Choice<ThemeChoice>
        label={texts.settings.theme}
        value={theme}
        choices={[
          ['system', texts.settings.system],
          ['light', texts.settings.light],
          ['dark', texts.settings.dark],
        ]}
        onChoose={(chosen) => app.settings.choose({ theme: chosen })}
      />
      <NotificationSettings />
      <div class="dialog-actions">
        <button type="button" onClick={() => app.showDialog({ kind: 'help' })}>
          {texts.help.title}
        </button>
        <a class="button" href="/cluster/ui">
          {texts.settings.cluster}
        </a>
      </div>
    </DialogFrame>
  );
}
