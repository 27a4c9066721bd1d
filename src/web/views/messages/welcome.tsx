/** The beginning of a conversation: what it is, and what to do next. */

import type { JSX } from 'preact';
import type { Dialog } from '../../model/app-state.ts';
import { selectCanModerate } from '../../model/app-state.ts';
import type { Conversation } from '../../model/conversations.ts';
import { isPersonal } from '../../model/conversations.ts';
import { useSelect, useViewContext } from '../context.ts';
import { Avatar, ConversationIcon } from '../controls/avatar.tsx';
import type { IconName } from '../controls/icons.tsx';
import { Icon } from '../controls/icons.tsx';
import { bareTitleOf } from '../labels.ts';
import { MessageText } from './message-text.tsx';

const maxPeopleHere = 12;

type Step = readonly [IconName, label: string, Dialog];

export function Welcome({ conversation }: { readonly conversation: Conversation }): JSX.Element {
  const context = useViewContext();
  const { app, texts, nameOf } = context;
  const { chat, list } = texts;
  const me = useSelect((state) => state.me);
  const group = useSelect((state) => state.groups.get(conversation.id));
  const canModerate = useSelect(selectCanModerate);
  const isLobby = conversation.kind === 'lobby';
  const steps: Step[] = [];
  if (isLobby)
    steps.push(
      ['edit', list.write, { kind: 'new-conversation' }],
      ['hash', list.makeGroup, { kind: 'new-group' }],
      ['invite', texts.invite.title, { kind: 'invite' }],
    );
  if (canModerate) steps.push(['invite', chat.addPeople, { kind: 'group', tab: 'members' }]);
  if (canModerate && group?.topic === undefined)
    steps.push(['edit', chat.setTopic, { kind: 'group', tab: 'about' }]);
  const hasExpired = conversation.firstSequence > 1;
  const start = canModerate && conversation.lastSequence === 0 ? chat.startGroup : chat.start;
  const groupLead = group?.description ?? (hasExpired ? '' : start);
  return (
    <article class="welcome">
      <ConversationIcon conversation={conversation} />
      <h3>{isLobby ? chat.welcome(nameOf(me)) : bareTitleOf(conversation, context)}</h3>
      <MessageText
        text={isLobby ? chat.startLobby : isPersonal(conversation) ? chat.startPersonal : groupLead}
      />
      {hasExpired && <p class="hint">{chat.expired}</p>}
      <div class="next-steps">
        {steps.map(([icon, label, dialog], at) => (
          <button
            type="button"
            key={label}
            class={at === 0 ? 'primary' : undefined}
            onClick={() => app.showDialog(dialog)}
          >
            <Icon name={icon} />
            {label}
          </button>
        ))}
      </div>
      {isLobby && <PeopleHere me={me} />}
    </article>
  );
}

function PeopleHere({ me }: { readonly me: string }): JSX.Element | null {
  const { app, texts, nameOf } = useViewContext();
  const others = [...useSelect((state) => state.online)].filter((name) => name !== me);
  if (useSelect((state) => state.isLargeTeam)) return null;
  return (
    <div class="chips">
      <span class="hint">{others.length === 0 ? texts.chat.nobodyHere : texts.chat.here}</span>
      {others.slice(0, maxPeopleHere).map((name) => (
        <button type="button" key={name} onClick={() => app.showDialog({ kind: 'person', name })}>
          <Avatar name={name} />
          <bdi>{nameOf(name)}</bdi>
        </button>
      ))}
    </div>
  );
}
