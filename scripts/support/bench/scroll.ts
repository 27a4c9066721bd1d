/** Measures the chat page: the time until it can be used, and scrolling through a long conversation in both directions. */
import type { Page } from 'playwright-core';
import type { Client } from '../../../src/client/index.ts';
import { logInOn } from '../../../test/harness/chat-page.ts';
import { launchChromium } from '../../../test/harness/chromium.ts';
import type { RealCluster } from '../../../test/harness/real-cluster.ts';
import { newUser, password } from './users.ts';

interface ScrollMeasurement {
  readonly seconds: number;
  /** Messages scrolled past, in both directions. */
  readonly passed: number;
  /** Tasks of more than 50 ms on the page's main thread while scrolling, which users notice. */
  readonly longTasks: number;
  readonly longestTaskMs: number;
}

export interface ScrollFigures extends ScrollMeasurement {
  readonly messages: number;
  /** From the navigation until the input field can be used. */
  readonly usableMs: number;
  /** From the click on the conversation until the frame after its first page of messages. */
  readonly openMs: number;
}

const inFlight = 256;
const giveUpMs = 60_000;
/** Like a mouse wheel, turned slightly faster than by a person. */
const wheelPixels = 2_400;
/** Below this number the measurement is invalid. */
const leastPassed = 200;

const watchTasks = `
  globalThis.longTasks = [];
  new PerformanceObserver((list) => {
    for (const { duration } of list.getEntries()) longTasks.push(duration);
  }).observe({ type: 'longtask', buffered: true });
`;

const timeOpening = `(async () => {
  const began = performance.now();
  document.querySelector('nav a[href="#/ann"]').click();
  const isShown = () => document.querySelector('#messages[aria-busy=false] [data-sequence]') !== null;
  while (!isShown()) {
    if (performance.now() - began > ${giveUpMs}) throw new Error('the conversation did not open');
    await new Promise(requestAnimationFrame);
  }
  await new Promise(requestAnimationFrame);
  return performance.now() - began;
})()`;

export async function measureScroll(
  cluster: RealCluster,
  chromium: string,
  messages: number,
  seconds: number,
): Promise<ScrollFigures> {
  const [ann, ben] = await Promise.all([newUser(cluster, 'ann'), newUser(cluster, 'ben')]);
  await write(ann, messages);
  await Promise.all([ann.close(), ben.close()]);
  const browser = await launchChromium(chromium);
  try {
    const page = await browser.newPage({ viewport: { width: 1_280, height: 800 }, locale: 'en-GB' });
    await page.addInitScript(watchTasks);
    const began = performance.now();
    await page.goto(`http://127.0.0.1:${cluster.nodes[0]?.httpPort}/`);
    await page.getByLabel('Username').waitFor();
    const usableMs = performance.now() - began;
    await logInOn(page, 'ben', password);
    await page.getByRole('link', { name: /^ann/ }).waitFor();
    const openMs = await page.evaluate<number>(timeOpening);
    return { messages, usableMs, openMs, ...(await scroll(page, seconds)) };
  } finally {
    await browser.close();
  }
}

async function scroll(page: Page, seconds: number): Promise<ScrollMeasurement> {
  const { width = 0, height = 0 } = page.viewportSize() ?? {};
  await page.mouse.move((width * 2) / 3, height / 2);
  await page.evaluate('longTasks.length = 0');
  const first = await lastShown(page);
  await turnWheel(page, seconds / 2, -wheelPixels);
  const furthest = await lastShown(page);
  await turnWheel(page, seconds / 2, wheelPixels);
  const end = await lastShown(page);
  // The page may start at either end, so one of the two directions is long.
  const passed = Math.abs(first - furthest) + Math.abs(end - furthest);
  if (passed < leastPassed) throw new Error(`the page did not scroll: ${first}, ${furthest}, ${end}`);
  const tasks = await page.evaluate<readonly number[]>('longTasks');
  return {
    seconds,
    passed,
    longTasks: tasks.length,
    longestTaskMs: Math.max(0, ...tasks),
  };
}

async function turnWheel(page: Page, seconds: number, pixels: number): Promise<void> {
  const until = performance.now() + seconds * 1_000;
  while (performance.now() < until) {
    await page.mouse.wheel(0, pixels);
    // Waits for a frame, because the browser merges faster wheel events.
    await page.evaluate('new Promise((resolve) => requestAnimationFrame(resolve))');
  }
}

/** Sequence of the last visible message. */
async function lastShown(page: Page): Promise<number> {
  const text = await page.getByRole('article').last().textContent();
  return Number(/message (\d+) of/.exec(text ?? '')?.[1] ?? 0);
}

/** Of various lengths, like real messages. */
async function write(client: Client, messages: number): Promise<void> {
  for (let from = 1; from <= messages; from += inFlight) {
    const numbers = Array.from({ length: Math.min(inFlight, messages - from + 1) }, (_, at) => from + at);
    const outcomes = await Promise.all(
      numbers.map((n) => client.send('ben', `message ${n} of ${messages}${' and so on'.repeat(n % 17)}`)),
    );
    const failed = outcomes.find(({ kind }) => kind !== 'receipt');
    if (failed !== undefined) throw new Error('a message was not accepted');
  }
}
