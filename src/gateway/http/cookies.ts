/** The cookie that holds a page's session, and the token that proves that the page itself asks. */
import { createHmac } from 'node:crypto';
import { parseCookie, stringifySetCookie } from 'cookie';
import { limits } from '../../base/limits.ts';

/** Over TLS no other host and no plain-text page can set it (the `__Host-` prefix). */
export function cookieName(isSecure: boolean): string {
  return isSecure ? '__Host-conclave' : 'conclave';
}

/** Of any cluster on this host: browsers share cookies between ports. */
export function showsPageCookie(header: string | undefined, isSecure: boolean): boolean {
  const name = cookieName(isSecure);
  return Object.keys(parseCookie(header ?? '')).some((key) => key === name || key.startsWith(`${name}-`));
}

/**
 * The cookie of a page's session, under two names: one of this cluster, so that clusters on one host do not log each other out, and a
 * common one, by which nodes and programs of earlier versions know it.
 */
export class PageCookies {
  readonly #isSecure: boolean;
  readonly #common: string;
  /** Null: without a cluster key there is the common name only. */
  readonly #own: string | null;

  constructor(isSecure: boolean, clusterKey: Uint8Array | null) {
    this.#isSecure = isSecure;
    this.#common = cookieName(isSecure);
    this.#own = clusterKey === null ? null : `${this.#common}-${idOf(clusterKey)}`;
  }

  /** Values that may belong to this cluster, the most likely first. */
  read(header: string | undefined): readonly string[] {
    const cookies = parseCookie(header ?? '');
    const values = [this.#own, this.#common].map((name) => (name === null ? undefined : cookies[name]));
    return [...new Set(values)].filter((value) => value !== undefined);
  }

  /** `isSecurePage`: the page was loaded over TLS, possibly through a proxy. Browsers do not send a `Secure` cookie over plain HTTP. */
  set(value: string, isSecurePage: boolean): string[] {
    const options = { ...attributes(this.#isSecure || isSecurePage), maxAge: limits.sessionIdleMs / 1_000 };
    return this.#names().map((name) => stringifySetCookie({ name, value, ...options }));
  }

  /** `value` of the session's cookie: the common cookie may meanwhile belong to another cluster. */
  clear(header: string | undefined, value: string | null): string[] {
    const isCommonOurs = this.#own === null || parseCookie(header ?? '')[this.#common] === value;
    const names = isCommonOurs ? this.#names() : this.#names().filter((name) => name !== this.#common);
    return names.map((name) =>
      stringifySetCookie({ name, value: '', ...attributes(this.#isSecure), maxAge: 0 }),
    );
  }

  #names(): string[] {
    return this.#own === null ? [this.#common] : [this.#common, this.#own];
  }
}

function idOf(clusterKey: Uint8Array): string {
  return createHmac('sha256', clusterKey).update('conclave page cookie').digest('hex').slice(0, 8);
}

/** Derived from the session's secret, which scripts cannot read: every node can check it without storing it. */
export function csrfTokenOf(secret: string): string {
  return createHmac('sha256', secret).update('conclave csrf').digest('hex');
}

function attributes(isSecure: boolean) {
  return { httpOnly: true, secure: isSecure, sameSite: 'strict', path: '/' } as const;
}
