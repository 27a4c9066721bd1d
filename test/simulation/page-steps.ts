/** Who uses a chat page, and what they do there. */
export const PAGE_USERS = ['pia', 'quin', 'rob'] as const;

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
