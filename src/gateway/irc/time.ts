/** Timestamps of IRCv3. */

/** Later times, which only an import brings, have no timestamp. */
const latestMs = Date.UTC(9999, 11, 31);

export function formatTime(wallMs: number): string {
  return new Date(Math.min(wallMs, latestMs)).toISOString();
}

/** Reads `timestamp=2026-04-01T12:00:00.000Z`, also with another precision or an offset. Null for anything else. */
export function parseTimestamp(param: string): number | null {
  const [, time = ''] =
    /^timestamp=(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?(?:Z|[+-]\d\d:\d\d))$/i.exec(param) ?? [];
  const wallMs = Date.parse(time);
  return Number.isNaN(wallMs) ? null : wallMs;
}

export function formatSeconds(wallMs: number): string {
  return String(Math.floor(wallMs / 1_000));
}
