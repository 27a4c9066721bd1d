/** Status line during and after a failover. */
import type { JSX } from 'preact';
import type { FailoverStatus } from '../model/failover.ts';
import { useSelect, useViewContext, type ViewContext } from './context.ts';

export function FailoverNotice(): JSX.Element {
  const context = useViewContext();
  const status = useSelect((state) => state.failover);
  return (
    <div class={`failover${status === null ? '' : ` failover-${status.kind}`}`} role="status">
      {status !== null && <span>{failoverText(status, context)}</span>}
    </div>
  );
}

function failoverText(status: FailoverStatus, { texts, formats }: ViewContext): string {
  const { failover } = texts;
  switch (status.kind) {
    case 'connecting':
      return failover.connecting(status.node);
    case 'unreachable':
      return failover.unreachable;
    case 'electing':
      return failover.electing;
    case 'session-lost':
      return failover.sessionLost;
    case 'recovered': {
      const { node, isNodeUp, leader, retried, unknownOutcomes, outageMs } = status;
      const fault = node === null ? failover.leaderChanged : failover.nodeDown(node);
      const parts = [isNodeUp ? failover.reconnected : fault, failover.leader(leader)];
      if (retried > 0) parts.push(failover.retried(retried));
      if (unknownOutcomes === 0) parts.push(failover.nothingLost);
      else if (unknownOutcomes !== null) parts.push(failover.unknownOutcomes(unknownOutcomes));
      parts.push(formats.duration(outageMs));
      return parts.join('; ');
    }
  }
}
