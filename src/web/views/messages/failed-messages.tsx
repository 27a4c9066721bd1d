/** Messages that were rejected, or whose outcome is unknown. Their conversation may be closed or gone, so they have a place of their own. */

import type { JSX } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import { findByAddress, newConversation } from '../../model/conversations.ts';
import { statusOfEntry } from '../../model/message-status.ts';
import { hasFailed } from '../../model/outbox.ts';
import { useClose, useSelect, useViewContext } from '../context.ts';
import { DialogFrame } from '../controls/dialog-frame.tsx';
import { titleOf } from '../labels.ts';
import { OutboxRow } from './message-row.tsx';

export function FailedMessagesButton(): JSX.Element {
  const { app, texts } = useViewContext();
  const count = useSelect(({ outbox }) => outbox.filter(hasFailed).length);
  return (
    <div aria-live="polite">
      {count > 0 && (
        <button type="button" class="failed-button" onClick={() => app.showDialog({ kind: 'failed' })}>
          {texts.status.failed(count)}
        </button>
      )}
    </div>
  );
}

export function FailedMessagesDialog(): JSX.Element {
  const context = useViewContext();
  const { texts } = context;
  const close = useClose();
  const me = useSelect((state) => state.me);
  const isConnected = useSelect((state) => state.node !== null);
  const conversations = useSelect((state) => state.conversations);
  const outbox = useSelect((state) => state.outbox);
  // One that is sent again stays until it is confirmed.
  const keys = useRef(new Set<string>()).current;
  for (const { key } of outbox.filter(hasFailed)) keys.add(key);
  const entries = outbox.filter(({ key, state }) => keys.has(key) && state.kind !== 'committed');
  const isEmpty = entries.length === 0;
  useEffect(() => {
    if (isEmpty) close();
  }, [isEmpty]);
  return (
    <DialogFrame title={texts.status.failedTitle} size="large">
      <ul class="failed-messages">
        {entries.map((entry) => {
          const title = titleOf(findByAddress(conversations, entry.to) ?? newConversation(entry.to), context);
          return (
            <li key={entry.key}>
              <bdi class="tag">{entry.thread === undefined ? title : texts.threads.inside(title)}</bdi>
              <OutboxRow
                rowKey={entry.key}
                context={context}
                entry={entry}
                isContinued={false}
                me={me}
                status={statusOfEntry(entry.state, isConnected)}
              />
            </li>
          );
        })}
      </ul>
    </DialogFrame>
  );
}
