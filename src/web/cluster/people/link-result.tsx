/** A link that the administrator passes on. The code in it exists only here. */
import type { JSX } from 'preact';
import { CopyField } from '../../views/controls/copy-field.tsx';
import type { Catalogue } from '../texts/en.ts';
import type { PeopleOutcome } from './directory.ts';

const dayMs = 24 * 3_600_000;

interface Props {
  readonly kind: 'invite' | 'reset';
  readonly user?: string;
  readonly made: Extract<PeopleOutcome, { readonly kind: 'done' }>;
  readonly texts: Catalogue;
  readonly onClose: () => void;
}

export function LinkResult({ kind, user = '', made, texts, onClose }: Props): JSX.Element {
  const { people, copy } = texts;
  const days = Math.max(1, Math.round((made.lifetimeMs ?? dayMs) / dayMs));
  return (
    <div class="form">
      <CopyField
        label={kind === 'reset' ? people.resetLink(user) : people.inviteLink}
        value={`${location.origin}/#${kind}=${encodeURIComponent(made.code ?? '')}`}
        texts={copy}
      />
      <p>{kind === 'reset' ? people.resetValid(days) : people.inviteValid(days)}</p>
      <div class="buttons">
        <button type="button" class="primary" onClick={onClose}>
          {people.close}
        </button>
      </div>
    </div>
  );
}
