/** How a script uses each line dialect: logging in, sending, recognizing the answer, and receiving. */
import type { LineClient } from '../../line-client.ts';
import { type SendOutcome, type Token, tokenIn } from './journal.ts';

export type Target =
  { readonly kind: 'user'; readonly name: string } | { readonly kind: 'group' } | { readonly kind: 'lobby' };

export const groupName = 'mixall';

export interface DialectScript {
  readonly dialect: string;
  /** Its readers acknowledge, so that repetitions can be recognized. */
  readonly acknowledges: boolean;
  /** Once per account, on any connection. */
  signUp(line: LineClient): Promise<void>;
  /** On each connection. Rejects when the login fails. */
  logIn(line: LineClient): Promise<void>;
  /** On each connection of a sender, after the login. */
  getReady?(line: LineClient): Promise<void>;
  /** Once per account, after the login. */
  joinGroup(line: LineClient): Promise<void>;
  say(line: LineClient, to: Target, token: Token): Promise<SendOutcome>;
  /** Parses a pushed line and acknowledges it if the dialect does so; null if it is no message. */
  heard(line: LineClient, text: string): Token | null;
  /** Name that other users see. */
  readonly name: string;
}

const password = 'password';
const answerMs = 12_000;
const unknownOutcome = /unknown|UNKNOWN_OUTCOME/i;

/** Skips pushed lines. */
async function answer(
  script: DialectScript,
  line: LineClient,
  isAnswer: (text: string) => boolean,
): Promise<string> {
  for (;;) {
    const text = await line.next(answerMs);
    if (isAnswer(text)) return text;
    script.heard(line, text);
  }
}

async function requireAnswer(
  script: DialectScript,
  line: LineClient,
  request: string,
  wanted: string,
): Promise<void> {
  line.send(request);
  // Any other first line is a refusal, or a push, which looks the same before a login.
  const text = await answer(script, line, (next) => next === wanted || tokenIn(next) === null);
  if (text !== wanted) throw new Error(`${script.name}: ${request} was answered ${text}`);
}

/** Some refusals leave open whether the message was sent. */
function outcomeOf(text: string, accepted: RegExp): SendOutcome {
  if (accepted.test(text)) return 'acknowledged';
  return unknownOutcome.test(text) ? 'unknown' : 'rejected';
}

export function pipeScript(name: string): DialectScript {
  const script: DialectScript = {
    dialect: 'pipe',
    acknowledges: false,
    name,
    signUp: (line) =>
      requireAnswer(
        script,
        line,
        `1|${name}|${password}`,
        `New account created! User ID: ${name}. Please log in.`,
      ),
    logIn: (line) =>
      requireAnswer(script, line, `2|${name}|${password}`, `Login successful - welcome back ${name}!`),
    joinGroup: (line) => requireAnswer(script, line, `j|#${groupName}`, `Joined group #${groupName}.`),
    async say(line, to, token) {
      line.send(`d|${address(to)}|${token}`);
      const text = await answer(script, line, (next) => !next.startsWith('['));
      return outcomeOf(text, /^Message (sent|will be delivered) to /);
    },
    heard: (_line, text) => (text.startsWith('[') ? tokenIn(text) : null),
  };
  return script;
}

function address(to: Target): string {
  if (to.kind === 'user') return to.name;
  return to.kind === 'group' ? `#${groupName}` : '#lobby';
}

export function messengerScript(name: string): DialectScript {
  const known = new Set<string>();
  const script: DialectScript = {
    dialect: 'messenger',
    acknowledges: true,
    name,
    signUp: (line) => requireAnswer(script, line, `USR|${name}|${password}|${name}`, '0|OK'),
    logIn: (line) => requireAnswer(script, line, `LOG|${name}|${password}`, '0|OK'),
    async joinGroup(line) {
      await requireAnswer(script, line, `JOIN|#${groupName}`, '0|OK');
    },
    async say(line, to, token) {
      line.send(`MSG|${name}|${address(to)}|${token}`);
      const text = await answer(script, line, (next) => !/^(R|OK)\|/.test(next));
      return outcomeOf(text, /^0\|\d{6}/);
    },
    heard(line, text) {
      const [kind, from, number] = text.split('|');
      if (kind === 'OK') line.send('0|OK');
      if (kind !== 'R') return null;
      line.send(`0|${number}`);
      const isNew = !known.has(`${from} ${number}`);
      known.add(`${from} ${number}`);
      return isNew ? tokenIn(text) : null;
    },
  };
  return script;
}

/** An unknown command with a fixed answer, which confirms that all lines before it were processed. */
const slashFence = { line: '/fence', answer: 'ERROR: Unknown command. Use /help.' };
const wordsFence = { line: '/fence', answer: 'Wrong input' };

export function slashScript(name: string): DialectScript {
  const script: DialectScript = {
    dialect: 'slash',
    acknowledges: false,
    name,
    signUp: (line) =>
      requireAnswer(script, line, `/register ${name} ${password}`, `SUCCESS: Logged in as ${name}.`),
    logIn: (line) =>
      requireAnswer(script, line, `/login ${name} ${password}`, `SUCCESS: Logged in as ${name}.`),
    joinGroup: (line) => requireAnswer(script, line, `/join ${groupName}`, `Joined group ${groupName}`),
    async say(line, to, token) {
      const command = {
        user: to.kind === 'user' ? `/msg ${to.name}` : '',
        group: `/group ${groupName}`,
        lobby: '/public',
      };
      line.send(`${command[to.kind]} ${token}`, slashFence.line);
      const text = await answer(script, line, (next) => next.startsWith('ERROR: '));
      if (text === slashFence.answer) return 'acknowledged';
      await answer(script, line, (next) => next === slashFence.answer);
      return outcomeOf(text, /^$/);
    },
    // It receives its own messages, too.
    heard: (_line, text) =>
      /^(Private message from|\[Broadcast|\[Receive|You received)/.test(text) ? tokenIn(text) : null,
  };
  return script;
}

/** Neither a message nor a notice. */
function isWordsAnswer(text: string): boolean {
  return tokenIn(text) === null && !/^user \S+ (join the chat|disconnect)!$/.test(text);
}

export function wordsScript(name: string): DialectScript {
  const email = `${name}@example.org`;
  const script: DialectScript = {
    dialect: 'words',
    acknowledges: false,
    name,
    signUp: (line) =>
      requireAnswer(script, line, `register ${name} ${email} ${password}`, 'signed up successfully.'),
    logIn: (line) => requireAnswer(script, line, `login ${email} ${password}`, 'log in successfully.'),
    // Private messages are only possible inside a room.
    getReady: (line) => script.joinGroup(line),
    async joinGroup(line) {
      line.send(`join-group ${groupName} open`);
      const text = await answer(script, line, isWordsAnswer);
      if (!text.startsWith('Welcome')) throw new Error(`${name}: ${text}`);
    },
    async say(line, to, token) {
      const command = to.kind === 'user' ? `/${to.name}:` : `send-to-group ${groupName} `;
      line.send(`${command}${token}`, wordsFence.line);
      const text = await answer(script, line, (next) => isWordsAnswer(next));
      if (text === wordsFence.answer) return 'acknowledged';
      await answer(script, line, (next) => next === wordsFence.answer);
      return outcomeOf(text, /^$/);
    },
    heard: (_line, text) => tokenIn(text),
  };
  return script;
}

export interface RegistryScript extends DialectScript {
  /** All messages of the group, or between a user and this one. */
  fetch(line: LineClient, from: Target): Promise<readonly Token[]>;
}

export function registryScript(): RegistryScript {
  let uid = '';
  let name = '';
  const named = (to: Target): string => (to.kind === 'user' ? `@${to.name}` : groupName);
  const script: RegistryScript = {
    dialect: 'registry',
    acknowledges: false,
    get name() {
      return name;
    },
    async signUp(line) {
      uid = await line.ask('NEW_USER', answerMs);
      if (uid === 'FAILED') throw new Error('NEW_USER was refused');
      const digest = await crypto.subtle.digest('SHA-256', Buffer.from(uid));
      name = `user-${Buffer.from(digest).toString('hex').slice(0, 8)}`;
    },
    logIn: async () => undefined,
    joinGroup: (line) => requireAnswer(script, line, `JOIN_GROUP ${uid} ${groupName}`, 'SUCCESS'),
    async say(line, to, token) {
      const text = await line.ask(`SEND_MESSAGE ${uid} ${named(to)} ${token}`, answerMs);
      // The dialect has one answer for all failures, so the outcome is unknown.
      return text === 'SUCCESS' ? 'acknowledged' : 'unknown';
    },
    heard: () => null,
    async fetch(line, from) {
      const lines = await line.list(`GET_MESSAGES ${uid} ${named(from)}`);
      return lines.flatMap((text) => tokenIn(text) ?? []);
    },
  };
  return script;
}
