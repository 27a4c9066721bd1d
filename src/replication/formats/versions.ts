/**
 * One version number covers frames, snapshots and commands. Nodes whose versions differ by one work together (docs/upgrades.md):
 *
 * - **Frames** on a link have the lower version of the two ends. The newer end translates with a `FormatStep`.
 * - **Commands** of a new version are used only once all members know it. The cluster's `format` in the directory of members tells.
 */
export interface VersionRange {
  readonly oldest: number;
  readonly newest: number;
}

/** Converts to the previous version (`down`) and from it (`up`). Null if that is not possible. */
export interface Translation {
  down(bytes: Uint8Array): Uint8Array | null;
  up(bytes: Uint8Array): Uint8Array | null;
}

/** Conversions between this version and the previous one. */
export interface FormatStep {
  readonly frames: Translation;
  readonly requests: Translation;
  /** Converts the chunks of the stream that answers `request`. */
  answers(request: Uint8Array): Translation;
}

export interface Formats {
  readonly newest: number;
  /** Default: the previous one. Versions before that have the same frames. */
  readonly oldest?: number;
  /** Null if the previous version is not supported. */
  readonly before: FormatStep | null;
}

const identical: Translation = { down: (bytes) => bytes, up: (bytes) => bytes };

/** Versions 3 to 9 changed only commands and stored data (docs/upgrades.md). */
const sameFrames: FormatStep = { frames: identical, requests: identical, answers: () => identical };

/** The versions that this program supports. */
export const formats: Formats = { newest: 9, oldest: 2, before: sameFrames };

export function rangeOf({ newest, before, oldest = newest - 1 }: Formats): VersionRange {
  return { newest, oldest: before === null ? newest : oldest };
}

/** The newest version that two nodes have in common, or null. */
export function spokenVersion(one: VersionRange, other: VersionRange): number | null {
  const spoken = Math.min(one.newest, other.newest);
  return spoken >= Math.max(one.oldest, other.oldest) ? spoken : null;
}

export function describeRange({ oldest, newest }: VersionRange): string {
  return oldest === newest ? `version ${newest}` : `versions ${oldest} to ${newest}`;
}

/** The newest command format, and how long an upgrade can be reverted. */
export interface EngineFormats {
  readonly newest: number;
  /** Time between the last member's upgrade and the first use of the new format. */
  readonly raiseAfterMs: number;
}

export const defaultFormats: EngineFormats = { newest: formats.newest, raiseAfterMs: 600_000 };
