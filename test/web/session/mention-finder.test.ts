import t from 'tap';
import {
  type AppState,
  changeConversation,
  defaultSettings,
  initialState,
} from '../../../src/web/model/app-state.ts';
import { applyPreview, mergeList } from '../../../src/web/model/conversations.ts';
import { newestWindow } from '../../../src/web/model/message-window.ts';
import { MentionFinder } from '../../../src/web/session/mention-finder.ts';
import { Store } from '../../../src/web/session/store.ts';
import { entry, message } from '../model/samples.ts';

t.test(
  'mention finder: it asks once about each unread conversation, and again after a failure or skip',
  async (t) => {
    const entries = [2, 2, 0].map((unread, at) =>
      entry({ conversation: `g:${at}`, kind: 'group', name: `#g${at}`, unread, read: 3 - unread }),
    );
    const conversations = mergeList(new Map(), entries);
    const store = new Store<AppState>({
      ...initialState(defaultSettings),
      conversations,
      isListLoaded: true,
    });
    const asked: string[] = [];
    const answers = [
      { kind: 'rejection', code: 'BUSY' },
      ...[2, 1, 3].map((sequence) => ({ kind: 'receipt', value: { sequence } })),
    ];
    const ask = async ({ conversation }: { conversation: string }) => answers[asked.push(conversation) - 1];
    const finder = new MentionFinder(Object({ ask }), store);
    const marked = () =>
      [...store.state.conversations.values()].filter((one) => one.isMentioned).map(({ id }) => id);
    for (let load = 0; load < 3; load++) await finder.search();
    t.strictSame(asked, ['g:0', 'g:0', 'g:1']);
    t.strictSame(marked(), ['g:0'], 'a mention that the page has read does not count');
    await finder.searchAgain('g:1');
    t.strictSame(marked(), ['g:0', 'g:1']);
  },
);

t.test('mention finder: loaded messages need no request', async (t) => {
  for (const mention of [1, 2]) {
    const conversations = mergeList(new Map(), [entry({ read: 1 })]);
    const store = new Store<AppState>({ ...initialState(defaultSettings), conversations, me: 'ann' });
    const messages = [1, 2, 3].map((sequence) =>
      message({ sequence, text: sequence === mention ? '@ann' : 'x' }),
    );
    store.update((state) =>
      changeConversation(state, 'd:1:2', (known) => applyPreview(known, newestWindow(messages, 3))),
    );
    await new MentionFinder({ ask: () => Promise.reject(new Error('a request')) }, store).search();
    t.equal(store.state.conversations.get('d:1:2')?.isMentioned, mention === 2);
  }
});
