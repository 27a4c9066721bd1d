/**
 * Limits appends to one entry, as with large entries. A leader then learns of its predecessors' entries one by one, and a follower
 * receives commit indexes beyond the appended entry. To the core, the other entries look lost.
 */
import { decodeFrame, encodeFrame } from '../../src/replication/formats/peer-frames.ts';
import type { PeerTransport } from '../../src/replication/ports/peer-transport.ts';

export function withSmallAppends(transport: PeerTransport, isActive = () => true): PeerTransport {
  const send = transport.send.bind(transport);
  transport.send = (node, lane, frame) => {
    const decoded = decodeFrame(frame);
    if (decoded?.kind !== 'raft' || !isActive()) return send(node, lane, frame);
    const messages = decoded.messages.map((message) =>
      message.type === 'MsgApp' ? { ...message, entries: message.entries.slice(0, 1) } : message,
    );
    return send(node, lane, encodeFrame({ kind: 'raft', messages }));
  };
  return transport;
}
