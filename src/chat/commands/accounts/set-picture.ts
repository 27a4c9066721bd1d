import { limits } from '../../../base/limits.ts';
import { text } from '../../codecs/fields.ts';
import { pictureType } from '../../names/profile-fields.ts';
import type { RejectionCode } from '../../vocabulary/types.ts';
import { command } from '../command.ts';
import { accept, reject } from '../context.ts';

/** `picture`: PNG, JPEG or WebP in base64; empty removes it. */
export const setPicture = command({
  kind: 'set-picture',
  tag: 128,
  since: 5,
  by: 'account',
  fields: { picture: text },
  apply(context, { picture }) {
    const { actor, entry, tables } = context;
    const error = pictureError(picture);
    if (error !== null) return reject(error);
    tables.profiles.setPicture(actor.id, picture, entry.index);
    context.emit({ kind: 'changed', change: { what: 'person', account: actor.id } });
    return accept({ kind: 'profile-set' });
  },
});

export function pictureError(picture: string): RejectionCode | null {
  if (picture.length > limits.pictureChars) return 'BAD_PICTURE';
  return picture === '' || pictureType(picture) !== null ? null : 'BAD_PICTURE';
}
