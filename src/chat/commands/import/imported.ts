import type { Result } from '../../vocabulary/types.ts';
import { accept } from '../context.ts';

/** The receipt of a record, with the ids that it has here. */
export function imported(account: number | null, conversation: string | null): Result {
  return accept({ kind: 'imported', account, conversation });
}
