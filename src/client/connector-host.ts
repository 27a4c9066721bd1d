/** What the connector needs from the client, and reports to it. */

import type { Part } from '../protocol/compact-frames.ts';
import type { NativeFrame, Welcome } from '../protocol/native.ts';
import type { Status } from './status.ts';

export interface ConnectorHost {
  /** The encoded hello of the session. */
  hello(): string;
  /** Requests that follow the hello after a lost connection, without waiting for the welcome. */
  interrupted(): readonly Part[];
  /** Logins answered so far: a welcome that was requested before the last one is outdated. */
  loginCount(): number;
  /** A new connection is in use: unanswered requests may be sent on it. */
  welcomed(welcome: Welcome): void;
  /** The connection in use is gone: whatever it left unanswered must be sent again. */
  disconnected(): void;
  received(frame: NativeFrame): void;
  sessionEnded(): void;
  status(status: Status): void;
  /** When the oldest unanswered request was sent; null when there is none. */
  waitingSinceMs(): number | null;
  hasRequests(): boolean;
  /** Whether a change was sent and is unanswered. */
  hasChanges(): boolean;
  hasUnsentMessage(): boolean;
  /** Call `work` at this time or earlier. */
  wake(atMs: number): void;
}
