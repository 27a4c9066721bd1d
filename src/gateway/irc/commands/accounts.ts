/** SASL, and the registration of accounts. */
import { CodedError, type ErrorCode } from '../../../base/errors.ts';
import { foldName } from '../../../chat/names/names.ts';
import type { Client, Handshake } from '../client.ts';
import { isRefusedLogin, logIn } from '../login.ts';
import { Failure, NumericError } from '../refusals.ts';
import { Requests } from '../requests.ts';
import type { Commands } from './command.ts';
import { requireHandshake } from './registration.ts';

/** A chunk of this length announces another one. */
const chunkChars = 400;
/** Holds the longest password and two e-mail addresses with a device. */
const responseChars = 6 * chunkChars;

const registrationCodes: Partial<Record<ErrorCode, string>> = {
  NAME_TAKEN: 'ACCOUNT_EXISTS',
  NAME_CONFUSABLE: 'ACCOUNT_EXISTS',
  BAD_NAME: 'BAD_ACCOUNT_NAME',
  WEAK_PASSWORD: 'WEAK_PASSWORD',
  TOO_LONG: 'UNACCEPTABLE_PASSWORD',
  BAD_EMAIL: 'INVALID_EMAIL',
  EMAIL_TAKEN: 'UNACCEPTABLE_EMAIL',
  INVITATION_INVALID: 'INVALID_CODE',
};

export const accountCommands: Commands = {
  AUTHENTICATE: {
    usage: 'PLAIN',
    help: 'Logs in with SASL: <account>[@<device>], and a password or access token.',
    minParams: 1,
    async runAlways(client, { params: [chunk = ''] }) {
      const handshake = requireHandshake(client);
      if (client.login !== null) throw new NumericError('alreadyRegistered');
      const received = handshake.sasl;
      handshake.sasl = undefined;
      if (chunk === '*') throw new NumericError('saslAborted');
      if (chunk.length > chunkChars) throw new NumericError('saslTooLong');
      if (received === undefined) return beginSasl(client, handshake, chunk);
      const response = chunk === '+' ? received : received + chunk;
      if (response.length > responseChars) throw new NumericError('saslFailed');
      if (chunk.length === chunkChars) handshake.sasl = response;
      else await finishSasl(client, response);
    },
  },
  REGISTER: {
    usage: '* <e-mail address or *> <password>',
    help: 'Creates an account named like the nick, before CAP END.',
    minParams: 3,
    knowsFail: true,
    async runAlways(client, { params: [name = '', email = '', password = ''] }) {
      const { output, network } = client;
      const handshake = requireAnonymous(client, name);
      const user = handshake.nick;
      if (user === undefined) throw new Failure('NEED_NICK', 'Send NICK first.', ['*']);
      if (name !== '*' && foldName(name) !== foldName(user)) {
        throw new Failure('ACCOUNT_NAME_MUST_BE_NICK', 'The account is named like the nick.', [name]);
      }
      const registration = { user, password, ...(email === '*' ? {} : { email }) };
      if (network.policy.registration !== 'invitation') return register(client, 'REGISTER', registration);
      handshake.registration = registration;
      output.reply(
        output.fromServer(
          'REGISTER',
          ['VERIFICATION_REQUIRED', user],
          `Send the code of your invitation: VERIFY ${user} <code>`,
        ),
      );
    },
  },
  VERIFY: {
    usage: '<account> <code>',
    help: 'Completes REGISTER with the code of an invitation.',
    minParams: 2,
    knowsFail: true,
    async runAlways(client, { params: [name = '', invitation = ''] }) {
      const { registration } = requireAnonymous(client, name);
      if (registration === undefined || (name !== '*' && foldName(name) !== foldName(registration.user))) {
        throw new Failure('INVALID_CODE', 'Send REGISTER first, on this connection.', [name]);
      }
      await register(client, 'VERIFY', { ...registration, invitation });
    },
  },
};

function beginSasl({ output }: Client, handshake: Handshake, mechanism: string): void {
  if (mechanism.toUpperCase() !== 'PLAIN') {
    output.replyNumeric('saslMechanisms', ['PLAIN']);
    throw new NumericError('saslFailed');
  }
  handshake.sasl = '';
  output.reply({ command: 'AUTHENTICATE', params: ['+'] });
}

/** RFC 4616. Nobody may act as somebody else, so the authorization identity is ignored: some clients put their nick there. */
async function finishSasl(client: Client, response: string): Promise<void> {
  const [, identity = '', password = '', ...surplus] = Buffer.from(response, 'base64').toString().split('\0');
  if (identity === '' || password === '' || surplus.length > 0) throw new NumericError('saslFailed');
  try {
    await logIn(client, identity, password);
  } catch (error) {
    if (!(error instanceof CodedError)) throw error;
    const { message } = error;
    if (isRefusedLogin(error)) throw new NumericError('saslFailed', [], message);
    return client.disconnect(message);
  }
  confirmLogin(client);
  client.output.replyNumeric('saslSuccess');
}

function confirmLogin({ login, output, network }: Client): void {
  const name = login?.requests.context.identity?.name ?? '*';
  output.replyNumeric(
    'loggedIn',
    [network.directory.sender(name).source, name],
    `You are now logged in as ${name}`,
  );
}

function requireAnonymous({ handshake, login }: Client, name: string): Handshake {
  if (handshake === null)
    throw new Failure('TEMPORARILY_UNAVAILABLE', 'Register while connecting, before CAP END.', [name]);
  if (login !== null) throw new Failure('ALREADY_AUTHENTICATED', 'You are logged in.', [name]);
  return handshake;
}

async function register(
  client: Client,
  command: string,
  fields: NonNullable<Handshake['registration']> & { readonly invitation?: string },
): Promise<void> {
  const { network, output } = client;
  await new Requests(network, output.transport.address).change(
    { op: 'register', ...fields },
    (code, text) => new Failure(registrationCodes[code] ?? 'TEMPORARILY_UNAVAILABLE', text, [fields.user]),
  );
  output.reply(output.fromServer(command, ['SUCCESS', fields.user], 'Account created'));
  await logIn(client, fields.user, fields.password);
  confirmLogin(client);
}
