/** Responses of `/api/v1/admin/cluster` and `/api/v1/admin/log`, as far as the page uses them. */
export interface MemberInfo {
  readonly id: number;
  readonly host: string;
  readonly httpPort: number;
  readonly state: 'voter' | 'learner' | 'observer' | 'expected' | 'listed';
  readonly voter: boolean;
  /** A learner that becomes a voter automatically. */
  readonly promoted: boolean;
  /** Entries behind the leader; null except on the leader. */
  readonly lag: number | null;
  /** Connected with the node that reports. */
  readonly reachable?: boolean;
}

export type NodeEvent =
  | { readonly kind: 'started'; readonly atMs: number }
  | { readonly kind: 'leader'; readonly atMs: number; readonly term: number; readonly leader: number | null }
  | { readonly kind: 'peer'; readonly atMs: number; readonly node: number; readonly up: boolean };

export interface NodeInfo {
  readonly cluster: string;
  readonly profile: string;
  readonly id: number;
  readonly nowMs: number;
  readonly upMs: number;
  readonly role: 'leader' | 'follower' | 'candidate' | 'learner' | 'observer' | 'founding';
  readonly term: number;
  readonly leader: number | null;
  readonly lastIndex: number | null;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  readonly members: readonly MemberInfo[];
  readonly alarms: readonly string[];
  readonly disk: { readonly freeBytes: number; readonly lowBytes: number } | null;
  readonly memoryBytes: number;
  readonly loopDelayMs: number;
  readonly connections: { readonly native: number; readonly chat: number };
  readonly subscribers: number;
  readonly accounts: number;
  readonly events: readonly NodeEvent[];
}

export interface AdminAction {
  readonly number: number;
  readonly by: { readonly kind: string; readonly name?: string };
  readonly action: string;
  readonly subject: string;
  readonly node: number;
  readonly beganMs: number;
  readonly outcome: string | null;
  readonly times: number;
}

export function isConnected({ members }: NodeInfo, node: number): boolean {
  return members.some(({ id, reachable }) => id === node && reachable === true);
}

/** Null if malformed, such as from another program or an older version. */
export function readNode(value: unknown): NodeInfo | null {
  return isNode(value) ? value : null;
}

export function readActions(value: unknown): readonly AdminAction[] | null {
  if (typeof value !== 'object' || value === null || !('actions' in value)) return null;
  return Array.isArray(value.actions) && value.actions.every(isAction) ? value.actions : null;
}

type Unknown<T> = Partial<Record<keyof T, unknown>>;

function isNode(value: unknown): value is NodeInfo {
  if (typeof value !== 'object' || value === null) return false;
  const node: Unknown<NodeInfo> = value;
  const { id, nowMs, upMs, term, commitIndex, appliedIndex, memoryBytes, loopDelayMs } = node;
  const figures = [id, nowMs, upMs, term, commitIndex, appliedIndex, memoryBytes, loopDelayMs];
  return (
    figures.every((metric) => typeof metric === 'number') &&
    [node.cluster, node.profile, node.role].every((text) => typeof text === 'string') &&
    [node.members, node.alarms, node.events].every((list) => Array.isArray(list)) &&
    typeof node.connections === 'object' &&
    node.connections !== null
  );
}

function isAction(value: unknown): value is AdminAction {
  if (typeof value !== 'object' || value === null) return false;
  const action: Unknown<AdminAction> = value;
  return (
    [action.number, action.node, action.beganMs, action.times].every(
      (metric) => typeof metric === 'number',
    ) &&
    [action.action, action.subject].every((text) => typeof text === 'string') &&
    typeof action.by === 'object' &&
    action.by !== null &&
    'kind' in action.by
  );
}
