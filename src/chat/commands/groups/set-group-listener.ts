import { limits } from '../../../base/limits.ts';
import { positiveOrNull, text } from '../../codecs/fields.ts';
import { command } from '../command.ts';
import { accept, reject } from '../context.ts';

/** Proposed by a node for an operator. Every node opens the port, so it must be unique. */
export const setGroupListener = command({
  kind: 'set-group-listener',
  tag: 20,
  by: 'node',
  fields: { name: text, port: positiveOrNull },
  apply(context, { name, port }) {
    const { tables } = context;
    const { conversations } = tables;
    const group = conversations.groups.visibleTo(null, name);
    if (group === undefined) return reject('UNKNOWN_GROUP');
    if (port !== null && (port < 1 || port > 65_535)) return reject('BAD_REQUEST');
    if (group.listenerPort !== port) {
      const ports = conversations.groups.byPort();
      if (port !== null && ports.has(port)) return reject('CONFLICT');
      const isOneMore = port !== null && group.listenerPort === null;
      if (isOneMore && ports.size >= limits.groupPorts) return reject('LIMIT_REACHED');
      conversations.changeGroup(group, (changed) => changed.setListenerPort(port));
    }
    return accept({ kind: 'group-changed', group: group.id, name: group.name });
  },
});
