/** Access tokens of the user, as passwords for programs that cannot sign in otherwise. */
import type { Client } from '../../client/client.ts';
import type { Digest, Secrets } from '../../client/ports.ts';
import type { Outcome } from '../../client/types.ts';
import type { Reply } from '../../protocol/requests.ts';

/** Enough for a chat program. */
const scopes = 'read send files';

export interface AccessTokenOptions {
  readonly client: Pick<Client, 'request' | 'tokens'>;
  readonly secrets: Secrets;
  readonly digest: Digest;
}

export class AccessTokens {
  readonly #options: AccessTokenOptions;

  constructor(options: AccessTokenOptions) {
    this.#options = options;
  }

  /** `token` leaves the page only by the user's hand: the cluster gets its hash. */
  async create(name: string): Promise<{ readonly reply: Reply; readonly token: string }> {
    const { client, secrets, digest } = this.#options;
    const token = `cvt_${secrets.hex(32)}`;
    const hash = await digest.sha256(new TextEncoder().encode(token));
    return { reply: await client.request({ op: 'create-token', name, hash, scopes }), token };
  }

  list(): Promise<Outcome<'tokens'>> {
    return this.#options.client.tokens();
  }

  revoke(id: number): Promise<Reply> {
    return this.#options.client.request({ op: 'revoke-token', id });
  }
}
