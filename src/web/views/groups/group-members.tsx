/** Members of a group, and the ways to get more. */

import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { ChangeRequest } from '../../../protocol/operations.ts';
import type { GroupEntry, MemberEntry } from '../../../protocol/requests.ts';
import { selectCanModerate } from '../../model/app-state.ts';
import { hashOf } from '../../model/route.ts';
import { browserSecrets } from '../../platform/ports.ts';
import { failureText } from '../../texts/texts.ts';
import { useSelect, useViewContext } from '../context.ts';
import { CopyField } from '../controls/copy-field.tsx';
import { FormMessages } from '../controls/form.tsx';
import { IconButton } from '../controls/icons.tsx';
import { useRequest } from '../controls/use-request.ts';
import { PeoplePicker, PersonLine } from '../people/people-picker.tsx';

const membersPerPage = 100;

export interface GroupProps {
  readonly group: GroupEntry;
}

export function GroupMembers({ group: entry }: GroupProps): JSX.Element {
  const { app, texts, nameOf } = useViewContext();
  const words = texts.group;
  const group = entry.name;
  const { members, memberCount } = useSelect((state) => state.details);
  const canModerate = useSelect(selectCanModerate);
  const isOwner = useSelect(({ me }) => entry.owner === me);
  const [shown, setShown] = useState(membersPerPage);
  const [messages, setMessages] = useState({ error: '', done: '' });
  /** Several may be pending, because people are added one right after the other. */
  const change = async (request: ChangeRequest, done = ''): Promise<void> => {
    const error = failureText(texts, await app.chat.groups.change(request));
    setMessages(error === null ? { error: '', done } : { error, done: '' });
  };
  const rank = ({ owner, moderator }: MemberEntry): number => (owner ? 2 : Number(moderator === true));
  return (
    <>
      {canModerate && (
        <PeoplePicker
          label={texts.chat.addPeople}
          excluded={members.map(({ name }) => name)}
          onPick={(user) => void change({ op: 'add-member', group, user }, words.added(nameOf(user)))}
        />
      )}
      <FormMessages {...messages} />
      <ul class="members" aria-label={texts.chat.members(memberCount)}>
        {members
          .toSorted((a, b) => rank(b) - rank(a))
          .slice(0, shown)
          .map(({ name: user, owner, moderator = false }) => (
            <li key={user}>
              <button
                type="button"
                class="member"
                onClick={() => app.showDialog({ kind: 'person', name: user })}
              >
                <PersonLine name={user} />
              </button>
              {(owner || moderator) && <span class="tag">{owner ? words.owner : words.moderator}</span>}
              {isOwner && !owner && (
                <IconButton
                  icon="shield"
                  label={(moderator ? words.demote : words.promote)(nameOf(user))}
                  onClick={() => void change({ op: 'set-moderator', group, user, moderator: !moderator })}
                />
              )}
              {!owner && (moderator ? isOwner : canModerate) && (
                <IconButton
                  icon="close"
                  label={words.remove(nameOf(user))}
                  onClick={() => void change({ op: 'remove-member', group, user })}
                />
              )}
            </li>
          ))}
      </ul>
      {members.length > shown && (
        <button type="button" onClick={() => setShown(2 * shown)}>
          {texts.search.more}
        </button>
      )}
      {canModerate && <GroupLinks group={entry} />}
    </>
  );
}

function GroupLinks({ group: { name: group, conversation } }: GroupProps): JSX.Element {
  const { app, texts } = useViewContext();
  const [link, setLink] = useState<string | null>(null);
  const [done, setDone] = useState('');
  const { error, run } = useRequest();
  const create = async (): Promise<void> => {
    const code = browserSecrets.hex(16);
    if (!(await run(() => app.client.request({ op: 'create-group-link', group, code })))) return;
    setLink(`${location.origin}/${hashOf({ kind: 'join', conversation, code })}`);
    setDone('');
  };
  const revoke = async (): Promise<void> => {
    if (!(await run(() => app.client.request({ op: 'revoke-group-links', group })))) return;
    setLink(null);
    setDone(texts.group.linksRevoked);
  };
  return (
    <>
      {link !== null && <CopyField label={texts.invite.link} value={link} texts={texts.copy} />}
      <div class="dialog-actions">
        {link === null && (
          <button type="button" class="primary" onClick={() => void create()}>
            {texts.group.inviteByLink}
          </button>
        )}
        <button type="button" onClick={() => void revoke()}>
          {texts.group.revokeLinks}
        </button>
      </div>
      <FormMessages error={error} done={done} />
    </>
  );
}
