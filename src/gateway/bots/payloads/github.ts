/** Events of GitHub, and of Gitea and Forgejo, which send the same. */
import { outcomeText, pushText, spelledOut } from './forge.ts';
import { bold, bullets, code, dotted, excerpt, firstOf, lines, link, title, words } from './markdown.ts';
import type { Payload } from './payload.ts';

/** Fields that tell the event where a relay has dropped the header. The first one counts. */
const eventByField = Object.entries({
  zen: 'ping',
  commits: 'push',
  comment: 'issue_comment',
  review: 'pull_request_review',
  pull_request: 'pull_request',
  issue: 'issues',
  discussion: 'discussion',
  release: 'release',
  deployment_status: 'deployment_status',
  workflow_job: 'workflow_job',
  workflow_run: 'workflow_run',
  check_run: 'check_run',
  check_suite: 'check_suite',
  context: 'status',
  master_branch: 'create',
  pusher_type: 'delete',
  ref_type: 'create',
  security_advisory: 'security_advisory',
  forkee: 'fork',
  pages: 'gollum',
  starred_at: 'star',
  alert: 'alert',
});

/** These come with the events that people subscribe to, several for one click. */
const minorAction =
  /^(?:edited|synchronized?|(?:un)?labeled|(?:de)?milestoned|unassigned|review_request_removed)$/;

export function isGitHub(payload: Payload): boolean {
  return ['sender.login', 'zen', 'pusher', 'security_advisory'].some((path) => payload.has(path));
}

/** Null for an event that is not worth a message. */
export function gitHubText(payload: Payload, named: string): string | null {
  const event = named || (eventByField.find(([key]) => payload.has(key))?.[1] ?? 'event');
  const text = eventText(payload, event, title(payload.text('sender.login', 'pusher.name')));
  const place = link(
    payload.text('repository.full_name', 'organization.login'),
    payload.text('repository.html_url'),
  );
  return text === null ? null : dotted(bold(place), text);
}

function eventText(payload: Payload, event: string, who: string): string | null {
  const action = payload.text('action');
  switch (event) {
    case 'ping':
      return 'The webhook is connected.';
    case 'push':
      return pushText(payload, who, payload.text('compare', 'compare_url'));
    case 'create':
    case 'delete':
      return words(who, `${event}d`, title(payload.text('ref_type')), code(payload.text('ref')));
    case 'issues':
    case 'pull_request':
    case 'discussion':
      return minorAction.test(action) ? null : changeText(payload, who);
    case 'issue_comment':
    case 'commit_comment':
    case 'discussion_comment':
    case 'pull_request_review_comment':
      return action === 'created' ? remarkText(payload, payload.at('comment'), who) : null;
    case 'pull_request_review':
      return action === 'submitted' ? remarkText(payload, payload.at('review'), who) : null;
    case 'release': {
      if (action !== 'published') return null;
      const release = link(
        payload.text('release.name', 'release.tag_name'),
        payload.text('release.html_url'),
      );
      return lines(words(who, 'published release', release), excerpt(payload.text('release.body')));
    }
    case 'workflow_run':
    case 'workflow_job':
    case 'check_run':
    case 'check_suite': {
      if (action !== 'completed') return null;
      const run = payload.at(event);
      const name = link(run.text('name', 'app.name') || payload.text('workflow.name'), run.text('html_url'));
      return outcomeText(name, run.text('conclusion'), run.text('head_branch', 'check_suite.head_branch'));
    }
    case 'status':
      return outcomeText(
        link(payload.text('context'), payload.text('target_url', 'commit.html_url')),
        payload.text('state'),
        payload.text('branches.0.name'),
      );
    case 'deployment_status': {
      const name = link(
        `Deployment to ${payload.text('deployment.environment')}`,
        payload.at(event).text('target_url', 'log_url'),
      );
      return outcomeText(name, payload.at(event).text('state'), payload.text('deployment.ref'));
    }
    case 'fork':
      return words(
        who,
        'forked it to',
        link(payload.text('forkee.full_name'), payload.text('forkee.html_url')),
      );
    case 'star':
    case 'watch':
      return action === 'deleted' ? null : words(who, 'starred it');
    case 'gollum':
      return lines(
        words(who, 'changed the wiki'),
        bullets(firstOf(payload.list('pages'), (page) => link(page.text('title'), page.text('html_url')))),
      );
    default:
      return otherText(payload, event, who);
  }
}

function changeText(payload: Payload, who: string): string {
  const action = payload.text('action');
  const subject = subjectOf(payload, '');
  switch (action) {
    case 'opened':
    case 'created':
      return lines(
        words(who, 'opened', subject),
        excerpt(payload.text('pull_request.body', 'issue.body', 'discussion.body')),
      );
    case 'closed':
      return words(who, payload.is('pull_request.merged') ? 'merged' : 'closed', subject);
    case 'assigned':
      return words(
        who,
        'assigned',
        subject,
        'to',
        title(payload.text('assignee.login', 'issue.assignee.login', 'pull_request.assignee.login')) ||
          'somebody',
      );
    case 'review_requested':
      return words(
        who,
        'asked',
        title(payload.text('requested_reviewer.login', 'requested_team.name')),
        'to review',
        subject,
      );
    default:
      return action.includes('_')
        ? words(who, 'changed', `${subject}:`, spelledOut(action))
        : words(who, title(action), subject);
  }
}

const reviewVerbs = new Map([
  ['approved', 'approved'],
  ['changes_requested', 'requested changes to'],
]);

/** A comment or review. */
function remarkText(payload: Payload, remark: Payload, who: string): string {
  const verb = reviewVerbs.get(remark.text('state').toLowerCase()) ?? 'commented on';
  return lines(words(who, verb, subjectOf(payload, remark.text('html_url'))), excerpt(remark.text('body')));
}

/** `url`: a place within the subject, or empty. */
function subjectOf(payload: Payload, url: string): string {
  const key = ['pull_request', 'issue', 'discussion'].find((one) => payload.has(one));
  if (key === undefined) return words('commit', link(payload.text('comment.commit_id').slice(0, 7), url));
  const subject = payload.at(key);
  const kind = subject.has('pull_request') ? 'pull request' : spelledOut(key);
  return words(
    kind,
    link(`#${subject.text('number')} ${subject.text('title')}`, url || subject.text('html_url')),
  );
}

/** Most events hold their subject under their own name. */
function otherText(payload: Payload, event: string, who: string): string {
  const subject = payload.at(payload.has('alert') ? 'alert' : event);
  const name = subject.text(
    'title',
    'name',
    'login',
    'summary',
    'security_advisory.summary',
    'rule.description',
    'secret_type_display_name',
  );
  return words(
    spelledOut(event),
    link(name, subject.text('html_url')),
    spelledOut(payload.text('action')),
    who && `by ${who}`,
  );
}
