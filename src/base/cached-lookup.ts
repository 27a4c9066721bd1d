import { ADDRCONFIG, type LookupAddress } from 'node:dns';
import { lookup } from 'node:dns/promises';
import type { LookupFunction } from 'node:net';
import { errorCodeOf } from './system-error.ts';

/** How long a connection waits for a new answer if there is an earlier one. */
const freshAnswerMs = 100;

type Resolve = (host: string) => Promise<LookupAddress[]>;

const systemResolve: Resolve = (host) => lookup(host, { all: true, hints: ADDRCONFIG });

/**
 * Resolves the names of nodes for `net.connect`, and falls back on the last answer while DNS is slow or down. A dead first name server
 * delays each lookup by 5 s, which is longer than a connection attempt lasts; its answer then serves the next attempt.
 */
export function cachedLookup(resolve = systemResolve): LookupFunction {
  const answers = new Map<string, LookupAddress[]>();
  /** One for each name: lookups cannot be cancelled, and would pile up in the thread pool. */
  const running = new Map<string, Promise<LookupAddress[]>>();

  async function refresh(host: string): Promise<LookupAddress[]> {
    try {
      const addresses = await resolve(host);
      answers.set(host, addresses);
      return addresses;
    } catch (error) {
      // The name was removed, so its address may belong to another machine.
      if (errorCodeOf(error) === 'ENOTFOUND') answers.delete(host);
      const last = answers.get(host);
      if (last === undefined) throw error;
      return last;
    }
  }

  function addressesOf(host: string): Promise<LookupAddress[]> {
    const fresh = running.get(host) ?? refresh(host).finally(() => running.delete(host));
    running.set(host, fresh);
    const last = answers.get(host);
    if (last === undefined) return fresh;
    return new Promise((answer, reject) => {
      const timer = setTimeout(answer, freshAnswerMs, last);
      void fresh.then(answer, reject).finally(() => clearTimeout(timer));
    });
  }

  return (host, { all = false }, callback) => {
    addressesOf(host).then(
      (addresses) => {
        const [first] = addresses;
        if (all || first === undefined) callback(null, addresses);
        else callback(null, first.address, first.family);
      },
      (error: NodeJS.ErrnoException) => callback(error, []),
    );
  };
}
