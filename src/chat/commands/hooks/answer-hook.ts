import { integer, text } from '../../codecs/fields.ts';
import { command } from '../command.ts';
import { accept } from '../context.ts';
import { appendFromHook, botExtras } from './hook-message.ts';

/** Posts a bot's answer to the message `sequence` and moves its cursor in one step, so that no message is answered twice. */
export const answerHook = command({
  kind: 'answer-hook',
  tag: 162,
  since: 5,
  by: 'node',
  fields: { hook: integer, sequence: integer, text, extras: botExtras },
  apply(context, { hook: id, sequence, text, extras }) {
    const { hooks } = context.tables;
    const hook = hooks.byId(id);
    if (hook?.bot !== undefined && hook.cursor < sequence) {
      const posted = appendFromHook(context, hook, text, extras);
      const fault = posted.ok ? '' : `its answer was refused: ${posted.code}`;
      hooks.setProgress(id, { cursor: sequence, failures: 0, fault, suspended: hook.suspended });
    }
    return accept({ kind: 'noted' });
  },
});
