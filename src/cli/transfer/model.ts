/** What every reader produces and the writer imports. Ids are those of the other system, and the same in each of its exports. */
import type { ImportedDelivery } from '../../chat/vocabulary/import-types.ts';
import type { Manner } from '../../chat/vocabulary/message-types.ts';
import type { Input, InputFile } from './input/input.ts';
import type { TimeReader } from './input/times.ts';
import type { Report } from './report.ts';

/** Here and below, an empty text or 0 is the same as an absent field. */
export interface Person {
  readonly id: string;
  readonly name: string;
  readonly displayName?: string;
  readonly email?: string;
  /** Plain text, or an argon2 hash. */
  readonly password?: string;
  /** A bot, or somebody who has left: the account is disabled. */
  readonly isInactive?: boolean;
  /** A guest who saw only some channels. Here every account can join public groups, so it is disabled, but stays a member. */
  readonly isRestricted?: boolean;
}

export interface Conversation {
  readonly id: string;
  /** `unstated`: the export does not say who may read it. */
  readonly kind: 'public' | 'private' | 'unstated' | 'unnamed' | 'direct';
  readonly name: string;
  readonly members?: readonly string[];
  /** The export has no complete list of members. */
  readonly includesAuthors?: boolean;
  /** The first one who is an active member becomes the owner. */
  readonly moderators?: readonly string[];
  readonly topic?: string;
  readonly description?: string;
  readonly password?: string;
  /** A second name by which people join. */
  readonly alias?: string;
  readonly createdMs?: number;
}

export interface Attachment {
  readonly name: string;
  /** Path of an `InputFile`; absent if the export lacks the content. */
  readonly path?: string | undefined;
  readonly url?: string;
}

/** Without a message of this id, the first reply becomes the root, under `title`. `sentMs` finds a root that an earlier import brought. */
export interface ThreadRoot {
  readonly id: string;
  readonly title?: string;
  readonly sentMs?: number;
}

export interface Message {
  /** File and line, for the report. */
  readonly where: string;
  readonly conversation: string;
  /** Unique within the conversation. */
  readonly id?: string;
  readonly author: string;
  readonly sentMs: number;
  /** Sorts it as if it had been sent no earlier: keeps the order of a log whose clock went back. */
  readonly notBeforeMs?: number;
  /** Markdown, with `mention`s. */
  readonly text: string;
  readonly manner?: Manner | undefined;
  /** The webhook that posted it on behalf of the author. */
  readonly via?: string;
  readonly attachments?: readonly Attachment[];
  readonly replyTo?: string;
  readonly thread?: ThreadRoot | undefined;
  readonly editedMs?: number;
  readonly reactions?: readonly { readonly emoji: string; readonly people: readonly string[] }[];
  readonly isPinned?: boolean;
  readonly delivery?: ImportedDelivery;
}

/** Takes records in any order. Of several with one id, the first counts. */
export interface Sink {
  person(person: Person): void;
  conversation(conversation: Conversation): void;
  message(message: Message): void;
}

export interface ReadContext {
  readonly input: Input;
  readonly sink: Sink;
  readonly times: TimeReader;
  readonly report: Report;
}

/**
 * How far author and time identify a message. `exact`: milliseconds. `coarse`: seconds or minutes, so the text counts too. `none`: the
 * reader has made the times up.
 */
export type TimePrecision = 'exact' | 'coarse' | 'none';

export interface Reader {
  /** Namespace of the ids. Clusters store hashes of it: never change it. */
  readonly system: string;
  /** Completes "This is …". */
  readonly title: string;
  /** Then a similar file that it does not recognize is a lost conversation, and is refused. */
  readonly hasFilePerConversation?: true;
  /** `head`: the beginning of the file; only its ASCII characters are reliable. */
  recognizes(path: string, head: string): boolean;
  /** `files`: those it has recognized. Rejects with CodedError USAGE or BAD_ENCODING. */
  read(files: readonly InputFile[], context: ReadContext): Promise<TimePrecision>;
}

/** Stands for `@name` until the name in the cluster is known. The delimiters are noncharacters, which Unicode reserves for such use. */
export function mention(person: string, fallback: string): string {
  return `\ufdd0${person}\ufdd1${fallback}\ufdd2`;
}

export function resolveMentions(text: string, nameOf: (person: string) => string | undefined): string {
  return text.replace(
    /\ufdd0([^\ufdd0-\ufdd2]*)\ufdd1([^\ufdd0-\ufdd2]*)\ufdd2/g,
    (_, person: string, fallback: string) => `@${nameOf(person) ?? fallback}`,
  );
}
