/** Who uses a chat page, and what they do there. */
import type { Profile } from './profiles.ts';

export const PAGE_USERS = ['pia', 'quin', 'rob'] as const;

/** The user of each page. */
export function pagesOf({ hasPages, hasSecondDevice }: Profile): readonly string[] {
  if (hasPages !== true) return [];
  return hasSecondDevice === true ? [...PAGE_USERS, PAGE_USERS[0]] : PAGE_USERS;
}

/** Relative frequencies. */
export const pageSteps = {
  write: 10,
  open: 4,
  reply: 3,
  'open-thread': 2,
  edit: 3,
  react: 3,
  delete: 1,
  pin: 1,
  look: 2,
  'scroll-up': 2,
  jump: 2,
  'jump-to-newest': 1,
  overview: 1,
  'mark-unread': 1,
  'mark-read': 1,
  join: 3,
  leave: 1,
  remove: 1,
  add: 1,
  rename: 1,
  'delete-group': 1,
  describe: 1,
  transfer: 1,
  gather: 1,
  prefer: 1,
  follow: 1,
  status: 1,
  visitor: 3,
  'lose-session': 1,
  reload: 1,
  'go-offline': 1,
} as const;

export type PageStep = keyof typeof pageSteps;
