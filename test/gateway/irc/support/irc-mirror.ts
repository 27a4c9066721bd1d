import assert from 'node:assert/strict';
import { parseLine } from '../../../../src/protocol/irc/message.ts';

interface Channel {
  /** Whether each member is an operator. */
  members: Map<string, boolean>;
  topic: string;
  /** NAMES that has not ended yet. */
  listing: string[];
}

/** What an IRC client knows of its channels. Throws on a line that contradicts it. */
export class IrcMirror {
  readonly nick: string;
  readonly #channels = new Map<string, Channel>();

  constructor(nick: string) {
    this.nick = nick;
  }

  /** One line for each group, sorted: its name, topic and members. */
  describe(): readonly string[] {
    return [...this.#channels]
      .filter(([name]) => name !== '#lobby')
      .map(([name, { topic, members }]) => describeChannel(name, topic, members))
      .sort();
  }

  /** Lines as `IrcClient` returns them. */
  read(lines: readonly string[]): void {
    for (const line of lines) this.#follow(line);
  }

  #follow(line: string): void {
    const source = /^:(\S+)/.exec(line)?.[1] ?? '';
    const { command, params } = parseLine(line);
    const [first = '', second = '', third = '', fourth = ''] = params;
    const known = (name: string): Channel =>
      this.#channels.get(name) ?? assert.fail(`not in this channel: ${line}`);
    const add = (name: string, channel: Channel): void => {
      assert(!this.#channels.has(name), `already in this channel: ${line}`);
      this.#channels.set(name, channel);
    };
    const leave = (nick: string): void => {
      known(first).members.delete(nick);
      if (nick === this.nick) this.#channels.delete(first);
    };
    if (command === 'JOIN' && source === this.nick)
      add(first, { members: new Map(), topic: '', listing: [] });
    else if (command === 'JOIN') known(first).members.set(source, false);
    else if (command === 'PART') leave(source);
    else if (command === 'KICK') leave(second);
    else if (command === 'QUIT') for (const { members } of this.#channels.values()) members.delete(source);
    else if (command === 'TOPIC') known(first).topic = second;
    else if (command === '332') known(second).topic = third;
    else if (command === '353') known(third).listing.push(...fourth.split(' '));
    else if (command === '366') endListing(known(second));
    else if (command === 'MODE' && second.includes('o')) changeOperators(known(first), params.slice(1));
    else if (command === 'PRIVMSG') known(first);
    else if (command === 'RENAME') {
      const channel = known(first);
      this.#channels.delete(first);
      add(second, channel);
    }
  }
}

export function describeChannel(name: string, topic: string, members: Iterable<[string, boolean]>): string {
  const nicks = Array.from(members, ([nick, isOperator]) => (isOperator ? `@${nick}` : nick));
  return `${name} [${topic}] ${nicks.sort().join(' ')}`;
}

function endListing(channel: Channel): void {
  channel.members = new Map(channel.listing.map((item) => [item.replace('@', ''), item.startsWith('@')]));
  channel.listing = [];
}

function changeOperators({ members }: Channel, [modes = '', ...nicks]: readonly string[]): void {
  for (const [at, nick] of nicks.entries()) {
    // Clients ignore the mode of somebody whom they do not know.
    if (members.has(nick)) members.set(nick, modes[2 * at] === '+');
  }
}
