/**
 * The program `node`: `src/main.ts`, with the code of a failover compiled ahead. V8 compiles a function at its first call, and a follower
 * first runs the code for elections and for clients while writers wait.
 */
import '../src/cli/program/require-node.ts';
// Loaded before the flag changes, so that the schema library is compiled on demand.
import '../src/base/config.ts';
import { setFlagsFromString } from 'node:v8';

setFlagsFromString('--no-lazy');
await Promise.all([
  import('../src/replication/raft-engine.ts'),
  import('../src/replication/transport/tcp-transport.ts'),
  import('../src/chat/machine.ts'),
  import('../src/gateway/edge.ts'),
]);
setFlagsFromString('--lazy');
await import('../src/main.ts');
