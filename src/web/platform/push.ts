/** Web Push. It needs a service worker, and fails in private windows and on iPhones outside an installed app. */
import type { PushService } from '../session/ports.ts';

export const browserPush: PushService = {
  async subscribe(key) {
    try {
      const manager = await findPushManager();
      const subscribe = async () => manager?.subscribe({ userVisibleOnly: true, applicationServerKey: key });
      const subscription = await subscribe().catch(async (error: unknown) => {
        // There is a subscription with another key.
        if (!(error instanceof DOMException && error.name === 'InvalidStateError')) throw error;
        await this.unsubscribe();
        return subscribe();
      });
      const { endpoint, keys: { p256dh, auth } = {} } = subscription?.toJSON() ?? {};
      return endpoint === undefined || p256dh === undefined || auth === undefined
        ? null
        : { endpoint, p256dh, auth };
    } catch {
      return null;
    }
  },

  async unsubscribe() {
    try {
      const subscription = await (await findPushManager())?.getSubscription();
      await subscription?.unsubscribe();
      return subscription?.endpoint ?? null;
    } catch {
      return null;
    }
  },
};

async function findPushManager(): Promise<PushManager | undefined> {
  return (await navigator.serviceWorker.getRegistration())?.pushManager;
}
