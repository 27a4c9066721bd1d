/** The messenger's JSON database, as its program writes it (`_User__username`) and as `export --json-database` does. It has no times. */
import { CodedError } from '../../../base/errors.ts';
import { parseJsonText } from '../../../base/json-text.ts';
import { MIB } from '../../../base/limits.ts';
import { foldName } from '../../../chat/names/names.ts';
import { halfCharacterIn } from '../../../protocol/json-scan.ts';
import type { Input, InputFile } from '../input/input.ts';
import { Entry } from '../input/json.ts';
import { textOf } from '../input/text.ts';
import type { ReadContext, Reader } from '../model.ts';
import { quote } from '../report.ts';
import { conversationAmong } from './conversions.ts';

/** People edit this file, so it is read whole, by the parser that allows comments. Close to the longest string of the platform. */
const maxChars = 480 * MIB;
const nameKeys = ['username', '_User__username'];

export const messenger: Reader = {
  system: 'json database',
  title: 'a JSON database of the messenger',
  recognizes: (_path, head) =>
    /^\s*[{/]/.test(head) && /"(?:user|messages?|notifications?)_(?:list|dict)"\s*:/.test(head),
  async read(files, context) {
    for (const file of files) {
      const database = await databaseOf(context.input, file);
      readMessages(database, readUsers(database, context), file.modifiedMs, context);
    }
    return 'none';
  },
};

async function databaseOf(input: Input, file: InputFile): Promise<Entry> {
  const invalid = (cause: string) => new CodedError('USAGE', `${file.path}: ${cause}`);
  let text = '';
  for await (const part of textOf(input, file)) {
    if (text.length > maxChars) throw invalid('the JSON database is larger than 480 MiB');
    text += part;
  }
  const database = new Entry(
    parseJsonText(text, (cause) => invalid(`this is no JSON: ${cause}`)),
    file.path,
  );
  if (!database.has('user_list') && !database.has('user_dict')) throw invalid(missing('user_list', database));
  const place = halfCharacterIn(database.value);
  if (place !== null)
    throw invalid(`${place.replaceAll('/', '.')} holds half a character, such as "\\ud83d"`);
  return database;
}

function missing(key: string, entry: Entry): string {
  return `${key} is missing; there is ${entry.keys().slice(0, 10).join(', ') || 'no other key'}`;
}

function* listed(database: Entry, ...keys: readonly string[]): Generator<Entry> {
  for (const key of keys) {
    const list = database.at(key);
    for (const at of list.keys()) yield new Entry(list.at(at).value, `${database.where}, ${key}.${at}`);
  }
}

/** Returns the user for a name, which messages may spell in another letter case. */
function readUsers(database: Entry, { sink, report }: ReadContext): (name: string) => string {
  const names = new Set<string>();
  for (const user of listed(database, 'user_list', 'user_dict')) {
    const [name, email] = [user.text(...nameKeys), user.text('email', '_User__email')];
    if (name === '') {
      report.refuse(user.where, missing('username', user));
      continue;
    }
    names.add(name);
    // The program stores whatever was typed in this field.
    const contact = email.includes('@') ? { email } : { displayName: email };
    sink.person({
      id: name,
      name,
      password: user.text('password', '_User__password'),
      ...contact,
      ...(user.has('display_name') ? { displayName: user.text('display_name') } : {}),
    });
  }
  const folded = new Map(Array.from(names, (name) => [foldName(name), name]));
  return (name) => (names.has(name) ? name : (folded.get(foldName(name.trim())) ?? name));
}

function readMessages(
  database: Entry,
  userOf: (name: string) => string,
  modifiedMs: number,
  { sink, report }: ReadContext,
): void {
  const party = (entry: Entry, end: 'from' | 'to'): string =>
    userOf(
      entry.text(end, `user_${end}`) ||
        entry.at(`user_${end}`).text(...nameKeys) ||
        entry.at(`_Message__user_${end}`).text(...nameKeys),
    );
  const due = new Map<string, string>();
  for (const entry of listed(database, 'notification_list', 'notifications_dict')) {
    // The program keeps only messages that are not delivered yet, so its own notifications refer to none.
    if (entry.has('number')) due.set(`${party(entry, 'from')} ${Number(entry.text('number'))}`, entry.where);
    else report.note('left out: notifications about messages that the database no longer has', entry.where);
  }
  const messages = [...listed(database, 'message_list', 'messages_dict')];
  for (const [at, entry] of messages.entries()) {
    const [from, to, number] = [
      party(entry, 'from'),
      party(entry, 'to'),
      entry.text('number', 'id', '_Message__id'),
    ];
    if (from === '' || to === '') report.refuse(entry.where, missing(from === '' ? 'from' : 'to', entry));
    else if (!/^\d{0,15}$/.test(number))
      report.refuse(entry.where, `number is ${quote(number)}, which is not a natural number`);
    else {
      const conversation = conversationAmong([from, to]);
      const state = due.delete(`${from} ${Number(number)}`)
        ? 'due'
        : entry.flag('delivered')
          ? 'confirmed'
          : 'pending';
      sink.conversation(conversation);
      sink.message({
        where: entry.where,
        conversation: conversation.id,
        author: from,
        sentMs: Math.max(0, modifiedMs - messages.length + at + 1),
        text: entry.text('text', 'content', '_Message__content'),
        delivery: { number: Number(number), state },
      });
    }
  }
  for (const [message, where] of due)
    report.refuse(where, `notification of ${message}: there is no such message`);
}
