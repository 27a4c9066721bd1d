import t from 'tap';
import { deservesNotification, listUnread, type Relevance } from '../../../src/web/model/attention.ts';
import {
  firstUnreadOf,
  mergeList,
  newConversation,
  type Preferences,
} from '../../../src/web/model/conversations.ts';
import { listSections, type SectionView, shownRows } from '../../../src/web/model/sections.ts';
import { entry } from './samples.ts';

function listOf(chosen: Readonly<Record<string, Partial<Preferences>>>) {
  const entries = Object.entries(chosen).map(([name, change], lastIndex) => {
    const { kind, preferences } = newConversation(name);
    return entry({ conversation: name, name, kind, lastIndex, preferences: { ...preferences, ...change } });
  });
  return mergeList(new Map(), entries);
}

t.test('sections: favourites, own sections, groups by name, people by their latest message', async (t) => {
  const list = listOf({
    '#a2': {},
    '#a10': {},
    '#c': { section: 'Work' },
    '#d': { section: 'Old', favourite: true },
    bob: { hiddenAt: 3 },
    cy: {},
    dan: { hiddenAt: 4 },
  });
  const shown = (openId: string | null) =>
    listSections(list, openId).map(
      ({ key, conversations }) => `${key} ${conversations.map(({ name }) => name)}`,
    );
  t.same(shown(null), ['favourites: #d', 'custom:Work #c', 'groups: #lobby,#a2,#a10', 'people: cy,bob']);
  t.equal(shown('dan').at(-1), 'people: dan,cy,bob', 'a hidden conversation is listed while it is open');
});

t.test('sections: of people, the latest are shown, the open one, and as many unread ones', async (t) => {
  const muted = { notify: 'none' } as const;
  const list = listOf({ '#x': muted, '#y': {}, g: {}, f: muted, e: {}, d: {}, c: muted, b: {}, a: muted });
  const shown = (view: Partial<SectionView>) =>
    listSections(list, null).map((section) =>
      shownRows(section, { openId: null, isCollapsed: false, latest: 2, ...view })
        .map(({ name }) => name)
        .join(),
    );
  t.same(shown({}), ['#lobby,#x,#y', 'a,b,d,e']);
  t.same(shown({ openId: 'f' }), ['#lobby,#x,#y', 'a,b,d,e,f']);
  t.same(shown({ latest: 7 }), ['#lobby,#x,#y', 'a,b,c,d,e,f,g']);
  t.same(shown({ isCollapsed: true, openId: 'c' }), ['#y', 'b,c,d']);
});

t.test('attention: preferences decide what notifies and what counts as unread', async (t) => {
  const list = listOf({
    bob: {},
    cy: { notify: 'none' },
    '#a': {},
    '#b': { notify: 'all' },
    '#c': { notify: 'mentions' },
    '#lobby': { notify: 'none', unreadFrom: 1 },
  });
  const notifying = (relevance: Relevance) =>
    [...list.values()].filter((each) => deservesNotification(each, relevance)).map(({ name }) => name);
  t.same(notifying({}), ['bob', '#b']);
  t.same(notifying({ isFollowed: true }), ['bob', '#a', '#b']);
  t.same(notifying({ isMentioned: true }), ['bob', '#a', '#b', '#c']);
  t.same(
    listUnread(list).map((each) => `${each.name} ${firstUnreadOf(each)}`),
    ['bob 2', '#lobby 1', '#c 2', '#b 2', '#a 2'],
  );
});
