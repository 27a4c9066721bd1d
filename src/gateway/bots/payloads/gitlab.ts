/** Events of GitLab's project, group and system hooks. */
import { isNoCommit, outcomeText, pushText, spelledOut } from './forge.ts';
import { bold, dotted, excerpt, lines, link, title, words } from './markdown.ts';
import type { Payload } from './payload.ts';

const verbs = new Map(
  Object.entries({
    open: 'opened',
    reopen: 'reopened',
    close: 'closed',
    merge: 'merged',
    approval: 'approved',
    unapproval: 'unapproved',
    create: 'created',
    update: 'updated',
    delete: 'deleted',
  }),
);

export function isGitLab(payload: Payload): boolean {
  return payload.has('object_kind') || payload.has('event_name');
}

/** Null for an event that is not worth a message. */
export function gitLabText(payload: Payload): string | null {
  const home = payload.text('project.web_url', 'repository.homepage');
  const text = eventText(payload, home, title(payload.text('user.name', 'user_name')));
  const project = payload.text('project.path_with_namespace', 'project_name', 'repository.name');
  return text === null ? null : dotted(bold(link(project, home)), text);
}

function eventText(payload: Payload, home: string, who: string): string | null {
  const kind = payload.text('object_kind', 'event_name');
  const subject = payload.at('object_attributes');
  // The button "Test" sends no action.
  const action = payload.text('object_attributes.action', 'action') || 'open';
  const verb = verbs.get(action) ?? spelledOut(action);
  const url = subject.text('url');
  switch (kind) {
    case 'push':
    case 'tag_push': {
      const [before, after] = [payload.text('before'), payload.text('after')];
      return pushText(
        payload,
        who,
        `${home}/-/${isNoCommit(before) ? 'commits/' : `compare/${before}...`}${after}`,
      );
    }
    case 'issue':
    case 'work_item':
    case 'merge_request':
      if (action === 'update') return null;
      return lines(
        words(who, verb, subjectText(kind, subject, url)),
        action === 'open' ? excerpt(subject.text('description')) : '',
      );
    case 'note': {
      if (action === 'update') return null;
      const about = ['merge_request', 'issue', 'snippet'].find((key) => payload.has(key)) ?? 'commit';
      return lines(
        words(who, 'commented on', subjectText(about, payload.at(about), url)),
        excerpt(subject.text('note')),
      );
    }
    case 'wiki_page':
      return words(who, verb, subjectText(kind, subject, url));
    case 'pipeline': {
      const id = subject.text('id');
      return outcomeText(
        link(`Pipeline #${id}`, url || `${home}/-/pipelines/${id}`),
        subject.text('status'),
        subject.text('ref'),
      );
    }
    case 'build': {
      const job = link(`Job ${payload.text('build_name')}`, `${home}/-/jobs/${payload.text('build_id')}`);
      return outcomeText(job, payload.text('build_status'), payload.text('ref'));
    }
    case 'deployment': {
      const name = link(`Deployment to ${payload.text('environment')}`, payload.text('deployable_url'));
      return outcomeText(name, payload.text('status'), payload.text('ref'));
    }
    case 'release':
      return lines(
        words('Release', link(payload.text('name', 'tag'), payload.text('url')), verb),
        excerpt(payload.text('description')),
      );
    default:
      return dotted(
        spelledOut(kind),
        link(subject.text('title', 'name') || payload.text('name', 'group_name'), url),
        who,
      );
  }
}

function subjectText(kind: string, subject: Payload, url: string): string {
  const number = subject.has('iid') ? (kind === 'merge_request' ? '!' : '#') + subject.text('iid') : '';
  return words(
    spelledOut(kind),
    link(words(number, subject.text('title') || subject.text('id').slice(0, 7)), url),
  );
}
