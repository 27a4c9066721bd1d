/** The command line of `npm run bench`. */
import { programCommand } from '../../../src/base/package-files.ts';
import type { Program } from '../../../src/cli/program/arguments.ts';

export const program: Program = {
  command: programCommand('bench'),
  summary: 'Measures durable messages a second, sent by one process through three nodes of its own.',
  flags: [
    { name: 'in-flight', value: 'N', help: 'unanswered messages (default: 1, 16, 64, 256 and 1024 in turn)' },
    { name: 'seconds', value: 'S', help: 'measured time of each (default 5, after 1 unmeasured second)' },
    {
      name: 'warm-up',
      value: 'S',
      help: 'unmeasured load at the start, while V8 optimizes (default 20; 0 with --people or --growth)',
    },
    {
      name: 'fan-out',
      value: 'R',
      help: 'send to a group of R readers on one node; counts messages that all have',
    },
    { name: 'bare', help: 'with --fan-out: in turns with a loop that only writes to the sockets' },
    { name: 'peers', help: 'in turns with etcd and nats-server, where they are installed' },
    {
      name: 'rounds',
      value: 'N',
      help: 'with --peers or --bare: turns of each; the median counts (default 3)',
    },
    { name: 'jetstream-sync', help: 'with --peers: JetStream syncs each write (nats-server 2.10 or later)' },
    { name: 'picture', value: 'FILE', help: 'with --peers: also write a chart as SVG' },
    {
      name: 'people',
      value: 'P',
      help: 'instead: P clients in groups of 50 on one node, which is then killed',
    },
    { name: 'browsers', help: 'with --people: the clients run the code of the chat page' },
    { name: 'minimal', help: 'with --people: only the chat, with readers that take little CPU time' },
    { name: 'stop', help: 'with --people: stop the node with SIGTERM instead of SIGKILL' },
    { name: 'hang', help: 'with --people: pause the node with SIGSTOP instead of killing it' },
    { name: 'production', help: 'with --people: the profile "production"; all clients share one address' },
    { name: 'growth', value: 'M', help: 'instead: a cluster that holds M messages, beside an empty one' },
    { name: 'files', value: 'F', help: 'with --growth: it also holds F small files (default 0)' },
    { name: 'sessions', value: 'S', help: 'with --growth: S accounts are logged in (default: a tenth)' },
    {
      name: 'profiles',
      help: 'with --growth: accounts have display name, address and status, and sign in by a provider',
    },
    { name: 'groups', value: 'G', help: 'with --growth or --people: groups of each account (default 1)' },
    { name: 'flood', value: 'P', help: 'instead: longest delays while a bot floods a group of P people' },
    { name: 'push', value: 'P', help: 'instead: Web Push to P people, also through kills of the leader' },
    { name: 'bot', value: 'P', help: 'instead: pauses by a bot with P direct conversations and P threads' },
    { name: 'idle', help: 'instead: start of a node, and memory and CPU time while nobody uses it' },
    { name: 'scroll', value: 'M', help: 'in a browser: scroll through a conversation of M messages' },
    { name: 'absence', value: 'M', help: 'in a browser: log in over a slow link after missing M messages' },
    { name: 'search', value: 'M', help: 'without a cluster: search among M messages' },
    { name: 'connections', value: 'C', help: 'sessions of the client process (default 4)' },
    {
      name: 'conversations',
      value: 'N',
      help: 'alone, with --peers or --growth: write to N groups at random',
    },
    { name: 'bytes', value: 'B', help: 'length of a message (default 200)' },
    { name: 'one-letter', help: 'alone or with --peers: messages repeat a letter instead of having words' },
    { name: 'json', help: 'print JSON instead of a table' },
  ],
};
