/**
 * Opens the page's WebSockets. Browsers delay new ones after many have failed: Chromium by up to 5 s, Firefox by up to a minute. So an
 * address that has refused one is asked by plain HTTP until it answers.
 */
import type { Dialer } from '../../client/ports.ts';
import { timings } from '../../client/timings.ts';
import { originOf } from '../model/seeds.ts';

/** What a proxy answers while it reaches no node. */
const gatewayErrors: readonly number[] = [502, 503, 504];
const probe = { method: 'HEAD', mode: 'no-cors', cache: 'no-store' } as const;

/** Uses TLS if and only if the page does, as browsers require. */
export function createDialer(isSecure: boolean): Dialer {
  /** Origins that refused the last attempt. A timeout does not count: a busy node needs no further handshake. */
  const refusing = new Set<string>();
  return {
    openMs: timings.browserDialMs,
    dial(address, listener) {
      const origin = originOf(address, isSecure);
      const givenUp = new AbortController();
      let socket: WebSocket | null = null;
      let hasOpened = false;
      const closed = (reason: string): void => {
        if (!hasOpened && !givenUp.signal.aborted) refusing.add(origin);
        listener.closed(reason);
      };
      const open = (): void => {
        socket = new WebSocket(`${origin.replace(/^http/, 'ws')}/ws?faults`);
        socket.onopen = () => {
          hasOpened = true;
          listener.opened();
        };
        socket.onmessage = ({ data }) => listener.received(String(data));
        // Called after every failure. Browsers do not give the reason.
        socket.onclose = ({ code }) => closed(code === 1006 ? 'connection lost' : `closed (${code})`);
      };
      const openIfUp = async (): Promise<void> => {
        if ((await isUp(origin, givenUp.signal)) && !givenUp.signal.aborted) open();
        else closed('connection lost');
      };
      if (refusing.delete(origin)) void openIfUp();
      else open();
      return {
        send(text) {
          if (socket?.readyState === WebSocket.OPEN) socket.send(text);
        },
        close() {
          givenUp.abort();
          socket?.close();
        },
      };
    },
  };
}

/** Asks for `/`, since a proxy may hide `/healthz`. The status of another origin reads as 0. */
async function isUp(origin: string, signal: AbortSignal): Promise<boolean> {
  try {
    const { status } = await fetch(`${origin}/`, { ...probe, signal });
    return !gatewayErrors.includes(status);
  } catch {
    return false;
  }
}
