import { LineClient } from '../../../harness/line-client.ts';

export function saslPlain(identity: string, password = 'pw'): string {
  return `AUTHENTICATE ${Buffer.from(`\0${identity}\0${password}`).toString('base64')}`;
}

/** A raw IRC connection. Lines come back without the server's prefix, and with `ann` for `ann!ann@conclave`. */
export class IrcClient {
  readonly lines: LineClient;

  constructor(lines: LineClient) {
    this.lines = lines;
  }

  static async open(port: number): Promise<IrcClient> {
    return new IrcClient(await LineClient.open(port));
  }

  /** Returns what follows the greeting: channels and missed messages. */
  async logIn(identity: string, capabilities = '', password = 'pw'): Promise<readonly string[]> {
    const [nick] = identity.split('@');
    const sasl = [`CAP REQ :sasl ${capabilities}`, 'AUTHENTICATE PLAIN', saslPlain(identity, password)];
    this.lines.send(...sasl, `NICK ${nick}`, `USER ${nick} 0 * :${nick}`, 'CAP END');
    await this.until(/^(@\S+ )?422 /);
    return this.ask();
  }

  /** Sends the lines, and returns all that arrives until they are answered or the connection ends. */
  async ask(...lines: readonly string[]): Promise<readonly string[]> {
    this.lines.send(...lines, 'PING sync');
    return (await this.until(/ :sync$|^ERROR /)).filter((line) => !line.endsWith(' :sync'));
  }

  /** Up to and including the first line that matches. */
  async until(last: RegExp): Promise<readonly string[]> {
    const found: string[] = [];
    for (;;) {
      const raw = await this.lines.next();
      if (!raw.endsWith('\r')) throw new Error(`no CR LF: ${raw}`);
      const line = raw
        .slice(0, -1)
        .replace(/^(@\S+ )?:irc\.conclave /, '$1')
        .replace(/:([\w.-]+)!\1@conclave /, ':$1 ');
      found.push(line);
      if (last.test(line)) return found;
    }
  }
}

/** The texts of the PRIVMSGs among the lines. */
export function textsOf(lines: readonly string[]): readonly string[] {
  return lines.flatMap((line) => / PRIVMSG \S+ :(.*)$/.exec(line)?.[1] ?? []);
}
