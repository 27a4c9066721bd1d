/** Decides which group each channel becomes. */
import { groupMark, lobbyName } from '../../../base/addresses.ts';
import { CodedError } from '../../../base/errors.ts';
import { limits } from '../../../base/limits.ts';
import { foldName } from '../../../chat/names/names.ts';
import type { Visibility } from '../../../chat/vocabulary/group-types.ts';
import { uuidFromName } from '../../../gateway/secrets/identifiers.ts';
import type { KnownGroup } from '../../../gateway/transfer/inventory.ts';
import type { Conversation } from '../model.ts';
import { Destination } from './history.ts';
import type { Job } from './job.ts';
import { fitGroupName, leaveOut, NamePool } from './names.ts';

/** Several channels may share one. */
export interface PlannedGroup {
  readonly name: string;
  /** Whether everybody can read it. */
  readonly isOpen: boolean;
  readonly known: KnownGroup | null;
  readonly channels: Conversation[];
  /** Null until it is created, and if it is refused. */
  destination: Destination | null;
}

export function isOpen({ choices }: Job, { kind, password }: Conversation): boolean {
  return !password && (kind === 'public' || (kind === 'unstated' && choices.isPublic));
}

export function originOf({ system }: Job, { id }: Conversation): string {
  return uuidFromName(`conversation of ${system}`, id);
}

export function visibilityOf(job: Job, channel: Conversation): Visibility {
  if (channel.kind === 'unnamed' && (channel.members?.length ?? 0) <= limits.unnamedMembers) return 'unnamed';
  return channel.kind === 'public' || isOpen(job, channel) ? 'public' : 'private';
}

export class GroupPlan {
  /** Ids of the channels that are left out on purpose. */
  readonly skipped = new Set<string>();
  readonly #job: Job;
  readonly #pool: NamePool;
  /** By folded name. */
  readonly #groups = new Map<string, PlannedGroup>();

  /** Throws CodedError USAGE rather than make private messages public. */
  constructor(job: Job, channels: readonly Conversation[]) {
    this.#job = job;
    this.#pool = new NamePool([lobbyName, ...job.directory.groupsByName.keys()]);
    const rank = (channel: Conversation): number =>
      this.#chosenName(channel) !== undefined ? 2 : Number(fitGroupName(channel.name) !== channel.name);
    const fresh = channels.filter((channel) => !this.#assignEarlier(channel));
    for (const channel of fresh.sort((a, b) => rank(a) - rank(b))) this.#assign(channel);
  }

  groups(): Iterable<PlannedGroup> {
    return this.#groups.values();
  }

  /** False if a group has or gets this name. */
  reserveAlias(alias: string): boolean {
    return this.#pool.reserve(alias);
  }

  #chosenName({ id, name }: Conversation): string | undefined {
    return this.#job.choices.names.forGroup([id, name]);
  }

  /** False if the channel is new. A group that was deleted here comes back only through `--names`. */
  #assignEarlier(channel: Conversation): boolean {
    const { directory, report } = this.#job;
    const chosen = this.#chosenName(channel);
    const origin = directory.origins.get(originOf(this.#job, channel));
    const known =
      origin === undefined ? this.#createdAlike(channel) : directory.groups.get(origin.conversation);
    if (chosen === leaveOut || (origin !== undefined && known === undefined && chosen === undefined)) {
      this.skipped.add(channel.id);
      report.names.push({
        from: groupMark + channel.name,
        to: 'left out',
        why: chosen === leaveOut ? '--names' : 'deleted here; a line in --names brings it back',
      });
      return true;
    }
    if (known !== undefined)
      this.#join(
        channel,
        this.#existing(known),
        chosen === undefined || chosen === known.name ? '' : 'where an earlier import has put it',
      );
    return known !== undefined;
  }

  /** Version 0.2 stored no origins for SQL dumps, and knew a group again by its time of creation. */
  #createdAlike({ name, alias, createdMs }: Conversation): KnownGroup | undefined {
    if (alias === undefined) return undefined;
    const known =
      this.#job.directory.groupsByName.get(foldName(alias)) ??
      this.#job.directory.groupsByName.get(foldName(name));
    return known?.createdMs === createdMs && [name, alias].includes(known?.name ?? '') ? known : undefined;
  }

  #assign(channel: Conversation): void {
    const job = this.#job;
    const chosen = this.#chosenName(channel);
    const isUnnamed = visibilityOf(this.#job, channel) === 'unnamed';
    const wanted = isUnnamed
      ? `dm-${originOf(this.#job, channel).slice(0, 8)}`
      : (chosen ?? fitGroupName(channel.name));
    const [planned, known] = [
      this.#groups.get(foldName(wanted)),
      job.directory.groupsByName.get(foldName(wanted)),
    ];
    if (planned !== undefined && chosen !== undefined)
      this.#join(channel, planned, '--names, one group for both');
    else if (
      known !== undefined &&
      (chosen !== undefined || (planned === undefined && isOpen(job, channel) && isKnownOpen(known)))
    ) {
      this.#join(
        channel,
        this.#existing(known),
        'the existing group; its messages stay before the imported ones',
      );
    } else {
      const name = this.#pool.take(wanted);
      const group: PlannedGroup = {
        name,
        isOpen: isOpen(job, channel),
        known: null,
        channels: [],
        destination: null,
      };
      this.#groups.set(foldName(name), group);
      const why =
        name !== wanted
          ? `${groupMark}${wanted} is another group`
          : chosen === undefined
            ? 'not a valid name'
            : '--names';
      this.#join(channel, group, isUnnamed || name === channel.name ? '' : why);
      if (channel.kind === 'unstated' && !group.isOpen)
        job.report.note(
          'groups made private, since the export does not say who may read them (--public changes that)',
          groupMark + name,
        );
    }
  }

  #existing(known: KnownGroup): PlannedGroup {
    const { id, name } = known;
    const group = this.#groups.get(foldName(name)) ?? {
      name,
      isOpen: isKnownOpen(known),
      known,
      channels: [],
      destination: new Destination(id),
    };
    this.#groups.set(foldName(name), group);
    return group;
  }

  #join(channel: Conversation, group: PlannedGroup, why: string): void {
    const [from, to] = [groupMark + channel.name, groupMark + group.name];
    if (group.isOpen && channel.kind !== 'unstated' && !isOpen(this.#job, channel)) {
      throw new CodedError(
        'USAGE',
        `${from} is private in the export, but everybody can read ${to}: make that private, or write "${from} = ${leaveOut}" in --names FILE`,
      );
    }
    group.channels.push(channel);
    if (why !== '') this.#job.report.names.push({ from, to, why });
  }
}

function isKnownOpen({ visibility, hasPassword }: KnownGroup): boolean {
  return visibility === 'public' && !hasPassword;
}
