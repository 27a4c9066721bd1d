/** The list of conversations as the sidebar shows it. */

import { shownUnread } from './attention.ts';
import type { Conversation, Conversations } from './conversations.ts';
import { compareNames, isPersonal, sortConversations } from './conversations.ts';

export interface Section {
  readonly key: string;
  readonly kind: 'favourites' | 'custom' | 'groups' | 'people';
  /** Of a custom section. */
  readonly name: string;
  readonly conversations: readonly Conversation[];
}

export const peoplePerStep = 100;

/** Favourites, the user's own sections, groups, people. People are sorted by their latest message; all others keep their position. */
export function listSections(conversations: Conversations, openId: string | null): readonly Section[] {
  const shown = sortConversations(conversations).filter((each) => each.id === openId || !isHidden(each));
  const byKey = new Map<string, Conversation[]>();
  for (const conversation of shown) {
    const key = sectionKeyOf(conversation);
    const list = byKey.get(key) ?? [];
    list.push(conversation);
    byKey.set(key, list);
  }
  const section = (kind: Section['kind'], name = ''): Section => {
    const key = `${kind}:${name}`;
    const found = byKey.get(key) ?? [];
    return { key, kind, name, conversations: kind === 'people' ? found : found.sort(byName) };
  };
  const own = [section('favourites'), ...sectionNames(conversations).map((name) => section('custom', name))];
  return [...own.filter((each) => each.conversations.length > 0), section('groups'), section('people')];
}

export interface SectionView {
  readonly openId: string | null;
  readonly isCollapsed: boolean;
  /** How many of the latest conversations with people are shown. They add up over the years, and each row slows the whole page. */
  readonly latest: number;
}

/** Besides its first rows, a section shows the open conversation and unread ones; of people, at most `latest` more. */
export function shownRows(
  { kind, conversations }: Section,
  { openId, isCollapsed, latest }: SectionView,
): readonly Conversation[] {
  const most = kind === 'people' ? latest : conversations.length;
  const first = isCollapsed ? 0 : most;
  const others = conversations.slice(first);
  const unread = new Set(others.filter((each) => shownUnread(each) > 0).slice(0, most));
  return [
    ...conversations.slice(0, first),
    ...others.filter((each) => each.id === openId || unread.has(each)),
  ];
}

export function sectionNames(conversations: Conversations): readonly string[] {
  const names = new Set([...conversations.values()].map(({ preferences }) => preferences.section));
  return [...names].filter((name) => name !== '').sort(compareNames);
}

/** Until its next message. */
export function isHidden({ lastSequence, preferences }: Conversation): boolean {
  return lastSequence < preferences.hiddenAt;
}

function sectionKeyOf(conversation: Conversation): string {
  const { favourite, section } = conversation.preferences;
  if (favourite) return 'favourites:';
  if (section !== '') return `custom:${section}`;
  return isPersonal(conversation) ? 'people:' : 'groups:';
}

function byName(a: Conversation, b: Conversation): number {
  return Number(b.kind === 'lobby') - Number(a.kind === 'lobby') || compareNames(a.name, b.name);
}
