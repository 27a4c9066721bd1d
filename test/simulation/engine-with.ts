import type { ChatEvent, Result } from '../../src/chat/vocabulary/types.ts';
import type { Engine } from '../../src/replication/ports/engine.ts';

/** Returns the engine with some methods replaced. */
export function engineWith(
  engine: Engine<Result, ChatEvent>,
  changes: Partial<Engine<Result, ChatEvent>>,
): Engine<Result, ChatEvent> {
  return {
    node: engine.node,
    propose: (command, format, source) => engine.propose(command, format, source),
    barrier: (patienceMs) => engine.barrier(patienceMs),
    status: () => engine.status(),
    onApplied: (listener) => engine.onApplied(listener),
    onReset: (listener) => engine.onReset(listener),
    clusterMs: () => engine.clusterMs(),
    onStall: (listener) => engine.onStall(listener),
    onLeader: (listener) => engine.onLeader(listener),
    changeMembers: (change, tag) => engine.changeMembers(change, tag),
    transferLeader: (node) => engine.transferLeader(node),
    onMembers: (listener) => engine.onMembers(listener),
    handOver: () => engine.handOver(),
    stop: () => engine.stop(),
    ...changes,
  };
}
