/** Commands throw these; `Output.refuse` writes them. */
import type { ErrorCode } from '../../base/errors.ts';
import type { Numeric } from '../../protocol/irc/numerics.ts';

export class NumericError extends Error {
  readonly numeric: Numeric;
  readonly params: readonly string[];

  /** Without `text`, the reply has the numeric's own. */
  constructor(numeric: Numeric, params: readonly string[] = [], text?: string) {
    super(text);
    this.numeric = numeric;
    this.params = params;
  }
}

/** A standard reply: `FAIL command code context… :text`. */
export class Failure extends Error {
  readonly code: string;
  readonly context: readonly string[];

  constructor(code: string, text: string, context: readonly string[] = []) {
    super(text);
    this.code = code;
    this.context = context;
  }
}

/** The IRC forms of a request's rejections. Other rejections become a FAIL with their own code. */
export type Refusals = (code: ErrorCode, text: string) => NumericError | Failure | undefined;

const channelNumerics: Partial<Record<ErrorCode, Numeric>> = {
  UNKNOWN_GROUP: 'noSuchChannel',
  NOT_A_MEMBER: 'notOnChannel',
  GROUP_PASSWORD_WRONG: 'badChannelKey',
  GROUP_FULL: 'channelFull',
  TOO_MANY_GROUPS: 'tooManyChannels',
  DENIED: 'notOperator',
};

/** The usual numerics for a request about a channel, a user, or a user in a channel. */
export function about(target: string, nick = target): Refusals {
  return (code) => {
    if (code === 'UNKNOWN_USER') return new NumericError('noSuchNick', [nick]);
    const numeric = channelNumerics[code];
    return numeric === undefined ? undefined : new NumericError(numeric, [target]);
  };
}
