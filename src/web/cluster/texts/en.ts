/** English texts of the cluster view. Other languages must have the same keys. */
import { en as chat } from '../../texts/en.ts';

const list = (nodes: readonly number[]): string =>
  nodes.length < 2 ? `Node ${nodes[0] ?? ''}` : `Nodes ${nodes.slice(0, -1).join(', ')} and ${nodes.at(-1)}`;

const days = (count: number): string => (count === 1 ? 'one day' : `${count} days`);

export const en = {
  code: 'en',
  title: (name: string) => `Cluster ${name}`,
  pageTitle: 'Cluster · Conclave',
  toChat: 'Chat',
  overview: 'Overview',
  connecting: 'Connecting…',
  summary: {
    allUp: (voters: number) => (voters === 1 ? 'The only node is up.' : `All ${voters} nodes are up.`),
    down: (nodes: readonly number[]) => `${list(nodes)} ${nodes.length === 1 ? 'is' : 'are'} down.`,
    cutOff: (nodes: readonly number[]) =>
      `${list(nodes)} ${nodes.length === 1 ? 'has' : 'have'} no contact with the leader.`,
    continues: (working: number, voters: number) => `The chat continues on ${working} of ${voters} nodes.`,
    noLeader: 'The nodes cannot elect a leader, so no messages are accepted. Check their connections.',
    alarms: (nodes: readonly number[]) =>
      `${list(nodes)} ${nodes.length === 1 ? 'reports' : 'report'} alarms.`,
    noAnswer: 'No node answers this page.',
    noMajority: (up: number, voters: number) =>
      `Only ${up} of ${voters} nodes ${up === 1 ? 'is' : 'are'} up. Without a majority, no messages are accepted.`,
    electing: 'Electing a new leader.',
    leader: (node: number, term: number) => `Node ${node} is the leader (term ${term}).`,
    committed: 'committed changes',
    subscribers: (connections: number): string =>
      connections === 1 ? 'logged-in connection' : 'logged-in connections',
    accounts: 'accounts',
  },
  state: {
    leader: 'leader',
    follower: 'follower',
    candidate: 'candidate',
    learner: 'learner',
    observer: 'observer',
    founding: 'waiting for other nodes',
    down: 'down',
    expected: 'expected',
  },
  graph: (nodes: string) => `Cluster: ${nodes}`,
  node: (node: number) => `Node ${node}`,
  nodes: 'Nodes',
  metric: {
    log: 'log',
    committed: 'committed',
    applied: 'applied',
    lag: 'lag',
    entries: (entries: number) => (entries === 1 ? '1 entry' : `${entries} entries`),
    upToDate: 'none',
    disk: 'disk free',
    loop: 'event loop delay',
    memory: 'memory',
    connections: 'connections',
    uptime: 'uptime',
    unknown: '–',
  },
  alarms: 'Alarms',
  lastKnown: 'Not responding. Last known values:',
  onlyConnected:
    'Connected to the other nodes, but it has not answered this page. If it is new, reload the page.',
  noData: 'No data yet.',
  command: {
    lead: 'Make leader',
    kill: 'Kill node',
    remove: 'Remove node',
    replace: 'Replace disk',
    add: 'Add node',
    confirm: {
      lead: (node: number) => `Node ${node} becomes the leader. No request fails.`,
      kill: (node: number) =>
        `The process of node ${node} ends at once, as in a power failure, and another node takes over. Under conclave start (npm start) it restarts after a second.`,
      remove: (node: number) =>
        `Node ${node} leaves the cluster and shuts down. It can be added again with an empty data directory.`,
      replace: (node: number) =>
        `The data of node ${node} is given up. Its replacement, started with an empty data directory, copies everything from the others and then votes.`,
    },
    submit: { lead: 'Make leader', kill: 'Kill', remove: 'Remove', replace: 'Replace', add: 'Add' },
    cancel: 'Cancel',
    working: 'Please wait…',
    done: 'Done.',
    unknown: 'The outcome is unknown. Check the cluster, then try again.',
    rejected: (text: string) => `Rejected: ${text}`,
  },
  add: {
    explain:
      'Start the new node with the cluster key and a configuration that lists it, then add it here. It copies all data before it votes.',
    node: 'Node number',
    isRunning: 'The node is already running',
    host: 'Host',
    peerPort: 'Peer port',
    chatPort: 'Chat port',
    httpPort: 'HTTP port',
  },
  demo: {
    title: 'Try a failover',
    text: 'Open the chat next to this page and write. Then kill the leader: every message marked as stored is still there, once and in order, and you can keep writing.',
  },
  history: {
    title: 'Events',
    empty: 'No events yet.',
    elected: (leader: number, term: number) => `Node ${leader} became leader (term ${term}).`,
    lost: (previous: number, gap: string | null) =>
      gap === null ? `Node ${previous} went down.` : `Node ${previous} went down; ${gap} without a leader.`,
    silent: (previous: number, gap: string | null) =>
      gap === null
        ? `Node ${previous} stopped responding.`
        : `Node ${previous} stopped responding; ${gap} without a leader.`,
    transferred: (previous: number, by: string | null) =>
      by === null
        ? `Node ${previous} transferred the leadership.`
        : `Node ${previous} transferred the leadership, requested by ${by}.`,
    down: (node: number) => `Node ${node} went down.`,
    back: (node: number) => `Node ${node} is back.`,
    started: (nodes: readonly number[]) => `${list(nodes)} started.`,
    earlier: 'Earlier',
    seenBy: (nodes: readonly number[]) => `seen by ${list(nodes).replace(/^N/, 'n')}`,
  },
  actions: {
    title: 'Admin actions',
    empty: 'No actions yet.',
    operator: 'cluster key',
    page: 'this page',
    times: (times: number) => `${times} requests`,
    unknown: 'outcome unknown',
  },
  login: {
    lead: 'Log in as an administrator',
    user: 'Username or email',
    password: 'Password',
    logIn: 'Log in',
    orChat: 'Log in through the chat instead',
    denied: 'This account is not an administrator. On a node, run: conclave users grant NAME',
    noNode: 'No node is reachable.',
  },
  people: {
    title: 'People',
    loginNeeded: 'Administrators see all accounts here, help people who cannot log in, and invite others.',
    failed: 'The accounts cannot be loaded now.',
    retry: 'Try again',
    search: 'Search people',
    name: 'Name',
    seen: 'Last here',
    now: 'now',
    actions: 'Actions',
    manage: 'Manage',
    showMore: 'Show more',
    nobody: 'Nobody found.',
    administrator: 'administrator',
    guest: 'guest',
    disabled: 'disabled',
    locked: 'locked',
    limited: 'login paused',
    action: {
      reset: 'Reset password',
      unlock: 'Unlock',
      enable: 'Enable account',
      disable: 'Disable account',
      'end-sessions': 'Log out everywhere',
      grant: 'Make administrator',
      revoke: 'Remove administrator role',
      delete: 'Delete account',
    },
    confirm: {
      reset: (user: string) =>
        `You get a link with which ${user} sets a new password. Until then, the old one stays valid.`,
      unlock: (user: string) =>
        `After too many wrong passwords, ${user} cannot log in for now. Unlocking allows it again at once.`,
      enable: (user: string) =>
        `${user} can log in again. Access tokens and webhooks have to be created again.`,
      disable: (user: string) =>
        `${user} is logged out everywhere and can no longer log in. Access tokens and webhooks end. Messages stay.`,
      'end-sessions': (user: string) =>
        `${user} has to log in again on every device. Access tokens stay valid.`,
      grant: (user: string) => `${user} can then manage the nodes and all accounts, including yours.`,
      revoke: (user: string) => `${user} can no longer manage nodes and accounts.`,
      delete: (user: string) =>
        `The account ${user} is deleted for good. Its messages stay, without a name. To keep somebody out for a while, disable the account instead.`,
    },
    done: {
      reset: (user: string) => `${user} can set a new password with the link.`,
      unlock: (user: string) => `${user} can log in again.`,
      enable: (user: string) => `${user} can log in again.`,
      disable: (user: string) => `${user} is disabled.`,
      'end-sessions': (user: string) => `${user} is logged out everywhere.`,
      grant: (user: string) => `${user} is now an administrator.`,
      revoke: (user: string) => `${user} is no longer an administrator.`,
      delete: (user: string) => `The account ${user} is deleted.`,
    },
    invite: 'Invite people',
    inviteLead: 'Everybody who opens the link can create an account.',
    uses: 'For how many people',
    validFor: 'Valid for days',
    create: 'Create link',
    resetLink: (user: string) => `Link for ${user}`,
    inviteLink: 'Invitation link',
    resetValid: (count: number) =>
      `It works once, within ${days(count)}. Send it only to this person: it is not shown again.`,
    inviteValid: (count: number) => `It works for ${days(count)} and is not shown again.`,
    close: 'Close',
  },
  copy: chat.copy,
  errors: chat.errors as Partial<Record<string, string>>,
};

export type Catalogue = typeof en;
