/** Creates the planned groups and adds their members. */
import { groupMark } from '../../../base/addresses.ts';
import { limits } from '../../../base/limits.ts';
import type { AccountId } from '../../../chat/vocabulary/types.ts';
import type { Conversation } from '../model.ts';
import { type GroupPlan, originOf, type PlannedGroup, visibilityOf } from './group-plan.ts';
import { Destination } from './history.ts';
import { type Job, secretOf, submit } from './job.ts';
import { shorten } from './names.ts';
import type { People } from './people.ts';

export class Groups {
  readonly #job: Job;
  readonly #plan: GroupPlan;
  readonly #people: People;

  constructor(job: Job, plan: GroupPlan, people: People) {
    this.#job = job;
    this.#plan = plan;
    this.#people = people;
  }

  /** Resolves to the destinations by channel. */
  async create(): Promise<ReadonlyMap<string, Destination>> {
    const job = this.#job;
    for (const group of this.#plan.groups()) {
      if (group.known === null) await this.#createGroup(group);
      else job.report.findPresent('group');
    }
    await job.queue.flush();
    const destinations = new Map<string, Destination>();
    for (const { channels, destination } of this.#plan.groups()) {
      if (destination !== null) for (const { id } of channels) destinations.set(id, destination);
    }
    return destinations;
  }

  /** After the messages, so that the history is neither delivered to the members nor unread. */
  async populate(): Promise<void> {
    for (const group of this.#plan.groups()) {
      const { destination, known, name } = group;
      if (destination === null) continue;
      for (const [first, last] of known === null ? [] : destination.importedRanges()) {
        await submit(this.#job, groupMark + name, {
          kind: 'seen',
          conversation: destination.id,
          first,
          last,
        });
      }
      const present = new Set(known?.members);
      for (const channel of group.channels) await this.#addMembers(group, destination, channel, present);
      if (present.size === 0)
        this.#job.report.note('groups for which the export names no active member', groupMark + name);
    }
    await this.#job.queue.flush();
    // Only now that the members are known to be in: a later import does not add those again.
    for (const { destination, channels, name } of this.#plan.groups()) {
      if (destination === null) continue;
      for (const channel of channels) await this.#remember(name, destination, channel);
    }
    await this.#job.queue.flush();
  }

  /** Moderators first. Bots and former users stay only where the people are the name. */
  #membersOf(channel: Conversation): readonly AccountId[] {
    const { spool } = this.#job;
    const all = new Set(
      spool
        .membersOf(channel)
        .filter((id) => channel.kind === 'unnamed' || !spool.people.get(id)?.isInactive),
    );
    const moderators = channel.moderators?.filter((id) => all.has(id)) ?? [];
    const ordered = [...moderators, ...all];
    const enabled = this.#people.idsOf(ordered, ({ state }) => state !== 'deleted' && state !== 'disabled');
    return [...enabled, ...this.#people.idsOf(ordered, ({ state }) => state === 'disabled')];
  }

  async #createGroup(group: PlannedGroup): Promise<void> {
    const job = this.#job;
    const {
      name,
      channels: [channel],
    } = group;
    if (channel === undefined) return;
    const visibility = visibilityOf(this.#job, channel);
    const record = {
      kind: 'group',
      name,
      visibility,
      origin: originOf(this.#job, channel),
      ...(channel.alias && this.#plan.reserveAlias(channel.alias) ? { alias: channel.alias } : {}),
      owner: visibility === 'unnamed' ? null : (this.#membersOf(channel)[0] ?? null),
      ...(channel.password ? secretOf(channel.password) : { passwordHash: null }),
      createdMs: channel.createdMs || (job.spool.firstMs(channel.id) ?? job.nowMs),
      address: null,
    };
    await submit(job, groupMark + name, record, ({ conversation }) => {
      group.destination = conversation === null ? null : new Destination(conversation);
      job.report.accept('group');
    });
  }

  #addedEarlier(channel: Conversation, { id }: Destination): ReadonlySet<AccountId> | null {
    const origin = this.#job.directory.origins.get(originOf(this.#job, channel));
    return origin?.conversation === id ? new Set(origin.members) : null;
  }

  async #addMembers(
    group: PlannedGroup,
    destination: Destination,
    channel: Conversation,
    present: Set<AccountId>,
  ): Promise<void> {
    const job = this.#job;
    const subject = groupMark + group.name;
    const { id: conversation, last } = destination;
    const earlier = this.#addedEarlier(channel, destination);
    const members = new Set(this.#membersOf(channel));
    const about = (account: AccountId): string =>
      `${job.directory.accounts.get(account)?.name} in ${subject}`;
    for (const account of members) {
      if (present.has(account)) continue;
      if (earlier?.has(account)) {
        job.report.note('left out: members who have left their group here', about(account));
        continue;
      }
      present.add(account);
      const place = { account, joinedBehind: last, delivered: last, read: last, singles: [] };
      await submit(job, subject, { kind: 'member', conversation, place }, () => job.report.accept('member'));
    }
    // A group that was here before keeps its own moderators.
    const isOwn =
      group.known === null || group.known.createdMs === (channel.createdMs || job.spool.firstMs(channel.id));
    const [owner] = members;
    const moderators = this.#people
      .idsOf(isOwn ? (channel.moderators ?? []) : [])
      .filter((id) => id !== owner && !earlier?.has(id));
    if (channel.kind !== 'unnamed') await this.#describe(subject, conversation, channel, moderators);
  }

  /** Names those who would read new private messages although the export no longer lists them. Call it before anything is written. */
  warnOfFormerMembers(): void {
    const { directory, report } = this.#job;
    for (const { name, known, destination, channels, isOpen } of this.#plan.groups()) {
      if (isOpen || known === null || destination === null) continue;
      for (const channel of channels.filter(({ includesAuthors }) => !includesAuthors)) {
        const [earlier, listed] = [
          this.#addedEarlier(channel, destination),
          new Set(this.#people.idsOf(channel.members ?? [])),
        ];
        const former = known.members
          .filter((id) => earlier?.has(id) && !listed.has(id))
          .map((id) => directory.accounts.get(id)?.name);
        if (former.length > 0)
          report.names.push({
            from: groupMark + channel.name,
            to: groupMark + name,
            why: `private; members here but not in this export: ${former.join(', ')}`,
          });
      }
    }
  }

  async #describe(
    subject: string,
    conversation: string,
    channel: Conversation,
    given: readonly AccountId[],
  ): Promise<void> {
    const line = (channel.topic ?? '').replace(/[\s\p{Cc}]+/gu, ' ').trim();
    const [topic, description] = [
      shorten(line, limits.topicChars),
      shorten(channel.description ?? '', limits.descriptionChars),
    ];
    const moderators = given.slice(0, limits.moderatorsPerGroup);
    if (topic === '' && description === '' && moderators.length === 0) return;
    if (topic !== line || description !== (channel.description ?? '') || moderators.length < given.length) {
      this.#job.report.note('topics, descriptions and lists of moderators that were shortened', subject);
    }
    await submit(this.#job, subject, {
      kind: 'details',
      conversation,
      topic,
      topicBy: null,
      topicMs: 0,
      description,
      moderators,
    });
  }

  async #remember(name: string, destination: Destination, channel: Conversation): Promise<void> {
    const earlier = this.#addedEarlier(channel, destination);
    const members = this.#membersOf(channel).filter((id) => !earlier?.has(id));
    if (earlier !== null && members.length === 0) return;
    await submit(this.#job, groupMark + name, {
      kind: 'origin',
      origin: originOf(this.#job, channel),
      account: null,
      conversation: destination.id,
      members,
    });
  }
}
