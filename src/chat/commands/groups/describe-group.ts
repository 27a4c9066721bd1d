import { limits } from '../../../base/limits.ts';
import { optional, text } from '../../codecs/fields.ts';
import { isOneLine } from '../../names/profile-fields.ts';
import type { RejectionCode } from '../../vocabulary/types.ts';
import { command } from '../command.ts';
import { accept, reject } from '../context.ts';
import { announceChange, moderatedGroup } from './group-rights.ts';

/** For the owner and moderators. Absent: unchanged. */
export const describeGroup = command({
  kind: 'describe-group',
  tag: 133,
  since: 5,
  by: 'account',
  fields: { name: text, topic: optional('topic', text), description: optional('description', text) },
  apply(context, { name, topic, description }) {
    const { actor, entry, tables } = context;
    const group = moderatedGroup(context, name);
    if (typeof group === 'string') return reject(group);
    const error = descriptionError(topic, description);
    if (error !== null) return reject(error);
    if (topic !== undefined) {
      tables.details.change(group.id, { topic, topicBy: actor.id, topicMs: entry.wallMs });
      announceChange(context, group, 'topic');
    }
    if (description !== undefined) {
      tables.details.change(group.id, { description });
      announceChange(context, group, 'description');
    }
    return accept({ kind: 'group-changed', group: group.id, name: group.name });
  },
});

export function descriptionError(topic = '', description = ''): RejectionCode | null {
  if (topic.length > limits.topicChars || description.length > limits.descriptionChars) return 'TOO_LONG';
  return isOneLine(topic) ? null : 'BAD_REQUEST';
}
