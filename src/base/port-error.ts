import { CodedError } from './errors.ts';
import { errorCodeOf } from './system-error.ts';

const reasons: Readonly<Record<string, string>> = {
  EADDRINUSE: 'is in use by another process',
  EACCES: 'may not be used by this user',
  EADDRNOTAVAIL: 'is not an address of this machine: set "listen" of this node to one that is, or to 0.0.0.0',
  EAFNOSUPPORT: 'is an address of a kind that this machine does not have',
  EINVAL: 'is not an address to listen on',
  ENOTFOUND: 'is a name that this machine cannot resolve',
  EAI_AGAIN: 'is a name that this machine cannot resolve now',
};

/** Explains why a port could not be opened: PORT_IN_USE if an operator can fix it, else the original error. */
export function portError(error: Error, host: string, port: number, what: string): Error {
  const why = reasons[errorCodeOf(error) ?? ''];
  if (why === undefined) return error;
  const address = host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
  return new CodedError('PORT_IN_USE', `${what}: ${address} ${why}`, { cause: error });
}
