/**
 * Fills a cluster with accounts, groups, messages and files while it is stopped: the commands go through the state machine and the store of one
 * node, whose state is then copied. Through the network, hashing the passwords alone would take an hour.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { cp, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { assert } from '../../../src/base/assert.ts';
import { defaultSettings } from '../../../src/base/config.ts';
import { seededRandom } from '../../../src/base/prng.ts';
import { systemClock } from '../../../src/base/system-clock.ts';
import { encodeProposal, type Proposal } from '../../../src/chat/commands/proposal-codec.ts';
import type { Command } from '../../../src/chat/commands/registry.ts';
import { ChatMachine } from '../../../src/chat/machine.ts';
import { readConfig } from '../../../src/cli/cluster/nodes.ts';
import type { Session } from '../../../src/client/index.ts';
import { newSession } from '../../../src/client/session.ts';
import { systemSecrets } from '../../../src/client/ws-dialer.ts';
import { pathOf } from '../../../src/files/chunk-store.ts';
import { addressOf } from '../../../src/files/digest.ts';
import { hashSecret } from '../../../src/gateway/secrets/identifiers.ts';
import { encodeManifest } from '../../../src/protocol/manifest.ts';
import { decodeDirectory } from '../../../src/replication/formats/members.ts';
import { type DataDirectory, openDataDirectory } from '../../../src/replication/storage/data-directory.ts';
import { stateDirectory } from '../../../src/store/pointer.ts';
import type { AppliedMark, StateStore } from '../../../src/store/state-store.ts';
import { nodeDisk } from '../../../src/wal/node-disk.ts';
import type { RealCluster } from '../../../test/harness/real-cluster.ts';
import { groupName } from './texts.ts';

/** The size of every group. */
export const groupMembers = 50;
/** Consecutive messages of one group. */
const burstMessages = 10;
const batchEntries = 4_096;
/** As long as a real hash; no password matches it. */
const hashBytes = 48;

export interface PopulationSize {
  readonly accounts: number;
  /** Accounts that are logged in, and have been online. */
  readonly sessions: number;
  readonly messages: number;
  readonly messageBytes: number;
  /** Groups of each account; default 1. Only its first has messages. */
  readonly groupsEach?: number;
  /** Further messages, each with a different file of a few bytes; default 0. */
  readonly files?: number;
  /** Direct conversations of each account, with one message each; an even number, default 0. */
  readonly directsEach?: number;
  /** The first person has a direct conversation with each of the others, and as many threads in the lobby. */
  readonly hasBot?: boolean;
  readonly hasDisplayNames?: boolean;
  /** Each account has an e-mail address and a status, and logins are through an identity provider. */
  readonly hasProfiles?: boolean;
  /** What each person does after all that. */
  readonly lastCommandOf?: (person: Person) => Command;
}

export interface Person {
  readonly name: string;
  readonly session: Session;
  readonly group: string;
}

/** For a new cluster, which runs again afterwards. Returns the people who are logged in. */
export async function populate(cluster: RealCluster, size: PopulationSize): Promise<readonly Person[]> {
  await cluster.converged();
  await cluster.stopAll();
  const [first, ...others] = await Promise.all(cluster.nodes.map(({ id }) => openNode(cluster, id)));
  assert(first !== undefined, 'a cluster has a node');
  const people = Array.from({ length: size.sessions }, (_, at) => ({
    name: nameOf(at),
    session: newSession(systemSecrets),
    group: groupOf(at),
  }));
  const machine = new ChatMachine();
  await machine.load(first.store.rows());
  const { index, term, engine } = await applyAll(machine, first.store, [
    accountProposals(machine, size, people),
    messageProposals(machine, size),
    directProposals(machine, size),
    botProposals(machine, size),
    fileProposals(machine, size, cluster),
    lastProposals(size, people),
  ]);
  for (const { log, store } of [first, ...others]) {
    await log.restart({ index, term, data: engine }, false);
    await Promise.all([log.seal(), store.close()]);
  }
  for (const { statePath } of others) {
    await rm(statePath, { recursive: true });
    await cp(first.statePath, statePath, { recursive: true });
  }
  await Promise.all(cluster.nodes.map(({ id }) => cluster.restart(id)));
  return people;
}

async function openNode(
  cluster: RealCluster,
  node: number,
): Promise<DataDirectory & { readonly statePath: string }> {
  const root = cluster.dataPath(node);
  const owner = { cluster: readConfig(cluster.configPath).cluster, node, random53: () => node };
  const directory = await openDataDirectory({ ...owner, root, disk: nodeDisk(root), clock: systemClock });
  return { ...directory, statePath: join(root, stateDirectory(1)) };
}

async function applyAll(
  machine: ChatMachine,
  store: StateStore,
  sources: readonly Iterable<Proposal>[],
): Promise<AppliedMark> {
  assert(store.mark !== null, 'the cluster is founded');
  const start = { ...store.mark, wallMs: Date.now() };
  const { format } = decodeDirectory(start.engine);
  let { index } = start;
  const write = (): Promise<void> => {
    store.stage({ ...start, index }, machine.takeChanges());
    return store.flush();
  };
  for (const source of sources) {
    for (const proposal of source) {
      if (index % batchEntries === 0) await write();
      const { result } = machine.apply({
        index: ++index,
        time: start,
        format,
        command: encodeProposal(proposal),
      });
      if (!result.ok) throw new Error(`${proposal.command.kind} was rejected with ${result.code}`);
    }
  }
  await write();
  return { ...start, index };
}

function* accountProposals(
  machine: ChatMachine,
  { accounts, groupsEach = 1, hasDisplayNames = false, hasProfiles = false }: PopulationSize,
  people: readonly Person[],
): Iterable<Proposal> {
  for (let at = 0; at < accounts; at++) {
    const passwordHash = systemSecrets.hex(hashBytes);
    const names = {
      name: nameOf(at),
      ...(hasDisplayNames && { displayName: `Zoë Number ${at}` }),
      ...(hasProfiles && { email: `zoe.number${at}@example.org` }),
    };
    yield { numbering: null, actor: null, command: { kind: 'register', ...names, passwordHash } };
    const { id: account, credential, uuid } = accountOf(machine, at);
    const by = { numbering: null, actor: { account, session: null } };
    if (hasProfiles) yield { ...by, command: { kind: 'set-status', text: `In room ${at}`, emoji: '📅' } };
    for (let number = 0; number < groupsEach; number++) {
      const name = number === 0 ? groupOf(at) : otherGroupOf(at, number, accounts);
      yield {
        ...by,
        command: { kind: 'join-group', name, seen: null, create: true, passwordHash: null },
      };
    }
    const session = people[at]?.session;
    if (session === undefined) continue;
    yield {
      numbering: numberingOf(session, 1),
      actor: null,
      command: hasProfiles
        ? { kind: 'enter-identity', identity: newIdentity(), ...names, uuid, mayRegister: false }
        : { kind: 'login', account, credential },
    };
    const seen = { account, seenMs: Date.now() };
    yield { numbering: null, actor: null, command: { kind: 'note-seen', accounts: [seen] } };
  }
}

/** Texts are random words, since the store would compress equal texts to nothing. */
function* messageProposals(machine: ChatMachine, size: PopulationSize): Iterable<Proposal> {
  const random = seededRandom(1);
  const prose = Array.from({ length: 200_000 }, () => (50_000 + random.below(30_000)).toString(36)).join(' ');
  let author = 0;
  for (let at = 0; at < size.messages; at++) {
    if (at % burstMessages === 0) author = random.below(size.accounts);
    const from = random.below(prose.length - size.messageBytes);
    const body = { kind: 'text', text: prose.slice(from, from + size.messageBytes) } as const;
    yield {
      numbering: null,
      actor: { account: accountOf(machine, author).id, session: null },
      command: { kind: 'send', to: `#${groupOf(author)}`, body, replyTo: null, wantsReceipt: false },
    };
  }
}

function* directProposals(
  machine: ChatMachine,
  { accounts, directsEach = 0 }: PopulationSize,
): Iterable<Proposal> {
  const body = { kind: 'text', text: 'hello' } as const;
  for (let at = 0; at < accounts; at++) {
    const actor = { account: accountOf(machine, at).id, session: null };
    for (let step = 1; step <= directsEach / 2; step++) {
      const to = nameOf((at + step) % accounts);
      yield {
        numbering: null,
        actor,
        command: { kind: 'send', to, body, replyTo: null, wantsReceipt: false },
      };
    }
  }
}

function* botProposals(machine: ChatMachine, { accounts, hasBot }: PopulationSize): Iterable<Proposal> {
  if (hasBot !== true) return;
  const actor = { account: accountOf(machine, 0).id, session: null };
  const hello = { kind: 'send', body: { kind: 'text', text: 'hello' }, wantsReceipt: false } as const;
  const thread = { rootAuthor: actor.account, mentioned: [] };
  for (let at = 1; at < accounts; at++) {
    const commands = [
      { ...hello, to: nameOf(at), replyTo: null },
      { ...hello, to: '#lobby', replyTo: null },
      { ...hello, to: '#lobby', replyTo: 2 * at - 1, thread },
    ];
    for (const command of commands) yield { numbering: null, actor, command };
  }
}

function* lastProposals({ lastCommandOf }: PopulationSize, people: readonly Person[]): Iterable<Proposal> {
  if (lastCommandOf === undefined) return;
  for (const person of people)
    yield { numbering: numberingOf(person.session, 2), actor: null, command: lastCommandOf(person) };
}

function numberingOf({ id, secret }: Session, sequence: number): Proposal['numbering'] {
  return { session: id, secretHash: hashSecret(secret), sequence, lowest: sequence };
}

function* fileProposals(
  machine: ChatMachine,
  { files = 0, accounts }: PopulationSize,
  cluster: RealCluster,
): Iterable<Proposal> {
  for (let at = 0; at < files; at++) {
    const content = Buffer.from(`file ${at}`);
    const bytes = content.length;
    const manifest = writeChunk(cluster, encodeManifest({ bytes, chunks: [writeChunk(cluster, content)] }));
    const by = { numbering: null, actor: { account: accountOf(machine, at % accounts).id, session: null } };
    const file = { name: `${at}.txt`, type: 'text/plain', bytes, manifest };
    const to = `#${groupOf(at % accounts)}`;
    yield { ...by, command: { kind: 'lease-upload', manifest, bytes, quota: defaultSettings.files } };
    yield { ...by, command: { kind: 'send-file', to, replyTo: null, complete: true, file } };
  }
}

/** On all nodes, without a sync. Returns its address. */
function writeChunk(cluster: RealCluster, content: Uint8Array): string {
  const address = addressOf(content);
  for (const { id } of cluster.nodes) {
    const path = join(cluster.dataPath(id), pathOf(address));
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, content);
  }
  return address;
}

function accountOf(machine: ChatMachine, person: number) {
  const account = machine.accountByName(nameOf(person));
  assert(account !== undefined, 'the person is registered');
  return account;
}

function newIdentity(): string {
  return `https://login.example.org/realms/company ${systemSecrets.hex(18)}`;
}

function nameOf(person: number): string {
  return `person${person}`;
}

function groupOf(person: number): string {
  return groupName(Math.floor(person / groupMembers));
}

/** Each `number` mixes the people in another way, so that more groups bring more contacts. */
function otherGroupOf(person: number, number: number, accounts: number): string {
  const groups = Math.ceil(accounts / groupMembers);
  return `other${number}-${(person + number * Math.floor(person / groups)) % groups}`;
}
