/** Mutants of the client library. */
import { Acknowledger } from '../../../src/client/acknowledger.ts';
import { Inbox } from '../../../src/client/inbox.ts';
import { Link } from '../../../src/client/link.ts';
import { RequestQueue } from '../../../src/client/request-queue.ts';
import { unchangedWiring } from '../wiring.ts';
import { type Mutant, replaceGetter, replaceMethod } from './mutant.ts';

const reusedRequestNumbers: Mutant = {
  name: 'reused-request-numbers',
  description: 'a client that resumes its session numbers requests from 1 again',
  profile: 'clients',
  wiring: unchangedWiring,
  patch: () => replaceMethod(RequestQueue.prototype, 'skipNumbers', () => () => undefined),
};

const cursorAhead: Mutant = {
  name: 'cursor-ahead',
  description: 'messages count as handled while the handler is still running',
  profile: 'clients',
  wiring: unchangedWiring,
  patch: () => {
    const undo = [
      replaceGetter(Inbox.prototype, 'cursor', function () {
        return this.received;
      }),
      replaceGetter(Inbox.prototype, 'handled', function () {
        return this.received ?? 0;
      }),
    ];
    return () => {
      for (const one of undo) one();
    };
  },
};

const welcomeBeforeLogin: Mutant = {
  name: 'welcome-before-login',
  description: 'a client believes a node that has not applied its login yet',
  profile: 'clients',
  wiring: unchangedWiring,
  patch: () => replaceMethod(Link.prototype, 'isBehind', () => () => false),
};

const readMarksForgotten: Mutant = {
  name: 'read-marks-forgotten',
  description: 'a client takes the read marks that it has sent for stored',
  profile: 'amendments',
  wiring: unchangedWiring,
  patch: () =>
    replaceMethod(
      Acknowledger.prototype,
      'markRead',
      (markRead) =>
        function (this: Acknowledger, conversation, sequence, mayWait) {
          markRead.call(this, conversation, sequence, mayWait);
          this.flush();
          this.confirmed(conversation, sequence);
        },
    ),
};

const pageMissesAmendments: Mutant = {
  name: 'page-misses-amendments',
  description: 'the chat page gets no edits, deletions and reactions',
  profile: 'pages',
  wiring: unchangedWiring,
  patch: () => replaceMethod(Inbox.prototype, 'receiveAmendment', () => () => undefined),
};

export const clientMutants: readonly Mutant[] = [
  reusedRequestNumbers,
  cursorAhead,
  welcomeBeforeLogin,
  readMarksForgotten,
  pageMissesAmendments,
];
