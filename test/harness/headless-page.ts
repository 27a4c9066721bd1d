import { openKeyValueStore } from '../../src/web/platform/storage.ts';
import type { LoginResult, SessionPorts } from '../../src/web/session/ports.ts';

type BrowserPorts = Pick<
  SessionPorts,
  'browserLogin' | 'tab' | 'browser' | 'claim' | 'notifications' | 'push'
>;

/** Stands in for the browser when the chat page's code runs in Node.js. Every login by cookie has this result. */
export function headlessPorts(result: LoginResult): BrowserPorts {
  const login = async (): Promise<LoginResult> => result;
  return {
    browserLogin: {
      register: login,
      logIn: login,
      resume: login,
      logOut: async () => 'ended',
      providers: async () => [],
    },
    tab: openKeyValueStore(() => null),
    browser: openKeyValueStore(() => null),
    claim: async () => true,
    notifications: { show: () => undefined, close: () => undefined },
    push: { subscribe: async () => null, unsubscribe: async () => null },
  };
}
