import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import type { ChatView } from '../../chat/vocabulary/view.ts';
import type { Welcome } from '../../protocol/native.ts';
import type { Counters } from '../connections/counters.ts';
import type { Delivery } from '../connections/subscription.ts';
import type { Service } from '../requests/service.ts';
import type { FrameWriterPorts } from './frame-writer.ts';
import type { SharedEvents } from './shared-events.ts';

export type ClusterFacts = Pick<Welcome, 'leader' | 'nodes'>;

/** What all sessions of a node share. */
export interface NativeDependencies extends FrameWriterPorts {
  readonly service: Service;
  readonly delivery: Delivery;
  readonly sharedEvents: SharedEvents;
  readonly view: ChatView;
  readonly counters: Counters;
  readonly logger: Logger;
  readonly clock: Clock;
  readonly node: number;
  readonly cluster: () => ClusterFacts;
  /** The number of connections that clients are told. */
  readonly load: () => number;
  /** Whether clients should postpone work that can wait. */
  readonly isBusy: () => boolean;
  /** Time limit for the hello. Long, since clients keep one connection without it in reserve. */
  readonly helloMs: number;
  /** Runs the action after the events that are ready now. */
  readonly turn: (action: () => void) => void;
}
