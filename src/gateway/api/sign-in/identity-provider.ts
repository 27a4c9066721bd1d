/** One identity provider: its addresses and keys, which it publishes itself, and the authorization code flow with PKCE. */
import { readFile } from 'node:fs/promises';
import type {
  ClientAuth,
  Configuration,
  TokenEndpointResponse,
  TokenEndpointResponseHelpers,
} from 'openid-client';
import type { Clock } from '../../../base/clock.ts';
import type { SignInConfig } from '../../../base/sign-in-config.ts';
import type { Attempt } from './attempt-cookie.ts';
import { type FailureReason, SignInError } from './failure.ts';
import { type Person, personOf } from './person.ts';
import { causeOf, errorCodeOf, refusesClient } from './provider-errors.ts';

/** Of each request to the provider. */
const requestSeconds = 5;
/** Time after which the provider's addresses are read again. */
const discoveryMs = 3_600_000;

type Checks = Pick<Attempt, 'state' | 'nonce' | 'verifier'>;

interface Grant {
  readonly client: Configuration;
  readonly tokens: TokenEndpointResponse & TokenEndpointResponseHelpers;
}

export class IdentityProvider {
  readonly config: SignInConfig;
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  #found: { readonly client: Promise<Configuration>; readonly untilMs: number } | null = null;
  /** Whether the secret is sent in the other way than the provider's list of methods suggests. */
  #sendsSecretOtherwise = false;

  constructor(config: SignInConfig, clock: Pick<Clock, 'monotonicMs'>) {
    this.config = config;
    this.#clock = clock;
  }

  /** Where the browser goes to log in, and what its return has to match. Rejects with SignInError. */
  async begin(redirectUri: string): Promise<{ readonly address: string; readonly checks: Checks }> {
    const oidc = await import('openid-client');
    const client = await this.#client();
    const checks = {
      state: oidc.randomState(),
      nonce: oidc.randomNonce(),
      verifier: oidc.randomPKCECodeVerifier(),
    };
    const address = oidc.buildAuthorizationUrl(client, {
      redirect_uri: redirectUri,
      scope: [...new Set(['openid', ...this.config.scopes])].join(' '),
      state: checks.state,
      nonce: checks.nonce,
      code_challenge: await oidc.calculatePKCECodeChallenge(checks.verifier),
      code_challenge_method: 'S256',
    });
    return { address: address.href, checks };
  }

  /** `address`: the redirect address with what the provider added. Rejects with SignInError. */
  async finish(address: URL, checks: Checks): Promise<Person> {
    const oidc = await import('openid-client');
    try {
      const { client, tokens } = await this.#redeem(address, checks);
      const idToken = tokens.claims();
      if (idToken === undefined) throw new SignInError('provider', 'the provider sent no ID token');
      const hasUserInfo = client.serverMetadata().userinfo_endpoint !== undefined;
      const userInfo = hasUserInfo ? await oidc.fetchUserInfo(client, tokens.access_token, idToken.sub) : {};
      return personOf(idToken, userInfo, this.config);
    } catch (error) {
      if (error instanceof SignInError) throw error;
      throw new SignInError(reasons.get(errorCodeOf(error)) ?? 'provider', causeOf(error), { cause: error });
    }
  }

  /**
   * Many providers list both ways to send the secret, in the body or in a header, but allow each client only one. So after a refusal the
   * other is tried, and kept.
   */
  async #redeem(address: URL, checks: Checks): Promise<Grant> {
    const client = this.#client();
    try {
      return await grant(await client, address, checks);
    } catch (first) {
      if (!refusesClient(first)) throw first;
      // A simultaneous sign-in may have changed it already.
      if (this.#found?.client === client) {
        this.#sendsSecretOtherwise = !this.#sendsSecretOtherwise;
        this.#found = null;
      }
      return await grant(await this.#client(), address, checks).catch((second: unknown) => {
        const causes = [...new Set([first, second].map(causeOf))].join('; then ');
        throw new SignInError('provider', `the provider refuses "clientId" or its secret: ${causes}`);
      });
    }
  }

  /** Requests at the same time share one discovery. A failure is not kept. */
  #client(): Promise<Configuration> {
    const nowMs = this.#clock.monotonicMs();
    if (this.#found !== null && nowMs < this.#found.untilMs) return this.#found.client;
    const client = this.#discover();
    const found = { client, untilMs: nowMs + discoveryMs };
    this.#found = found;
    client.catch(() => {
      if (this.#found === found) this.#found = null;
    });
    return client;
  }

  async #discover(): Promise<Configuration> {
    const { issuer, clientId } = this.config;
    const isOtherwise = this.#sendsSecretOtherwise;
    try {
      const oidc = await import('openid-client');
      const secret = await this.#readSecret();
      const isPlain = issuer.startsWith('http:');
      return await oidc.discovery(
        new URL(issuer),
        clientId,
        undefined,
        secret === null
          ? oidc.None()
          : (server, ...rest) => {
              // Without this list a provider accepts the header only (OpenID Connect Discovery, section 3).
              const { token_endpoint_auth_methods_supported: methods = [] } = server;
              const authenticate =
                methods.includes('client_secret_post') !== isOtherwise
                  ? oidc.ClientSecretPost(secret)
                  : secretInHeader(secret);
              authenticate(server, ...rest);
            },
        { timeout: requestSeconds, ...(isPlain ? { execute: [oidc.allowInsecureRequests] } : {}) },
      );
    } catch (error) {
      throw new SignInError('provider', causeOf(error), { cause: error });
    }
  }

  async #readSecret(): Promise<string | null> {
    const { clientSecret, clientSecretFile } = this.config;
    if (clientSecretFile === undefined) return clientSecret ?? null;
    return (await readFile(clientSecretFile, 'utf8')).trim();
  }
}

async function grant(
  client: Configuration,
  address: URL,
  { state, nonce, verifier }: Checks,
): Promise<Grant> {
  const oidc = await import('openid-client');
  const expected = { expectedState: state, expectedNonce: nonce, pkceCodeVerifier: verifier };
  return { client, tokens: await oidc.authorizationCodeGrant(client, address, expected) };
}

/** Unlike the library, it leaves `-`, `.`, `_` and `~` as they are, which also works with providers that do not decode the header. */
function secretInHeader(secret: string): ClientAuth {
  return (_server, { client_id: id }, _body, headers) => {
    headers.set('authorization', `Basic ${btoa([id, secret].map(encodeURIComponent).join(':'))}`);
  };
}

/** By error codes of OAuth 2.0 (RFC 6749, sections 4.1.2.1 and 5.2). */
const reasons: ReadonlyMap<string, FailureReason> = new Map([
  ['access_denied', 'denied'],
  ['invalid_grant', 'expired'],
]);
