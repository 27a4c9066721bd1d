/** Sentences that GitHub and GitLab share. */
import { bullets, code, firstOf, lines, link, title, words } from './markdown.ts';
import type { Payload } from './payload.ts';

/** Both name the fields of a push alike. `who` is Markdown. */
export function pushText(push: Payload, who: string, compareUrl: string): string {
  const ref = push.text('ref');
  const name = code(ref.replace(/^refs\/(?:heads|tags)\//, ''));
  const kind = ref.startsWith('refs/tags/') ? 'tag' : 'branch';
  if (isNoCommit(push.text('after'))) return words(who, 'deleted', kind, name);
  const commits = push.list('commits');
  const verb = push.is('forced') ? 'force-pushed' : 'pushed';
  if (kind === 'tag' || commits.length === 0) return words(who, verb, kind, name);
  const total = Number(push.text('total_commits_count', 'total_commits')) || commits.length;
  return lines(
    words(who, verb, link(total === 1 ? '1 commit' : `${total} commits`, compareUrl), 'to', name),
    bullets(firstOf(commits, commitText, total)),
  );
}

/** Git writes zeros for the side of a change where the reference does not exist. */
export function isNoCommit(hash: string): boolean {
  return /^0+$/.test(hash);
}

function commitText(commit: Payload): string {
  const [subject = ''] = commit.text('message').split('\n', 1);
  return words(link(commit.text('id').slice(0, 7), commit.text('url')), title(subject));
}

const outcomes = new Map([
  ['success', ['✅', 'succeeded']],
  ['failure', ['❌', 'failed']],
  ['failed', ['❌', 'failed']],
  ['error', ['❌', 'failed']],
  ['startup_failure', ['❌', 'failed to start']],
  ['timed_out', ['❌', 'timed out']],
  ['cancelled', ['⚪', 'was cancelled']],
  ['canceled', ['⚪', 'was cancelled']],
  ['action_required', ['🟡', 'waits for somebody']],
  ['manual', ['🟡', 'waits for somebody']],
]);

/** How a build or deployment ended. Null while it runs, and if it was skipped. `what` is Markdown. */
export function outcomeText(what: string, status: string, branch: string): string | null {
  const [sign, verb] = outcomes.get(status) ?? [];
  return sign === undefined || verb === undefined
    ? null
    : words(sign, what, verb, branch && `on ${code(branch)}`);
}

/** `review_requested` as words. */
export function spelledOut(identifier: string): string {
  return title(identifier.replaceAll('_', ' '));
}
