/** Connections to a host with several addresses, which Node.js tries in turn. */

const attemptMs = { min: 250, max: 1_000 };

/**
 * Options of `net.connect` for a connection that may take `reachMs`. By default, Node.js abandons each address but the last after 500 ms.
 * A machine without IPv6 then never reaches a distant host that has both kinds of address.
 */
export function attemptOptions(reachMs: number): { readonly autoSelectFamilyAttemptTimeout: number } {
  return {
    autoSelectFamilyAttemptTimeout: Math.min(attemptMs.max, Math.max(attemptMs.min, Math.round(reachMs / 2))),
  };
}

/** When all addresses fail, Node.js reports an error without a message. Returns the error of the first address instead. */
export function firstError(error: Error): Error {
  const first: unknown = error instanceof AggregateError ? error.errors[0] : null;
  return first instanceof Error ? first : error;
}
