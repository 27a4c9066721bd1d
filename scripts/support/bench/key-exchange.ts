import { createSecureContext } from 'node:tls';

const hybrid = 'X25519MLKEM768';

/**
 * What Chromium agrees on with a node on this Node.js, whatever the machine's OpenSSL configuration prefers. The hybrid needs OpenSSL 3.5,
 * and takes more of a node's memory.
 */
export const browserKeyExchange = isSupported(hybrid) ? hybrid : 'X25519';

function isSupported(ecdhCurve: string): boolean {
  try {
    createSecureContext({ ecdhCurve });
    return true;
  } catch {
    return false;
  }
}
