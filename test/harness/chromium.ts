/** Starts Debian's Chromium for tests and screenshots. */
import { existsSync } from 'node:fs';
import type { Browser } from 'playwright-core';

/** Reason to skip tests without a browser. */
export const lacksChromium =
  "needs a browser (Debian package chromium, or CONCLAVE_CHROMIUM with another's path)";

const disabledFeatures = [
  // Hidden pages of the address bar, which cost each window more than a second of CPU.
  'WebUIOmniboxPopup',
  'WebUIOmniboxAimPopup',
  'SpareRendererForSitePerProcess',
  // Our flag replaces Playwright's, which turns off these. They cause background traffic or disturb its control of pages.
  'AimEnabled',
  'AvoidCorsURLLoaderRestartOnRedirect',
  'AvoidUnnecessaryBeforeUnloadCheckSync',
  'DestroyProfileOnBrowserClose',
  'HttpsFirstBalancedModeAutoEnable',
  'HttpsUpgrades',
  'LensOverlay',
  'MediaRouter',
  'NetworkTimeServiceQuerying',
  'OptimizationHints',
  'PaintHolding',
  'PreconnectToSearch',
  'ThirdPartyStoragePartitioning',
];

export function chromiumPath(): string | null {
  const path = process.env.CONCLAVE_CHROMIUM ?? '/usr/bin/chromium';
  return existsSync(path) ? path : null;
}

/** Headless, with a temporary profile and no background traffic. */
export async function launchChromium(executablePath: string): Promise<Browser> {
  // Not in the installed package.
  const { chromium } = await import('playwright-core');
  return await chromium.launch({
    executablePath,
    // Chromium's sandbox does not work for root, as in a container.
    chromiumSandbox: process.getuid?.() !== 0,
    args: [
      '--disable-gpu',
      '--disable-quic',
      '--no-first-run',
      '--disable-background-networking',
      '--disable-component-update',
      '--disable-sync',
      `--disable-features=${disabledFeatures.join(',')}`,
      // Renders the same on every machine.
      '--font-render-hinting=none',
      '--force-color-profile=srgb',
      '--hide-scrollbars',
    ],
  });
}
