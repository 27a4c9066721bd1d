/** Registers the service worker, which serves the page from a cache while its node is down. */
const workerPath = '/service-worker.js';
/** Interval at which an open page updates its cached copy with the current members. */
const refreshMs = 3_600_000;

interface TrustedTypes {
  createPolicy(name: string, rules: { createScriptURL(text: string): string }): ScriptAddresses;
}
interface ScriptAddresses {
  createScriptURL(text: string): string;
}

export async function registerServiceWorker(): Promise<void> {
  // Unavailable over plain HTTP, except on localhost.
  if (!('serviceWorker' in navigator)) return;
  try {
    // The worker reports clicks on its notifications.
    navigator.serviceWorker.onmessage = ({ data }: MessageEvent<unknown>) => {
      if (typeof data === 'string') location.hash = data;
    };
    const registration = await navigator.serviceWorker.register(trusted(workerPath));
    setInterval(() => registration.active?.postMessage('refresh'), refreshMs);
  } catch {
    // Untrusted certificate or blocked storage: the page works without the worker.
  }
}

/** The content security policy allows script URLs only from this Trusted Types policy. */
function trusted(path: string): string {
  const { trustedTypes } = window as { readonly trustedTypes?: TrustedTypes };
  const addresses = trustedTypes?.createPolicy('conclave-service-worker', {
    createScriptURL: (text) => (text === workerPath ? text : ''),
  });
  return addresses?.createScriptURL(path) ?? path;
}
