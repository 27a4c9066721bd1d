/** Writes the model to a cluster: accounts, conversations, messages, members. Each step finds what an earlier run has done. */
import { directConversationId, endsOf } from '../../../chat/conversations/conversation.ts';
import type { Conversation } from '../model.ts';
import { quote } from '../report.ts';
import { AccountPlan } from './account-plan.ts';
import { GroupPlan, isOpen } from './group-plan.ts';
import { Groups } from './groups.ts';
import { Destination, type History } from './history.ts';
import { type Job, submit } from './job.ts';
import { PartMaker } from './parts.ts';
import { People } from './people.ts';
import { Poster } from './poster.ts';

/** By `Spool.numberOf`. */
type Destinations = (Destination | undefined)[];

export class Writer {
  readonly people: People;
  readonly #job: Job;
  readonly #history: History;
  readonly #plan: GroupPlan;
  readonly #groups: Groups;

  /** Makes all decisions about names, and writes nothing. Throws CodedError USAGE. */
  constructor(job: Job, history: History) {
    const { spool } = job;
    this.#job = job;
    this.#history = history;
    const channels: Conversation[] = [];
    const confidants = new Set<string>();
    const confide = (conversation: Conversation): void => {
      for (const id of spool.membersOf(conversation)) confidants.add(id);
    };
    for (const each of this.#conversations()) {
      if (this.#isDirect(each)) confide(each);
      else channels.push(each);
    }
    this.#plan = new GroupPlan(job, channels);
    for (const each of channels) if (!isOpen(job, each) && !this.#plan.skipped.has(each.id)) confide(each);
    this.people = new People(job, new AccountPlan(job, confidants).assignments);
    this.#groups = new Groups(job, this.#plan, this.people);
    this.#groups.warnOfFormerMembers();
    job.choices.names.requireAllUsed();
  }

  /** `progress` gets the number of messages so far. Rejects with `ImportStopped`. */
  async write(progress: (messages: number) => void): Promise<void> {
    const { spool, report } = this.#job;
    await this.people.write();
    const groups = await this.#groups.create();
    await this.#history.catchUp(new Set(groups.values()));
    const destinations: Destinations = Array.from({ length: spool.conversationCount });
    for (const [channel, destination] of groups) destinations[spool.numberOf(channel)] = destination;
    await this.#openDirects(destinations);
    const maker = new PartMaker(this.#job, this.people, this.#history);
    const poster = new Poster(this.#job, this.#history, maker);
    let count = 0;
    for (const [message, isParent] of spool.messages()) {
      const { conversation, where } = message;
      const destination = destinations[spool.numberOf(conversation)];
      if (destination !== undefined)
        for (const part of maker.partsOf(message, isParent, destination)) await poster.add(part);
      else if (this.#plan.skipped.has(conversation))
        report.note('left out: messages of groups that are left out', where);
      else
        report.refuse(
          where,
          `its conversation ${quote(conversation)} ${spool.hasConversation(conversation) ? 'could not be created' : 'is not in the export'}`,
        );
      progress(++count);
    }
    await poster.flush();
    await this.#groups.populate();
  }

  /** Leaves out direct and unnamed conversations without messages. */
  *#conversations(): Generator<Conversation> {
    const { spool } = this.#job;
    for (const each of spool.conversations()) {
      if ((each.kind !== 'direct' && each.kind !== 'unnamed') || spool.firstMs(each.id) !== null) yield each;
    }
  }

  /** One whose other side the export does not name becomes a private group. */
  #isDirect(conversation: Conversation): boolean {
    if (conversation.kind !== 'direct') return false;
    const { size } = new Set(this.#job.spool.membersOf(conversation));
    return size === 2 || (size === 1 && !conversation.includesAuthors);
  }

  async #openDirects(destinations: Destinations): Promise<void> {
    const job = this.#job;
    const opened = new Map<string, Destination>();
    const deleted = new Set(
      this.people.idsOf([...job.spool.people.keys()], ({ state }) => state === 'deleted'),
    );
    for (const direct of this.#conversations()) {
      if (!this.#isDirect(direct)) continue;
      const ids = job.spool.membersOf(direct).map((person) => this.people.accountOf(person)?.id ?? 0);
      if (ids.includes(0) || ids.every((id) => deleted.has(id))) continue;
      const id = directConversationId(Math.min(...ids), Math.max(...ids));
      const destination = opened.get(id) ?? new Destination(id);
      opened.set(destination.id, destination);
      destinations[job.spool.numberOf(direct.id)] = destination;
    }
    await this.#history.catchUp(opened.values());
    for (const { id, exists } of opened.values()) {
      const ends = endsOf(id);
      const places = [...new Set(ends)]
        .filter((end) => !deleted.has(end))
        .map((account) => ({ account, joinedBehind: 0, delivered: 0, read: 0, singles: [] }));
      if (exists) job.report.findPresent('direct');
      else
        await submit(job, `conversation ${id}`, { kind: 'direct', ends, places }, () =>
          job.report.accept('direct'),
        );
    }
    await job.queue.flush();
  }
}
