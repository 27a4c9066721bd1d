import { adminCommand } from '../../base/package-files.ts';

/** What to tell about a node that answers. Null: it is still starting. `hasSearched`: it had time to find the others. */
export function nextSteps(
  { role, leader }: { readonly role: string; readonly leader: number | null },
  id: number,
  nodes: readonly { readonly id: number; readonly host: string }[],
  hasSearched: boolean,
): string | null {
  if (role === 'observer' && leader !== null)
    return `Node ${id} follows the cluster, without a vote. Make it a member: ${adminCommand(`members add ${id}`)}`;
  if (role !== 'founding' && leader !== null) {
    return `Node ${id} runs. Next: ${adminCommand('doctor')}, then ${adminCommand('invite --admin')} for the first user.`;
  }
  if (!hasSearched) return null;
  const others = nodes.filter((other) => other.id !== id).map((other) => `${other.id} (${other.host})`);
  if (role !== 'founding' || others.length === 0)
    return `Node ${id} runs, but knows no leader yet. ${adminCommand('doctor')} says what is missing.`;
  return `Node ${id} runs. The cluster is created once these run, too: node ${others.join(', ')}. Then: ${adminCommand('doctor')}`;
}
