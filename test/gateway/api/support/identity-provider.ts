/** A real OpenID Connect provider on loopback, and a browser that logs in there. */
import { generateKeyPairSync } from 'node:crypto';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import Provider from 'oidc-provider';

export const client = { id: 'conclave', secret: 'a-secret_of.this~test' } as const;

export type PersonClaims = Readonly<Record<string, unknown>>;

export async function listenOnLoopback(server: Server): Promise<string> {
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

export class TestIdentityProvider {
  readonly issuer: string;
  /** Claims by subject. */
  readonly people = new Map<string, PersonClaims>();
  /** Subject of whoever logs in next; null: refuses to. */
  person: string | null = null;
  /** Of the two ways to send the secret, which the provider both lists, it accepts only this one. */
  secretIn: 'body' | 'header' = 'body';
  tokenRequests = 0;
  readonly #server: Server;

  private constructor(server: Server, issuer: string) {
    this.#server = server;
    this.issuer = issuer;
  }

  static async listen(): Promise<TestIdentityProvider> {
    const server = createServer();
    return new TestIdentityProvider(server, await listenOnLoopback(server));
  }

  start(redirectUris: readonly string[]): void {
    const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
    const provider = new Provider(this.issuer, {
      clients: [
        {
          client_id: client.id,
          client_secret: client.secret,
          token_endpoint_auth_method: 'client_secret_post',
          redirect_uris: redirectUris,
        },
      ],
      jwks: { keys: [{ ...privateKey.export({ format: 'jwk' }), use: 'sig', alg: 'RS256' }] },
      cookies: { keys: ['of this test'] },
      features: { devInteractions: { enabled: false } },
      claims: {
        openid: ['sub'],
        email: ['email', 'email_verified'],
        profile: ['name', 'preferred_username'],
        groups: ['groups'],
      },
      ttl: { AccessToken: 60, AuthorizationCode: 60, Grant: 60, IdToken: 60, Interaction: 60, Session: 60 },
      findAccount: (_context: unknown, sub: string) => ({
        accountId: sub,
        claims: () => ({ sub, ...this.people.get(sub) }),
      }),
    });
    const serve = provider.callback();
    this.#server.on('request', (request, response) => {
      if (request.url === '/token' && !this.#admits(request)) {
        const refusal = { error: 'invalid_client', error_description: 'not this way' };
        response.writeHead(401, { 'content-type': 'application/json' }).end(JSON.stringify(refusal));
      } else if (request.url?.startsWith('/interaction/') !== true) serve(request, response);
      else void this.#interact(provider, request, response);
    });
  }

  stop(): void {
    this.#server.close();
    this.#server.closeAllConnections();
  }

  /** Does not decode the header. */
  #admits({ headers: { authorization } }: IncomingMessage): boolean {
    this.tokenRequests += 1;
    const expected = `Basic ${btoa(`${client.id}:${client.secret}`)}`;
    return authorization === (this.secretIn === 'header' ? expected : undefined);
  }

  async #interact(provider: Provider, request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { params } = await provider.interactionDetails(request, response);
    const accountId = this.person;
    if (accountId === null) {
      await provider.interactionFinished(request, response, { error: 'access_denied' });
      return;
    }
    const grant = new provider.Grant({ accountId, clientId: params.client_id });
    grant.addOIDCScope(String(params.scope));
    await provider.interactionFinished(request, response, {
      login: { accountId },
      consent: { grantId: await grant.save() },
    });
  }
}

/** Keeps cookies by origin and follows redirects. */
export class Browser {
  readonly #cookies = new Map<string, Map<string, string>>();

  cookieFor(origin: string): string {
    return [...this.cookiesOf(origin)].map(([name, value]) => `${name}=${value}`).join('; ');
  }

  cookiesOf(origin: string): Map<string, string> {
    const cookies = this.#cookies.get(origin) ?? new Map<string, string>();
    this.#cookies.set(origin, cookies);
    return cookies;
  }

  /** Requests a page without following its redirect. Returns where it leads, or null. */
  async step(address: string): Promise<string | null> {
    const { origin } = new URL(address);
    const headers = { accept: 'text/html', cookie: this.cookieFor(origin) };
    const response = await fetch(address, { redirect: 'manual', headers });
    await response.arrayBuffer();
    for (const line of response.headers.getSetCookie()) {
      const [, name = '', value = ''] = /^([^=]+)=([^;]*)/.exec(line) ?? [];
      if (value === '') this.cookiesOf(origin).delete(name);
      else this.cookiesOf(origin).set(name, value);
    }
    const location = response.headers.get('location');
    return location === null ? null : new URL(location, address).href;
  }

  /** Follows redirects while `goesOn` holds. Returns the last address, which was not requested if `goesOn` ended it. */
  async visit(address: string, goesOn: (address: string) => boolean = () => true): Promise<string> {
    let current = address;
    while (goesOn(current)) {
      const next = await this.step(current);
      if (next === null) break;
      current = next;
    }
    return current;
  }
}
