/** The users and messages on the screenshots. */
import { type Client, connect, type FileSource, type Outcome } from '../../../src/client/index.ts';
import type { Success } from '../../../src/protocol/requests.ts';
import type { RealCluster } from '../../../test/harness/real-cluster.ts';

export const password = 'a picture of a password';
export const group = 'move';

const names = {
  ann: 'Ann Becker',
  ben: 'Ben Okafor',
  carla: 'Carla Moreno',
  deniz: 'Deniz Yılmaz',
} as const;

export type Person = keyof typeof names;

export class PictureTeam {
  readonly #clients = new Map<Person, Client>();
  /** Id of the group's conversation. */
  #conversation = '';

  /** Registers and logs in all users and adds them to the group. */
  async enter(cluster: RealCluster): Promise<void> {
    for (const person of Object.keys(names) as Person[]) {
      const client = connect({ nodes: cluster.httpAddresses, giveUpMs: 30_000 });
      this.#clients.set(person, client);
      done(await client.register(person, password, { displayName: names[person] }));
      done(await client.login(person, password));
      done(await client.request({ op: 'join-group', group, create: true }));
    }
  }

  /** Sends the messages that precede the first screenshot. */
  async chat(plan: FileSource): Promise<void> {
    const ann = this.#client('ann');
    done(await ann.ask({ op: 'describe-group', group, topic: 'Our chat moves to our own machines' }));
    done(await ann.ask({ op: 'create-group', group: 'hiring', private: true }));
    for (const client of this.#clients.values())
      done(await client.ask({ op: 'join-group', group: 'design', create: true }));
    done(await this.#client('ben').ask({ op: 'set-status', emoji: '🔧', text: 'In the server room' }));
    await this.#say('deniz', '#design', 'The new icons are ready for a look.');
    await this.#say('ann', 'carla', 'Thanks for the cables!');
    await this.#say('ann', 'ben', 'The key is at the front desk.');
    await this.#say('deniz', 'ann', 'Have you seen the offer for the second rack?');
    await this.say('ann', 'Good morning! The **three machines** are wired:');
    const { conversation, sequence } = done(await ann.sendFile(`#${group}`, plan));
    done(await ann.ask({ op: 'pin', conversation, sequence }));
    done(await ann.ask({ op: 'set-preferences', conversation, favourite: true }));
    const question = await this.say('ben', 'What happens when somebody trips over a cable?');
    const answer = await this.say(
      'carla',
      'The other two carry on:\n- they elect a leader\n- your page moves over\n- nothing is sent twice',
      question,
    );
    await this.#react('ben', answer, '👍');
    await this.say(
      'ann',
      'You can rehearse it:\n```sh\n# real processes, under load\nconclave drill --kills 10\n```',
      question,
    );
    await this.say('deniz', '@ann shall we bring the whole team over on Monday?');
    const decision = await this.say('ann', 'Monday it is. Invitations go out this afternoon.');
    for (const person of ['ben', 'carla', 'deniz'] as const) await this.#react(person, decision, '🎉');
  }

  /** Sends to the group. Returns the sequence. */
  async say(person: Person, text: string, thread?: number): Promise<number> {
    return this.#say(person, `#${group}`, text, thread);
  }

  async close(): Promise<void> {
    await Promise.all([...this.#clients.values()].map((client) => client.close()));
  }

  async #say(person: Person, to: string, text: string, thread?: number): Promise<number> {
    const options = thread === undefined ? {} : { thread };
    const sent = done(await this.#client(person).ask({ op: 'send', to, text, ...options }));
    if (to === `#${group}`) this.#conversation = sent.conversation;
    return sent.sequence;
  }

  async #react(person: Person, sequence: number, reaction: string): Promise<void> {
    done(await this.#client(person).react(this.#conversation, sequence, reaction));
  }

  #client(person: Person): Client {
    const client = this.#clients.get(person);
    if (client === undefined) throw new Error(`${person} has not entered`);
    return client;
  }
}

function done<Op extends Success['op']>(outcome: Outcome<Op>) {
  if (outcome.kind !== 'receipt') throw new Error(outcome.text);
  return outcome.value;
}
