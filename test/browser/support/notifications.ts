/** Scripts that observe the notifications of a page. */

export const notifications = `navigator.serviceWorker.ready.then((worker) => worker.getNotifications())
  .then((all) => all.map(({ title, body }) => title + ': ' + body))`;
/** Chromium drops a notification if `getNotifications` runs while it is being shown, so tests poll this list instead. */
export const recordShown = `{
  globalThis.shownTexts = [];
  const { showNotification } = ServiceWorkerRegistration.prototype;
  ServiceWorkerRegistration.prototype.showNotification = async function (title, options) {
    await showNotification.call(this, title, options);
    shownTexts.push(title + ': ' + options.body);
  };
  undefined;
}`;
