/** What only bots can add to a message: buttons, in our form or in Slack's, and a single reader. */
import { CodedError } from '../../../base/errors.ts';
import { shortLine } from '../../../base/shorten.ts';
import type { BotExtras } from '../../../chat/vocabulary/hook-types.ts';
import type { Button } from '../../../chat/vocabulary/message-types.ts';
import type { AccountId } from '../../../chat/vocabulary/types.ts';
import { withEmoji } from './mrkdwn.ts';
import type { Payload } from './payload.ts';

const maxButtons = 25;
const labelChars = 75;
const idChars = 64;
/** Of the ids and values of all buttons. */
const dataBytes = 8_192;

/** `asker`, `thread`: of the message that is answered. Throws `CodedError`. */
export function botExtrasOf(payload: Payload, asker: AccountId | null, thread: number | null): BotExtras {
  const onlyFor = payload.is('response_type', 'ephemeral') ? asker : null;
  return { buttons: buttonsOf(payload), thread, onlyFor };
}

function buttonsOf(payload: Payload): readonly Button[] {
  const ofSlack = [payload, ...payload.list('attachments')].flatMap((parent) => [
    ...parent.list('actions'),
    ...parent.list('blocks').flatMap((block) => [...block.list('elements'), block.at('accessory')]),
  ]);
  // Slack's buttons with a URL are links in the text.
  const given = [
    ...payload.list('buttons'),
    ...ofSlack.filter((one) => one.is('type', 'button') && !one.has('url')),
  ];
  if (given.length > maxButtons)
    throw new CodedError('BAD_REQUEST', `A message has at most ${maxButtons} buttons.`);
  const [ids, labels] = [new Set<string>(), new Set<string>()];
  const buttons = given.map((one): Button => {
    const label = shortLine(withEmoji(one.text('label', 'text.text', 'text')), labelChars);
    if (label === '') throw new CodedError('BAD_REQUEST', 'A button needs a label.');
    const action = one.text('id', 'action_id', 'name') || label;
    const style = (['primary', 'danger'] as const).find((name) => one.is('style', name));
    return {
      id: unique(shortLine(action, idChars), ids),
      label: unique(label, labels),
      ...(style && { style }),
      action,
      value: one.text('value'),
    };
  });
  if (Buffer.byteLength(buttons.map(({ action, value }) => action + value).join('')) <= dataBytes)
    return buttons;
  throw new CodedError('TOO_LONG', `The ids and values of the buttons have more than ${dataBytes} bytes.`);
}

/** Numbers a name that is taken, and adds the result to `taken`. */
function unique(name: string, taken: Set<string>): string {
  let result = name;
  for (let number = 2; taken.has(result); number++) result = `${name} (${number})`;
  taken.add(result);
  return result;
}
