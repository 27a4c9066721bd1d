import { limits } from '../../../base/limits.ts';
import { integer, list, record, text } from '../../codecs/fields.ts';
import { command } from '../command.ts';
import { accept } from '../context.ts';

/** Proposed by nodes for IRC clients, which keep no cursor themselves. Ignores outdated cursors. */
export const advanceDevices = command({
  kind: 'advance-devices',
  tag: 130,
  since: 5,
  by: 'node',
  fields: { cursors: list(record({ account: integer, device: text, index: integer })) },
  apply({ entry, tables }, { cursors }) {
    for (const { account, device, index } of cursors) {
      if (tables.accounts.byId(account) === undefined || device.length > limits.deviceNameChars) continue;
      tables.profiles.advanceDevice(account, device, Math.min(index, entry.index));
    }
    return accept({ kind: 'cursors-advanced' });
  },
});
