import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import type { TurnBudget } from '../../base/turn-budget.ts';
import type { TurnQueue } from '../../base/turn-queue.ts';
import type { ChatView } from '../../chat/vocabulary/view.ts';
import type { Counters } from '../connections/counters.ts';
import type { OutageDetector } from '../connections/outage-detector.ts';
import type { Delivery } from '../connections/subscription.ts';
import type { Policy } from '../requests/policy.ts';
import type { Service } from '../requests/service.ts';
import type { DeliveryLeases } from './delivery-leases.ts';
import type { DeviceCursors } from './device-cursors.ts';
import type { Directory } from './directory.ts';
import type { Monitors } from './monitors.ts';

/** The cluster as an IRC network: what all IRC connections of a node share. */
export interface Network {
  /** The cluster's name, which is also the host of every user. */
  readonly name: string;
  /** The same on every node. */
  readonly serverName: string;
  /** Of this node's HTTP port or its proxy, for links to files. */
  readonly origin: string;
  /** Of one connection; 0: unlimited. */
  readonly linesPerSecond: number;
  readonly policy: Policy;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly counters: Counters;
  readonly view: ChatView;
  readonly service: Service;
  readonly delivery: Delivery;
  readonly directory: Directory;
  readonly monitors: Monitors;
  readonly devices: DeviceCursors;
  readonly leases: DeliveryLeases;
  readonly floods: TurnQueue;
  /** Separate, so that the replies to those who are connected do not wait behind a crowd that logs in. */
  readonly budgets: Readonly<Record<'logins' | 'replies', TurnBudget>>;
  readonly outage: OutageDetector;
}
