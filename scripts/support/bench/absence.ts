/** Measures how soon the chat page shows a new message to a user who has missed many, over a slow link. */
import type { Page } from 'playwright-core';
import type { Client } from '../../../src/client/index.ts';
import { logInOn } from '../../../test/harness/chat-page.ts';
import { launchChromium } from '../../../test/harness/chromium.ts';
import type { RealCluster } from '../../../test/harness/real-cluster.ts';
import { until } from '../../../test/harness/until.ts';
import { succeed } from './pauses.ts';
import { newUser, password } from './users.ts';

const groups = Array.from({ length: 60 }, (_, at) => `group${at}`);
const linkMbits = 2;
const inFlight = 256;
const giveUpMs = 300_000;

export interface AbsencePlan {
  readonly missed: number;
  readonly bytes: number;
}

export async function measureAbsence(cluster: RealCluster, chromium: string, plan: AbsencePlan) {
  const browser = await launchChromium(chromium);
  try {
    await (await newUser(cluster, 'ben', groups)).close();
    const ann = await newUser(cluster, 'ann', groups);
    try {
      await writeBacklog(ann, plan);
      const page = await browser.newPage({ locale: 'en-GB' });
      await throttle(page);
      await page.goto(`http://127.0.0.1:${cluster.node(1).httpPort}/#/ann`);
      return { ...plan, groups: groups.length, linkMbits, ...(await timeReturn(page, ann)) };
    } finally {
      await ann.close();
    }
  } finally {
    await browser.close();
  }
}

async function writeBacklog(writer: Client, { missed, bytes }: AbsencePlan): Promise<void> {
  let sent = 0;
  const loop = async (): Promise<void> => {
    while (sent < missed) await succeed(writer.send(`#${groups[sent++ % groups.length]}`, 'x'.repeat(bytes)));
  };
  await Promise.all(Array.from({ length: inFlight }, loop));
  await succeed(writer.send('ben', 'an old message'));
}

async function throttle(page: Page): Promise<void> {
  page.setDefaultTimeout(giveUpMs);
  const session = await page.context().newCDPSession(page);
  await session.send('Network.enable');
  await session.send('Network.emulateNetworkConditions', {
    offline: false,
    latency: 0,
    downloadThroughput: (linkMbits * 1_000_000) / 8,
    uploadThroughput: -1,
  });
}

/** From the login. The new message is sent after the history is shown, so it comes behind the backlog. */
async function timeReturn(page: Page, writer: Client) {
  await page.getByLabel('Username').waitFor();
  const startMs = performance.now();
  const msUntilShown = async (text: string): Promise<number> => {
    await until(`the page shows ${text}`, giveUpMs, () =>
      page.locator('#messages').getByText(text).isVisible(),
    );
    return Math.round(performance.now() - startMs);
  };
  await logInOn(page, 'ben', password);
  const historyMs = await msUntilShown('an old message');
  await succeed(writer.send('ben', 'a new message'));
  return { historyMs, newMessageMs: await msUntilShown('a new message') };
}
