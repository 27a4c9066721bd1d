/**
 * What a node has to remember while somebody is at the identity provider. It travels in a cookie, encrypted with a key that all nodes derive
 * from the cluster key, so that any node can finish what another began.
 */
import { type Static, Type } from '@sinclair/typebox';
import { parseCookie, stringifySetCookie } from 'cookie';
import type { Clock } from '../../../base/clock.ts';
import type { SecureBytes } from '../../secrets/identifiers.ts';
import { Sealer } from '../../secrets/sealer.ts';

const attemptSchema = Type.Object({
  /** Id of the provider. */
  provider: Type.String(),
  /** Of the browser's page. */
  origin: Type.String(),
  state: Type.String(),
  nonce: Type.String(),
  verifier: Type.String(),
  untilMs: Type.Number(),
});

export type Attempt = Static<typeof attemptSchema>;

/** Time to log in at the provider. */
const attemptMs = 10 * 60_000;

export interface AttemptCookiesOptions {
  readonly clusterKey: Uint8Array;
  readonly clock: Pick<Clock, 'wallMs'>;
  readonly secureBytes: SecureBytes;
}

export class AttemptCookies {
  readonly #sealer: Sealer<typeof attemptSchema>;
  readonly #options: AttemptCookiesOptions;

  constructor(options: AttemptCookiesOptions) {
    this.#options = options;
    this.#sealer = new Sealer(options.clusterKey, 'conclave sign-in', attemptSchema, options.secureBytes);
  }

  /** The value of a `Set-Cookie` header. */
  set(attempt: Omit<Attempt, 'untilMs'>): string {
    const untilMs = this.#options.clock.wallMs() + attemptMs;
    const value = this.#sealer.seal({ ...attempt, untilMs });
    const options = { ...attributes(attempt.origin), maxAge: attemptMs / 1_000 };
    return stringifySetCookie({ name: nameFor(attempt.origin), value, ...options });
  }

  clear({ origin }: Attempt): string {
    return stringifySetCookie({ name: nameFor(origin), value: '', ...attributes(origin), maxAge: 0 });
  }

  /** Null if there is none, or if it has expired or was not made by this cluster. */
  read(header: string | undefined): Attempt | null {
    const cookies = parseCookie(header ?? '');
    for (const name of [secureName, plainName]) {
      const attempt = this.#sealer.open(cookies[name] ?? '');
      // Another host of the same domain could set the plain name for a page that was loaded over TLS.
      if (attempt === null || nameFor(attempt.origin) !== name) continue;
      return attempt.untilMs < this.#options.clock.wallMs() ? null : attempt;
    }
    return null;
  }
}

/** With the `__Host-` prefix no other host and no plain-text page can set it. */
const secureName = '__Host-sign-in';
const plainName = 'sign-in';

function isSecure(origin: string): boolean {
  return origin.startsWith('https:');
}

function nameFor(origin: string): string {
  return isSecure(origin) ? secureName : plainName;
}

/** `lax`: the provider's page leads back here, which is a request of another site. */
function attributes(origin: string) {
  return { httpOnly: true, secure: isSecure(origin), sameSite: 'lax', path: '/' } as const;
}
