import type { ClientEvent } from '../../../src/client/types.ts';
import type { ConversationEntry, MessageEntry } from '../../../src/protocol/requests.ts';
import { type AppState, defaultSettings, initialState } from '../../../src/web/model/app-state.ts';
import { Reader, type ReaderOptions } from '../../../src/web/session/reader.ts';
import { Store } from '../../../src/web/session/store.ts';
import { entry } from '../model/samples.ts';

type Client = ReaderOptions['client'];

/** A reader whose client answers from these fields, at once or when the test releases the answer. */
export class ChatSession {
  readonly store = new Store<AppState>({ ...initialState(defaultSettings), me: 'ann' }, (action) => action());
  readonly heard: string[] = [];
  conversations: ConversationEntry[] = [];
  /** Null: the request fails. */
  messages: readonly MessageEntry[] | null = [];
  answer: Promise<void> = Promise.resolve();
  tell: (event: ClientEvent) => void = () => undefined;
  deliver: Parameters<Client['onMessage']>[0] = null;
  readonly reader: Reader;

  constructor() {
    const client: Client = {
      onMessage: (handler) => {
        this.deliver = handler;
      },
      onEvent: (listener) => {
        this.tell = listener;
        return () => undefined;
      },
      conversations: async () => {
        const { conversations } = this;
        await this.answer;
        return { kind: 'receipt', value: { op: 'conversations', conversations } };
      },
      history: async () => {
        const { messages } = this;
        await this.answer;
        if (messages === null) return { kind: 'rejection', code: 'UNAVAILABLE', text: '' };
        return { kind: 'receipt', value: { op: 'history', messages } };
      },
      markRead: (conversation, sequence, { mayWait } = {}) =>
        void this.heard.push(`read ${conversation} ${sequence}${mayWait ? ' may wait' : ''}`),
      caughtUp: () => this.answer,
      flush: () => void this.heard.push('flush'),
    };
    this.reader = new Reader({
      client,
      store: this.store,
      onNewMessage: () => undefined,
      onExpired: () => this.heard.push('expired'),
      onRenamed: (renames) => this.heard.push([...renames].map((names) => names.join(' → ')).join()),
      onUnknownGroup: (address) => this.heard.push(`stranger ${address}`),
    });
  }

  /** Delays the answers to later requests until the returned function is called. */
  hold(): () => void {
    let release = (): void => undefined;
    this.answer = new Promise((resolve) => {
      release = resolve;
    });
    return () => release();
  }

  unread(id: string): number | undefined {
    return this.store.state.conversations.get(id)?.unread;
  }

  texts(id: string): readonly string[] {
    return this.store.state.conversations.get(id)?.window.messages.map(({ text }) => text) ?? [];
  }
}

export const team = entry({ conversation: 'g:1', kind: 'group', name: '#team', others: null });
