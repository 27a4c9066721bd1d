/** Writes the JSON database of the messenger. It has no groups and no times, and gets hashes instead of passwords. */
import type { Line } from './line-import.ts';

interface Notification {
  readonly from: string;
  readonly to: string;
  readonly number: number;
}

interface DatabaseMessage extends Notification {
  readonly text: string;
  readonly delivered: boolean;
}

interface JsonDatabase {
  readonly user_list: {
    readonly username: string;
    readonly password: string;
    readonly display_name: string;
  }[];
  readonly message_list: DatabaseMessage[];
  readonly notification_list: Notification[];
}

interface SavedConversation {
  readonly delivered: ReadonlyMap<string, (sequence: number) => boolean>;
  /** Time of its newest message so far. */
  lastMs: number;
}

interface SavedMessage {
  readonly message: DatabaseMessage;
  readonly sentMs: number;
}

/** Collects what a JSON database can hold. */
export class DatabaseWriter {
  readonly #users: JsonDatabase['user_list'] = [];
  readonly #messages: SavedMessage[] = [];
  readonly #notifications: JsonDatabase['notification_list'] = [];
  readonly #names = new Map<string, string>();
  readonly #conversations = new Map<string, SavedConversation>();
  /** Omitted records, by kind. */
  readonly left = new Map<string, number>();

  add(line: Line): void {
    switch (line.kind) {
      case 'account':
        this.#addAccount(line);
        return;
      case 'deleted-account':
        this.#names.set(String(line.account), String(line.account));
        return;
      case 'direct':
        this.#conversations.set(String(line.ends), { delivered: reachedBy(line.places), lastMs: 0 });
        return;
      case 'message':
        this.#addMessage(line);
        return;
      case 'receipt':
        if (line.due === true) {
          const [from, to] = [this.#nameOf(line.from), this.#nameOf(line.to)];
          this.#notifications.push({ from, to, number: Number(line.number) });
        }
        return;
      case 'conclave-export':
      case 'end':
        return;
      default:
        this.#leave(String(line.kind));
    }
  }

  /** Ordered by time across conversations. */
  get database(): JsonDatabase {
    const messages = this.#messages.toSorted((a, b) => a.sentMs - b.sentMs);
    return {
      user_list: this.#users,
      message_list: messages.map(({ message }) => message),
      notification_list: this.#notifications,
    };
  }

  #addAccount(line: Line): void {
    this.#names.set(String(line.account), String(line.name));
    if (line.accountKind !== 'member') {
      this.#leave('account without a password');
      return;
    }
    this.#users.push({
      username: String(line.name),
      password: String(line.passwordHash),
      display_name: line.displayName === null ? '' : String(line.displayName),
    });
  }

  #addMessage(line: Line): void {
    const conversation = this.#conversations.get(String(line.conversation));
    const { body } = line;
    const text = typeof body === 'object' && body !== null && 'text' in body ? String(body.text) : null;
    if (conversation === undefined || text === null) {
      this.#leave(conversation === undefined ? 'message of a group' : 'file');
      return;
    }
    const reached = conversation.delivered.get(String(line.to));
    // Within a conversation, the sequence decides even if a clock went back.
    conversation.lastMs = Math.max(conversation.lastMs, Number(line.sentMs));
    const message = {
      number: Number(line.number),
      from: this.#nameOf(line.from),
      to: this.#nameOf(line.to),
      text,
      delivered: reached?.(Number(line.sequence)) ?? true,
    };
    this.#messages.push({ message, sentMs: conversation.lastMs });
  }

  #nameOf(account: unknown): string {
    return this.#names.get(String(account)) ?? String(account);
  }

  #leave(what: string): void {
    this.left.set(what, (this.left.get(what) ?? 0) + 1);
  }
}

function reachedBy(places: unknown): ReadonlyMap<string, (sequence: number) => boolean> {
  const found = new Map<string, (sequence: number) => boolean>();
  for (const place of Array.isArray(places) ? places : []) {
    const { account, delivered, singles } = place as Line;
    const single = new Set(Array.isArray(singles) ? singles : []);
    found.set(String(account), (sequence) => sequence <= Number(delivered) || single.has(sequence));
  }
  return found;
}
