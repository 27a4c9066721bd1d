/** One browser and one cluster for a test file. */
import type { Browser, BrowserContext, Page } from 'playwright-core';
import t from 'tap';
import { fileTimeoutMs } from '../../cluster/support/file-timeout.ts';
import { chromiumPath, lacksChromium, launchChromium } from '../../harness/chromium.ts';
import { RealCluster, type RealClusterOptions } from '../../harness/real-cluster.ts';

export interface PageOptions {
  readonly colorScheme?: 'light' | 'dark';
  readonly width?: number;
  readonly height?: number;
  readonly locale?: string;
  /** With a touch screen and without a mouse. */
  readonly isPhone?: boolean;
  /** Context of an earlier page, with its cookies and storage; otherwise a new one. */
  readonly context?: BrowserContext;
}

/** Unexpected console messages and errors of a page. */
export type PageErrors = readonly string[];

export interface OpenPage {
  readonly page: Page;
  readonly context: BrowserContext;
  readonly errors: PageErrors;
}

/** Time for a change to appear on the screen, on a slow machine that also runs the cluster. */
export const screenMs = 30_000;

/** Expected: most of these tests interrupt connections, and browsers log each failure. */
const unavoidable = /net::ERR_|WebSocket connection to .* failed|Failed to load resource/;

export class BrowserCluster {
  readonly cluster: RealCluster;
  readonly #browser: Browser;

  constructor(browser: Browser, cluster: RealCluster) {
    this.#browser = browser;
    this.cluster = cluster;
  }

  /** Address of a node for browsers. */
  url(node: number, path = '/'): string {
    const { host, httpPort } = this.cluster.node(node);
    return `http://${host}:${httpPort}${path}`;
  }

  async open(url: string, options: PageOptions = {}): Promise<OpenPage> {
    const { colorScheme = 'light', width = 1_280, height = 800, locale = 'en-GB', isPhone = false } = options;
    const viewport = { width, height };
    const context =
      options.context ??
      (await this.#browser.newContext({
        colorScheme,
        viewport,
        locale,
        hasTouch: isPhone,
        isMobile: isPhone,
        reducedMotion: 'reduce',
      }));
    const page = await context.newPage();
    page.setDefaultTimeout(screenMs);
    const errors: string[] = [];
    page.on('console', (message) => {
      const isGrave = message.type() === 'error' || message.type() === 'warning';
      if (isGrave && !unavoidable.test(message.text())) errors.push(message.text());
    });
    page.on('pageerror', (error) => errors.push(error.stack ?? error.message));
    await page.goto(url);
    return { page, context, errors };
  }
}

/** Runs the tests of a file with a browser and a cluster. Without a browser, the file is one skip with the reason. */
export async function inBrowser(
  options: RealClusterOptions,
  tests: (env: BrowserCluster) => Promise<void>,
): Promise<void> {
  const path = chromiumPath();
  if (path === null) {
    t.pass('a browser drives the pages', { skip: lacksChromium });
    return;
  }
  t.setTimeout(fileTimeoutMs);
  const cluster = await RealCluster.start(options);
  t.teardown(() => cluster.dispose({ keep: !t.passing() }));
  const browser = await launchChromium(path);
  t.teardown(() => browser.close());
  await tests(new BrowserCluster(browser, cluster));
}
