/**
 * Makes a node crowded without simulating thousands of clients: subscribers that discard what they get, counted as connections and as members
 * of every group. The program keeps its real thresholds, and serves the simulated users after them.
 */
import type { ChatView } from '../../src/chat/vocabulary/view.ts';
import { crowdReaders } from '../../src/delivery/deferred-events.ts';
import type { Edge } from '../../src/gateway/edge.ts';

/** At each threshold, and just below it, so that a node crosses it as users connect and leave. */
export const crowdSizes = [
  crowdReaders.notices - 2,
  crowdReaders.notices,
  crowdReaders.messages - 2,
  crowdReaders.messages,
];
/** Duration of a turn of the event loop, so that entries are applied and faults happen during a round. */
export const CROWDED_TURN_MS = 4;
/** No real account has this id. */
const ACCOUNT = 0;

export function addBystanders({ counters, delivery }: Edge, count: number): void {
  const ignore = (): void => undefined;
  const events = { message: ignore, amended: ignore, advanced: ignore, receipt: ignore, group: ignore };
  counters.nativeConnections += count;
  for (let added = 0; added < count; added++) {
    delivery.hub.subscribe({
      account: ACCOUNT,
      ...events,
      changed: ignore,
      accountDeleted: ignore,
      reset: ignore,
    });
  }
}

/** The view for the gateway; the replicated state has no bystanders. */
export function withBystanders(view: ChatView, count: number): ChatView {
  if (count === 0) return view;
  return override(view, {
    conversation(id) {
      const group = view.conversation(id);
      if (group?.kind !== 'group') return group;
      return override(group, {
        memberCount: group.memberCount + count,
        includes: (account) => account === ACCOUNT || group.includes(account),
      });
    },
  });
}

function override<Target extends object>(target: Target, changes: Partial<Target>): Target {
  return new Proxy(target, {
    get(_target, key) {
      const value: unknown = Reflect.get(key in changes ? changes : target, key);
      return typeof value === 'function' ? value.bind(target) : value;
    },
  });
}
