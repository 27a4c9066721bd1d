import { packItems } from '../../../protocol/irc/message.ts';
import { NumericError } from '../refusals.ts';
import { accountCommands } from './accounts.ts';
import type { Command } from './command.ts';
import { groupCommands } from './groups.ts';
import { historyCommands } from './history.ts';
import { informationCommands } from './information.ts';
import { listCommands } from './lists.ts';
import { messageCommands } from './messages.ts';
import { modeCommands } from './modes.ts';
import { peopleCommands } from './people.ts';
import { registrationCommands } from './registration.ts';

const help: Command = {
  usage: '[command]',
  help: 'Lists the commands, or explains one.',
  run({ output }, { params }) {
    const subject = params[0]?.toUpperCase() || '*';
    const command = commands.get(subject);
    if (command !== undefined) {
      output.replyNumeric('helpStart', [subject], `${subject} ${command.usage}`);
      output.replyNumeric('help', [subject], command.help);
    } else if (subject === '*') {
      output.replyNumeric('helpStart', [subject], 'HELP <command> explains these commands:');
      output.reply(...packItems(output.numeric('help', [subject]), [...commands.keys()].sort()));
    } else {
      throw new NumericError('noHelp', [subject]);
    }
    output.replyNumeric('endOfHelp', [subject]);
  },
};

export const commands: ReadonlyMap<string, Command> = new Map(
  Object.entries({
    ...registrationCommands,
    ...accountCommands,
    ...groupCommands,
    ...modeCommands,
    ...listCommands,
    ...messageCommands,
    ...historyCommands,
    ...peopleCommands,
    ...informationCommands,
    HELP: help,
    HELPOP: help,
  }),
);
