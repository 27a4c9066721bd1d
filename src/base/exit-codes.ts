import type { ErrorCode } from './errors.ts';

/** Exit codes of a node and of `npm start`, after BSD's sysexits(3). After 74, a disk error, the node can be restarted. */
export const EXIT_SOFTWARE = 70;
export const EXIT_DAMAGED = 65;
export const EXIT_DISK_FAILED = 74;
/** Not in sysexits(3): the node was removed from the cluster. Restart it only with an empty data directory. */
export const EXIT_REMOVED = 79;

const byCode: Partial<Record<ErrorCode, number>> = {
  USAGE: 64,
  UNKNOWN_CHARSET: 64,
  BAD_ENCODING: 65,
  DATA_DAMAGED: EXIT_DAMAGED,
  DATA_NEWER: 65,
  BACKUP_INVALID: 65,
  PORT_IN_USE: 69,
  DISK_FAILED: EXIT_DISK_FAILED,
  DATA_LOCKED: 75,
  NODE_IN_USE: 75,
  KEY_MISSING: 77,
  KEY_WRONG: 77,
  CONFIG_INVALID: 78,
  PROFILE_UNSUPPORTED: 78,
  TLS_INVALID: 78,
  DATA_FOREIGN: 78,
  MEMBER_REMOVED: EXIT_REMOVED,
};

export function exitCodeFor(code: ErrorCode): number {
  return byCode[code] ?? EXIT_SOFTWARE;
}
