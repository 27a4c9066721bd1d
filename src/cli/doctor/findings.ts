import { isUnspecified } from '../../base/config.ts';
import { adminCommand } from '../../base/package-files.ts';
import type { Checkup } from '../../gateway/operations/checkup.ts';
import { renewByMs, unsafeKeyMode } from '../../tls/material.ts';
import type { NodeStatus } from '../cluster/status-table.ts';
import { storageFindings } from './storage-findings.ts';
import { type Finding, good, look, wrong } from './verdicts.ts';

export interface NodeFacts {
  readonly id: number;
  readonly address: string;
  /** Null: no answer. */
  readonly status: NodeStatus | null;
  /** Error code, or `answered 401`. */
  readonly reason: string | null;
  readonly checkup: Checkup | null;
  readonly diskFailure?: string;
  /** Relative to the clock of this machine; null: unknown. */
  readonly clockSkewMs: number | null;
  /** Ports that cannot be reached from this machine. */
  readonly closedPorts: readonly { readonly name: 'peer' | 'chat' | 'http'; readonly port: number }[];
}

export interface FileFacts {
  readonly name: string;
  readonly kind: 'cluster key' | 'backup key' | 'private key' | 'key of the CA' | 'certificate';
  /** Null: missing. */
  readonly mode: number | null;
  readonly ageMs: number;
  /** For certificates. */
  readonly notAfterMs: number | null;
  /** For certificates: hosts of nodes that it does not name. */
  readonly unnamedHosts?: readonly string[];
}

export interface NodeAddress {
  readonly id: number;
  readonly host: string;
  readonly peerPort: number;
  readonly chatPort: number;
  readonly httpPort: number;
}

export interface ClusterFacts {
  readonly nowMs: number;
  readonly profile: string;
  /** Nodes of the configuration file. */
  readonly listed: readonly NodeAddress[];
  /** Addresses as the cluster knows them; null: unknown. */
  readonly members: readonly NodeAddress[] | null;
  readonly nodes: readonly NodeFacts[];
  readonly files: readonly FileFacts[];
}

const dayMs = 86_400_000;
const keyOldMs = 365 * dayMs;
const backupOldMs = 2 * dayMs;
const skewMs = 1_000;
/** Sealed requests expire after this time. */
const skewWrongMs = 30_000;
const lagEntries = 10_000;
const nameHosts = `${adminCommand('keys --renew')} with this file, copy certificate.pem to all nodes, kill -HUP them.`;

export function findingsOf(facts: ClusterFacts): readonly Finding[] {
  return [
    ...configuration(facts),
    ...facts.files.map((file) => fileFinding(file, facts)),
    ...facts.nodes.flatMap((node) => nodeFindings(node, facts)),
    ...missingLinks(facts),
    ...clusterFindings(facts),
  ];
}

function configuration({ profile, listed }: ClusterFacts): readonly Finding[] {
  const about = 'configuration';
  const count = listed.length;
  const size = `${count} ${count === 1 ? 'node' : 'nodes'}`;
  const hosts = new Set(listed.map(({ host }) => host)).size;
  return [
    profile === 'loopback-demo'
      ? look('profile', about, 'loopback-demo: only for tests', 'Remove the profile for a real cluster.')
      : good('profile', about, profile),
    count < 3
      ? look('nodes', about, `${size}: none may fail`, 'Three nodes tolerate the loss of one.')
      : count % 2 === 0
        ? look('nodes', about, `${size} tolerate no more failures than ${count - 1}`, 'Use an odd number.')
        : good('nodes', about, `${size}, ${(count - 1) / 2} may fail`),
    ...(profile !== 'loopback-demo' && count > 1 && hosts < count
      ? [look('hosts', about, `${size} on ${hosts} hosts`, 'Several nodes fail with one machine.')]
      : []),
    ...listed
      .filter(({ host }) => isUnspecified(host))
      .map(({ id, host }) =>
        look(
          'hosts',
          `node ${id}`,
          `${host} is not an address that others can use`,
          'Set "host" to an address that others can reach, and "listen" to this one.',
        ),
      ),
  ];
}

function fileFinding(file: FileFacts, { nowMs }: ClusterFacts): Finding {
  const { name, kind, mode, ageMs, notAfterMs, unnamedHosts = [] } = file;
  if (mode === null) {
    return look(
      kind,
      name,
      'not here',
      `If this machine should have it: docs/certificates.md, docs/backups.md.`,
    );
  }
  if (notAfterMs !== null) {
    const days = Math.floor((notAfterMs - nowMs) / dayMs);
    const renew = `${adminCommand('keys --renew')}, copy the new files, kill -HUP the nodes.`;
    if (days < 0) return wrong(kind, name, 'expired', renew);
    if (nowMs > renewByMs({ notAfterMs })) return look(kind, name, `expires in ${days} days`, renew);
    if (unnamedHosts.length > 0) {
      return look(kind, name, `does not name ${unnamedHosts.join(', ')}`, nameHosts);
    }
    return good(kind, name, `good for ${days} days`);
  }
  const unsafe = kind === 'private key' ? unsafeKeyMode : 0o077;
  if ((mode & unsafe) !== 0) {
    return wrong(
      kind,
      name,
      `others may read it (${mode.toString(8)})`,
      `chmod 600 ${name}, and treat it as leaked.`,
    );
  }
  const days = Math.floor(ageMs / dayMs);
  if (kind === 'key of the CA') {
    return look(
      kind,
      name,
      'is on this machine',
      'Move it to a machine without a node: nodes do not need it.',
    );
  }
  if (ageMs > keyOldMs)
    return look(kind, name, `${days} days old`, 'Replace it when somebody with access has left.');
  const readers = (mode & 0o040) === 0 ? 'readable by its owner only' : 'readable by its owner and group';
  return good(kind, name, `${readers}, ${days} days old`);
}

function nodeFindings(node: NodeFacts, facts: ClusterFacts): readonly Finding[] {
  const about = `node ${node.id}`;
  const { status, checkup } = node;
  if (status === null) return [noAnswerFinding(node, about)];
  return [
    good('answers', about, `${status.role}, term ${status.term}, applied ${status.appliedIndex}`),
    ...(node.closedPorts.length === 0
      ? [good('ports', about, 'reachable from here')]
      : node.closedPorts.map(({ name, port }) =>
          look(
            'ports',
            about,
            `${name} port ${port} is not reachable from here`,
            'Check the firewall. Other nodes need the peer port, clients the others.',
          ),
        )),
    ...(status.alarms.length === 0
      ? [good('alarms', about, 'none')]
      : status.alarms.map((alarm) => wrong('alarms', about, alarm, 'docs/failures.md'))),
    clock(node, about),
    ...(checkup === null ? [noCheckupFinding(node, about)] : checkupFindings(checkup, about, facts)),
  ];
}

function noCheckupFinding({ diskFailure }: NodeFacts, about: string): Finding {
  return diskFailure === undefined
    ? look('checkup', about, 'no answer', 'It has another cluster key, an older version or a failing disk.')
    : wrong('fsync', about, diskFailure, 'Check its free space and inodes (df, df -i), and its permissions.');
}

function noAnswerFinding({ address, reason }: NodeFacts, about: string): Finding {
  if (reason === 'ERR_TLS_CERT_ALTNAME_INVALID') {
    return wrong('answers', about, `the certificate at ${address} does not name this host`, nameHosts);
  }
  if (reason !== null && /CERT|SIGNATURE/.test(reason)) {
    const remedy = 'Give --ca ca.pem or --trust public.pem of this cluster, and check the expiry date.';
    return wrong('answers', about, `the certificate at ${address} is not trusted: ${reason}`, remedy);
  }
  if (reason?.startsWith('answered') === true) {
    return wrong(
      'answers',
      about,
      `${address} ${reason}`,
      'It has another cluster key, or is not a Conclave node.',
    );
  }
  const found = `nothing at ${address}${reason === null ? '' : `: ${reason}`}`;
  return wrong(
    'answers',
    about,
    found,
    'Start it. Otherwise check its address in this file, its machine, its network and its log.',
  );
}

function clock({ clockSkewMs }: NodeFacts, about: string): Finding {
  const remedy = 'Use chrony or systemd-timesyncd. The clock only affects the times of messages.';
  if (clockSkewMs === null) return look('clock', about, 'unknown', 'It may have another cluster key.');
  const text = `${amountOf(Math.abs(clockSkewMs))} ${clockSkewMs < 0 ? 'behind' : 'ahead of'} this machine`;
  if (Math.abs(clockSkewMs) > skewWrongMs) return wrong('clock', about, text, remedy);
  return Math.abs(clockSkewMs) > skewMs ? look('clock', about, text, remedy) : good('clock', about, text);
}

function checkupFindings(checkup: Checkup, about: string, { nowMs }: ClusterFacts): readonly Finding[] {
  return [
    ...storageFindings(checkup, about),
    ...checkup.certificates
      .filter((expiry) => nowMs > renewByMs(expiry))
      .map(({ path, notAfterMs, overdueMs }) => {
        const days = Math.floor((notAfterMs - nowMs) / dayMs);
        const renew =
          overdueMs === undefined
            ? `${adminCommand('keys --renew')}, copy the new files, kill -HUP the node.`
            : 'Look at certbot and its hook: docs/certificates.md, "Certificates of another authority".';
        return days < 0
          ? wrong('certificate', about, `${path} expired`, renew)
          : look('certificate', about, `${path} expires in ${days} days`, renew);
      }),
  ];
}

/** Two followers work without a link until their leader fails. */
function missingLinks({ nodes }: ClusterFacts): readonly Finding[] {
  const statuses = nodes.flatMap(({ status }) => status ?? []);
  const remedy =
    'Check the firewall, routes and host names between them: every node needs a link with every other.';
  return statuses.flatMap(({ id, members }) =>
    members
      .filter(
        (other) => other.reachable === false && other.id > id && statuses.some((up) => up.id === other.id),
      )
      .map((other) => wrong('links', `node ${id}`, `not connected with node ${other.id}`, remedy)),
  );
}

function clusterFindings(facts: ClusterFacts): readonly Finding[] {
  const about = 'cluster';
  const statuses = facts.nodes.flatMap(({ status }) => (status === null ? [] : [status]));
  const leader = statuses.filter(({ role }) => role === 'leader').sort((a, b) => b.term - a.term)[0];
  if (leader === undefined) {
    return [
      wrong(
        'leader',
        about,
        'none',
        'A majority must run and be connected: docs/backups.md, "When the majority is lost".',
      ),
      ...movedMemberFindings(facts),
    ];
  }
  return [
    good('leader', about, `node ${leader.id}, term ${leader.term}`),
    quorum(leader, statuses),
    ...memberFindings(leader, facts),
    ...leader.members
      .filter(({ lag }) => lag !== null && lag > lagEntries)
      .map(({ id, lag }) =>
        look(
          'lag',
          `node ${id}`,
          `${lag} entries behind`,
          'It does not replace another node until it has caught up.',
        ),
      ),
    ...versions(facts),
    backups(facts),
  ];
}

function quorum(leader: NodeStatus, statuses: readonly NodeStatus[]): Finding {
  const voters = leader.members.filter(({ voter }) => voter !== false);
  const counted = voters.length + leader.members.filter(({ oldVoter }) => oldVoter === true).length;
  const here = voters.filter(({ id }) => statuses.some((status) => status.id === id)).length;
  const needed = Math.floor(counted / 2) + 1;
  const text = `${here} of ${counted} voters answer, ${needed} are needed`;
  const remedy = 'Start the missing ones, or replace them: docs/members.md.';
  if (here < needed) return wrong('quorum', 'cluster', text, remedy);
  if (here === counted) return good('quorum', 'cluster', text);
  return here === needed
    ? wrong('quorum', 'cluster', `${text}: one more failure stops all writes`, remedy)
    : look('quorum', 'cluster', text, remedy);
}

function memberFindings(leader: NodeStatus, facts: ClusterFacts): readonly Finding[] {
  const { listed, members } = facts;
  const inFile = new Set(listed.map(({ id }) => id));
  const isMember = new Set(leader.members.filter(({ state }) => state !== 'listed').map(({ id }) => id));
  const unlisted = [...isMember].filter((id) => !inFile.has(id));
  const strangers = [...inFile].filter((id) => !isMember.has(id));
  const findings = [
    ...unlisted.map((id) =>
      look(
        'members',
        `node ${id}`,
        'a member, but not in this file',
        'Add it to cluster.config.json, here and on the nodes.',
      ),
    ),
    ...strangers.map((id) =>
      look(
        'members',
        `node ${id}`,
        'in this file, but not a member',
        `${adminCommand(`members add ${id}`)}, or remove it from the file.`,
      ),
    ),
    ...movedMemberFindings(facts),
  ];
  const found = members === null ? 'as in this file, addresses unknown' : 'as in this file';
  return findings.length > 0 ? findings : [good('members', 'cluster', found)];
}

function movedMemberFindings({ listed, members }: ClusterFacts): readonly Finding[] {
  return (members ?? []).flatMap((member) => {
    const inFile = listed.find(({ id }) => id === member.id);
    const keys = ['host', 'peerPort', 'chatPort', 'httpPort'] as const;
    const other = keys.filter((key) => inFile !== undefined && inFile[key] !== member[key]);
    if (inFile === undefined || other.length === 0) return [];
    const differences = other.map((key) => `${key} ${member[key]}, in this file ${inFile[key]}`);
    return [
      look(
        'members',
        `node ${member.id}`,
        differences.join('; '),
        `Correct this file, here and on the other nodes; or, if node ${member.id} is to move, change its own file and restart it.`,
      ),
    ];
  });
}

function versions({ nodes }: ClusterFacts): readonly Finding[] {
  const found = new Set(nodes.flatMap(({ checkup }) => (checkup === null ? [] : [checkup.version])));
  if (found.size === 0) return [];
  const text = [...found].sort().join(', ');
  return [
    found.size === 1
      ? good('version', 'cluster', text)
      : look('version', 'cluster', text, 'Finish the upgrade: docs/upgrades.md.'),
  ];
}

function backups({ nodes, nowMs }: ClusterFacts): Finding {
  const newest = Math.max(0, ...nodes.map(({ checkup }) => checkup?.backupFinishedMs ?? 0));
  const remedy = `${adminCommand('backup FILE')}, every day: docs/backups.md.`;
  if (newest === 0) return look('backup', 'cluster', 'none', remedy);
  const hours = Math.floor((nowMs - newest) / 3_600_000);
  const text = `made ${hours} hours ago`;
  return nowMs - newest > backupOldMs
    ? look('backup', 'cluster', text, remedy)
    : good('backup', 'cluster', text);
}

function amountOf(ms: number): string {
  if (ms < 10_000) return `${Math.round(ms)} ms`;
  if (ms < 600_000) return `${Math.round(ms / 1_000)} s`;
  return ms < 2 * dayMs ? `${(ms / 3_600_000).toFixed(1)} hours` : `${Math.round(ms / dayMs)} days`;
}
