/** Stands in for `tap` in bundled test files: what they import as the root is the test of their own file. */
import type { Test } from 'tap';

let current: Test;

export function setCurrentTest(test: Test): void {
  current = test;
}

export { current as default };
