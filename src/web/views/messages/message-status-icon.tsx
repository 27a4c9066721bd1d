/** Icon for the delivery status of an own message. */
import type { JSX } from 'preact';
import type { MessageStatus } from '../../model/message-status.ts';
import { useTexts } from '../context.ts';

function shape(status: MessageStatus): JSX.Element {
  switch (status) {
    case 'waiting':
      return <path d="M8 2.5a5.5 5.5 0 1 0 0 11 5.5 5.5 0 0 0 0-11ZM8 5v3.2l2 1.3" />;
    case 'sent':
      return <path d="M3 8.5 6.5 12 13 4.5" />;
    case 'committed':
      return (
        <g class="status-dots">
          <circle cx="8" cy="4.2" r="2" />
          <circle cx="3.9" cy="11.3" r="2" />
          <circle cx="12.1" cy="11.3" r="2" />
        </g>
      );
    case 'delivered':
    case 'read':
      return <path d="M1.5 8.5 4.5 12l6-7M7.5 11l1 1 6-7" />;
    case 'refused':
      return <path d="M8 3v6M8 12v.6" />;
    case 'unknown':
      return <path d="M5.5 6A2.5 2.5 0 1 1 8.6 8.4C8.1 8.7 8 9 8 9.6M8 12.3v.6" />;
  }
}

export function MessageStatusIcon({ status }: { readonly status: MessageStatus }): JSX.Element {
  const texts = useTexts();
  return (
    <span
      class={`status status-${status}`}
      role="img"
      aria-label={texts.status[status]}
      title={texts.status[status]}
    >
      <svg viewBox="0 0 16 16" aria-hidden="true" focusable="false">
        {shape(status)}
      </svg>
    </span>
  );
}
