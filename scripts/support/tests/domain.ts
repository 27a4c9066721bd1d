/**
 * Stands in for the package `async-hook-domain` in bundled tests. With it, tap tracks every promise to find the test that an uncaught error
 * belongs to, which takes a tenth of the time of tests with clusters. Without it such an error ends the process, and its file fails.
 */
export class Domain {
  destroy(): void {
    // Nothing is tracked.
  }
}
