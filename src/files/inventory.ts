import type { Clock } from '../base/clock.ts';
import { DigestTable } from '../base/digest-table.ts';
import { NumberTable } from '../base/number-table.ts';
import { inSlices } from '../base/slices.ts';
import { type ChunkAddress, decodeManifest } from '../protocol/manifest.ts';
import type { ChunkStore } from './chunk-store.ts';
import type { FileRoots, ManifestList } from './ports.ts';

export interface InventoryOptions {
  readonly store: ChunkStore;
  readonly roots: FileRoots;
  readonly clock: Clock;
  /** `round` has new work. */
  readonly onBacklog: () => void;
}

const stepManifests = 100;
/** Pause after a step, as a multiple of its duration. */
const pauseFactor = 4;
const maxPauseMs = 1_000;
const idleMs = 3_600_000;

/**
 * Reference counts for the chunks of sent files, and the list of those that this node lacks. A manifest is "counted" once its chunks are
 * included in the counts. It is read when it is added and when it is removed.
 */
export class Inventory {
  readonly #options: InventoryOptions;
  /** `FileRoots.additions` at the last `follow`. */
  #additions = -1;
  /** The manifests of a loaded state, oldest first. */
  #loaded: ManifestList = [];
  /** So many of the oldest were not examined yet. */
  #backlog = 0;
  /** So many were taken from the backlog and are being examined. */
  #examining = 0;
  /** Manifests that are new, being read, or not stored here. */
  readonly #uncounted = new Set<ChunkAddress>();
  #counted = new DigestTable();
  /** How often the counted manifests list each chunk. */
  #uses = new NumberTable(1);
  /** Counted manifests, and chunks of those, that were not stored here when they were last looked for. */
  readonly #lacking = new Set<ChunkAddress>();

  constructor(options: InventoryOptions) {
    this.#options = options;
  }

  get uncounted(): ReadonlySet<ChunkAddress> {
    return this.#uncounted;
  }

  /** How many manifests of a loaded state were not examined yet. */
  countUnexamined(): number {
    this.follow();
    return this.#backlog + this.#examining;
  }

  /** Whether every manifest that a message refers to now is counted, or is one of `others`. */
  isCompleteWith(others: ReadonlySet<ChunkAddress>): boolean {
    const { known, additions } = this.#options.roots;
    if (!known || additions !== this.#additions || this.#backlog > 0) return false;
    for (const manifest of this.#uncounted) if (!others.has(manifest)) return false;
    return true;
  }

  /** Covers the counted manifests only. */
  needs(address: ChunkAddress): boolean {
    return this.#counted.has(address) || this.#uses.positionOf(keyOf(address)) >= 0;
  }

  /** What is needed and not stored here. */
  async lacking(): Promise<readonly ChunkAddress[]> {
    const { store, clock } = this.#options;
    for await (const slice of inSlices(this.#lacking, clock)) {
      for (const address of slice)
        if (store.has(address) || !this.needs(address)) this.#lacking.delete(address);
    }
    return [...this.#lacking];
  }

  /** The store removed a damaged chunk. */
  lost(address: ChunkAddress): void {
    this.#lacking.add(address);
  }

  /** Notes the manifests that the state has gained. */
  follow(): void {
    const { roots, onBacklog } = this.#options;
    if (!roots.known) return;
    const added = roots.addedSince(this.#additions);
    this.#additions = roots.additions;
    for (const manifest of added ?? []) if (this.#isDue(manifest)) this.#uncounted.add(manifest);
    if (added !== null) return;
    this.#loaded = roots.referenced();
    this.#backlog = this.#loaded.length;
    if (this.#backlog > 0) onBacklog();
  }

  /** Works on the backlog, and leaves most of the time to the chat. */
  async round(): Promise<number> {
    const { clock } = this.#options;
    const startMs = clock.monotonicMs();
    await this.#step();
    if (this.#backlog === 0) return idleMs;
    return Math.min(maxPauseMs, pauseFactor * (clock.monotonicMs() - startMs));
  }

  /** Counts all manifests that are referenced and stored now. False if the backlog exceeds one step, or if the state is being replaced. */
  async catchUp(): Promise<boolean> {
    const { roots, clock } = this.#options;
    this.follow();
    if (this.#backlog > stepManifests) return false;
    await this.#step();
    for await (const slice of inSlices([...this.#uncounted], clock)) await this.examine(slice);
    return roots.known && this.#backlog === 0 && roots.addedSince(this.#additions) !== null;
  }

  /** Counts those of the manifests that are stored here. Returns their chunks that are not. */
  async examine(manifests: readonly ChunkAddress[]): Promise<readonly ChunkAddress[]> {
    const lacking = new Set<ChunkAddress>();
    for (const manifest of manifests) {
      const chunks = this.#isDue(manifest) ? await this.#chunksOf(manifest) : null;
      // Again: another caller may have counted it meanwhile.
      if (!this.#isDue(manifest)) this.#uncounted.delete(manifest);
      else if (chunks !== null) for (const chunk of this.#count(manifest, chunks)) lacking.add(chunk);
    }
    return [...lacking];
  }

  /** Stops counting the manifests that no message refers to any more. */
  async release(): Promise<void> {
    const { roots, clock } = this.#options;
    const isObsolete = (manifest: ChunkAddress): boolean =>
      roots.known && !roots.isReferenced(manifest) && this.#counted.has(manifest);
    for await (const slice of inSlices(this.#counted.digests(), clock)) {
      for (const manifest of slice.filter(isObsolete)) {
        const chunks = await this.#chunksOf(manifest);
        if (!isObsolete(manifest)) continue;
        if (chunks === null) return this.#countAnew();
        this.#counted.delete(manifest);
        for (const chunk of chunks) this.#addUses(chunk, -1);
      }
    }
  }

  /** Null if the manifest is not stored here. */
  async #chunksOf(manifest: ChunkAddress): Promise<readonly ChunkAddress[] | null> {
    const content = await this.#options.store.read(manifest);
    return content && (decodeManifest(content)?.chunks ?? []);
  }

  /** Takes the newest first: a node that was down lacks those. */
  async #step(): Promise<void> {
    const end = this.#backlog;
    this.#backlog = Math.max(0, end - stepManifests);
    const manifests: ChunkAddress[] = [];
    for (let at = this.#backlog; at < end; at++) manifests.push(this.#loaded.at(at) ?? '');
    if (this.#backlog === 0) this.#loaded = [];
    for (const manifest of manifests) this.#uncounted.add(manifest);
    this.#examining += manifests.length;
    try {
      await this.examine(manifests);
    } finally {
      this.#examining -= manifests.length;
    }
  }

  #isDue(manifest: ChunkAddress): boolean {
    return this.#options.roots.isReferenced(manifest) && !this.#counted.has(manifest);
  }

  /** Returns the chunks that are not stored here. */
  #count(manifest: ChunkAddress, chunks: readonly ChunkAddress[]): readonly ChunkAddress[] {
    this.#uncounted.delete(manifest);
    this.#counted.set(manifest);
    for (const chunk of chunks) this.#addUses(chunk, 1);
    const lacking = [manifest, ...chunks].filter((chunk) => !this.#options.store.has(chunk));
    for (const chunk of lacking) this.#lacking.add(chunk);
    return lacking;
  }

  #addUses(chunk: ChunkAddress, by: 1 | -1): void {
    const key = keyOf(chunk);
    const known = this.#uses.positionOf(key);
    const position = known < 0 ? this.#uses.add(key) : known;
    const uses = this.#uses.get(position, 0) + by;
    if (uses === 0) this.#uses.delete(key);
    else this.#uses.set(position, 0, uses);
  }

  /** The chunks of a manifest that is lost cannot be subtracted. */
  #countAnew(): void {
    this.#counted = new DigestTable();
    this.#uses = new NumberTable(1);
    this.#additions = -1;
    this.follow();
  }
}

/** 52 bits of the address. Chunks that share them are kept as long as one of them is needed. */
function keyOf(address: ChunkAddress): number {
  return Number.parseInt(address.slice(0, 13), 16);
}
