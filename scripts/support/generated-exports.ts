/** Large exports for measurements: conversations of equal length that interleave in time. Every tenth is a channel. */

type Files = Iterable<readonly [path: string, content: string | Iterable<string>]>;

export interface ExportSize {
  readonly messages: number;
  readonly people: number;
  /** In each conversation. */
  readonly messagesEach: number;
}

function namesOf({ people }: ExportSize): readonly string[] {
  return Array.from({ length: people }, (_, number) => `person${number}`);
}

function* conversations(size: ExportSize) {
  const { messages, messagesEach } = size;
  const people = namesOf(size);
  const count = Math.ceil(messages / messagesEach);
  for (let number = 0; number < count; number++) {
    const isChannel = number % 10 === 0;
    const step = 1 + Math.floor(number / people.length);
    const members = Array.from(
      { length: isChannel ? 10 : 2 },
      (_, at) => people[(number + at * step) % people.length],
    );
    const posts = Array.from(
      { length: Math.min(messagesEach, messages - number * messagesEach) },
      (_, at) => ({
        user: members[at % members.length],
        ts: `${1_600_000_000 + at * count + number}.000100`,
        text: `Message ${at} of conversation ${number}, which is about as long as what people write to each other.`,
      }),
    );
    yield { id: `c${number}`, isChannel, members, posts };
  }
}

const messagesPerFile = 25;

/** Of 50 messages, five are replies in a thread and two have a reaction. */
function* slack(size: ExportSize): Files {
  const [channels, directs]: [object[], object[]] = [[], []];
  for (const { id, isChannel, members, posts } of conversations(size)) {
    (isChannel ? channels : directs).push({ id, name: id, members });
    const messages = posts.map((post, at) => ({
      ...post,
      thread_ts: at % 10 === 9 ? posts[at - (at % 50)]?.ts : undefined,
      reactions: at % 25 === 0 ? [{ name: '+1', users: members.slice(0, 2) }] : undefined,
    }));
    for (let day = 0; day * messagesPerFile < messages.length; day++) {
      const date = new Date(Date.UTC(2020, 8, 13 + day)).toISOString().slice(0, 10);
      const ofDay = messages.slice(day * messagesPerFile, (day + 1) * messagesPerFile);
      yield [`${id}/${date}.json`, JSON.stringify(ofDay, null, 4)];
    }
  }
  yield ['users.json', JSON.stringify(namesOf(size).map((name) => ({ id: name, name })))];
  yield ['channels.json', JSON.stringify(channels)];
  yield ['dms.json', JSON.stringify(directs)];
}

function* statements(size: ExportSize): Iterable<string> {
  yield `INSERT INTO users (name) VALUES ${namesOf(size).map((name) => `('${name}')`)};\n`;
  for (const { id, isChannel, members, posts } of conversations(size)) {
    if (isChannel) yield `INSERT INTO groupchat (name) VALUES ('${id}');\n`;
    const to = (user: string | undefined): string =>
      isChannel ? `'${id}',NULL` : `NULL,'${members.find((other) => other !== user)}'`;
    const rows = posts.map(({ user, ts, text }) => `('${user}',${to(user)},'${text}',${ts})`);
    yield `INSERT INTO messages (sender, room, receiver, text, time) VALUES ${rows};\n`;
  }
}

export const generatedExports = new Map<string, (size: ExportSize) => Files>([
  ['slack', slack],
  ['sql', (size) => [['dump.sql', statements(size)]]],
]);
