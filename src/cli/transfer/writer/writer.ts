/** Writes the model to a cluster: accounts, conversations, messages, members. Each step finds what an earlier run has done. */
import { directConversationId } from '../../../chat/conversations/conversation.ts';
import type { Conversation } from '../model.ts';
import { quote } from '../report.ts';
import { GroupPlan, isOpen } from './group-plan.ts';
import { Groups } from './groups.ts';
import { Destination, type History } from './history.ts';
import { type Job, submit } from './job.ts';
import { PartMaker } from './parts.ts';
import { People } from './people.ts';
import { Poster } from './poster.ts';

export class Writer {
  readonly people: People;
  readonly #job: Job;
  readonly #history: History;
  readonly #plan: GroupPlan;
  readonly #groups: Groups;
  readonly #directs: readonly Conversation[];

  /** Makes all decisions about names, and writes nothing. Throws CodedError USAGE. */
  constructor(job: Job, history: History) {
    const { spool } = job;
    this.#job = job;
    this.#history = history;
    const all = [...spool.conversations.values()].filter(
      ({ id, kind }) => (kind !== 'direct' && kind !== 'unnamed') || spool.firstMs(id) !== null,
    );
    this.#directs = all.filter((each) => this.#isDirect(each));
    this.#plan = new GroupPlan(
      job,
      all.filter((each) => !this.#isDirect(each)),
    );
    const confidants = new Set<string>();
    for (const each of all) {
      if (!isOpen(job, each) && !this.#plan.skipped.has(each.id))
        for (const id of spool.membersOf(each)) confidants.add(id);
    }
    this.people = new People(job, confidants);
    this.#groups = new Groups(job, this.#plan, this.people);
    this.#groups.warnOfFormerMembers();
    job.choices.names.requireAllUsed();
  }

  /** `progress` gets the number of messages so far. Rejects with `ImportStopped`. */
  async write(progress: (messages: number) => void): Promise<void> {
    const { spool, report } = this.#job;
    await this.people.write();
    const destinations = new Map(await this.#groups.create());
    await this.#history.catchUp(destinations.values());
    await this.#openDirects(destinations);
    const maker = new PartMaker(this.#job, this.people, this.#history);
    const poster = new Poster(this.#job, this.#history, maker);
    let count = 0;
    for (const [message, isParent] of spool.messages()) {
      const { conversation, where } = message;
      const destination = destinations.get(conversation);
      if (destination !== undefined)
        for (const part of maker.partsOf(message, isParent, destination)) await poster.add(part);
      else if (this.#plan.skipped.has(conversation))
        report.note('left out: messages of groups that are left out', where);
      else
        report.refuse(
          where,
          `its conversation ${quote(conversation)} ${spool.conversations.has(conversation) ? 'could not be created' : 'is not in the export'}`,
        );
      progress(++count);
    }
    await poster.flush();
    await this.#groups.populate();
  }

  /** One whose other side the export does not name becomes a private group. */
  #isDirect(conversation: Conversation): boolean {
    if (conversation.kind !== 'direct') return false;
    const { size } = new Set(this.#job.spool.membersOf(conversation));
    return size === 2 || (size === 1 && !conversation.includesAuthors);
  }

  async #openDirects(destinations: Map<string, Destination>): Promise<void> {
    const job = this.#job;
    const opened = new Map<string, Destination>();
    const deleted = new Set(
      this.people.idsOf([...job.spool.people.keys()], ({ state }) => state === 'deleted'),
    );
    for (const direct of this.#directs) {
      const ids = job.spool.membersOf(direct).map((person) => this.people.accountOf(person)?.id ?? 0);
      if (ids.includes(0) || ids.every((id) => deleted.has(id))) continue;
      const ends = [Math.min(...ids), Math.max(...ids)] as const;
      const id = directConversationId(...ends);
      const destination = opened.get(id) ?? new Destination(id, ends);
      opened.set(id, destination);
      destinations.set(direct.id, destination);
    }
    await this.#history.catchUp(opened.values());
    for (const { id, ends, exists } of opened.values()) {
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
