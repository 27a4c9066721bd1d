/**
 * Uploads: a lease in the replicated state, then chunks, each stored on a majority before it is acknowledged. Every step is idempotent on
 * any node. A message that names the manifest then makes the file visible.
 */

import { unreachable } from '../../base/assert.ts';
import { CodedError } from '../../base/errors.ts';
import { encodeProposal, formatOf } from '../../chat/commands/proposal-codec.ts';
import type { Command } from '../../chat/commands/registry.ts';
import { chargedBytes } from '../../chat/conversations/file-index.ts';
import { defaultFileBounds } from '../../chat/conversations/files.ts';
import type { FileQuota, ManifestAddress } from '../../chat/vocabulary/file-types.ts';
import type { AccountId, ChatEvent, Result } from '../../chat/vocabulary/types.ts';
import type { ChatView } from '../../chat/vocabulary/view.ts';
import { addressOf } from '../../files/digest.ts';
import type { Files } from '../../files/files.ts';
import { formatBytes } from '../../protocol/file-text.ts';
import { chunkBytes, chunkLength, decodeManifest } from '../../protocol/manifest.ts';
import type { Engine } from '../../replication/ports/engine.ts';

export interface UploadsOptions {
  readonly engine: Pick<Engine<Result, ChatEvent>, 'propose'>;
  readonly view: ChatView;
  readonly files: Files;
  readonly quota: FileQuota;
}

export interface UploadState {
  readonly manifest: ManifestAddress;
  readonly bytes: number;
  readonly chunkBytes: number;
  readonly chunks: number;
  /** Numbers of the chunks that a majority does not hold yet, ascending from 0. */
  readonly missing: readonly number[];
}

/** A lease is renewed only in its last half, so that polling an upload writes nothing to the log. */
const renewBelowMs = defaultFileBounds.leaseMs / 2;

export class Uploads {
  readonly #options: UploadsOptions;

  constructor(options: UploadsOptions) {
    this.#options = options;
  }

  /** Reserves quota for the file of this manifest, or renews the reservation. Rejects with TOO_LARGE, QUOTA_EXCEEDED, UNAVAILABLE … */
  async begin(account: AccountId, encoded: Uint8Array): Promise<UploadState> {
    const { files, quota } = this.#options;
    const described = decodeManifest(encoded);
    if (described === null) throw new CodedError('BAD_REQUEST', 'The body is not a file manifest.');
    const { bytes } = described;
    if (bytes > quota.fileBytes) throw new CodedError('TOO_LARGE');
    const manifest = addressOf(encoded);
    if (this.#needsLease(account, manifest)) {
      await this.#propose(account, { kind: 'lease-upload', manifest, bytes, quota }).catch(
        (error: unknown) => {
          throw this.#explained(error, account, bytes);
        },
      );
    }
    await files.holdings.put(manifest, manifest, encoded);
    return this.state(account, manifest);
  }

  async state(account: AccountId, manifest: ManifestAddress): Promise<UploadState> {
    this.#requireLease(account, manifest);
    const found = await this.#options.files.holdings.holdings(manifest);
    if (found === null) throw new CodedError('UNAVAILABLE');
    const { bytes, chunks } = found.manifest;
    const missing = found.held.flatMap((held, chunk) => (held ? [] : [chunk]));
    return { manifest, bytes, chunkBytes, chunks: chunks.length, missing };
  }

  /** Resolves once a majority holds the chunk. */
  async put(
    account: AccountId,
    manifest: ManifestAddress,
    chunk: number,
    content: Uint8Array,
  ): Promise<void> {
    const { files } = this.#options;
    this.#requireLease(account, manifest);
    const described = await files.reader.manifest(manifest);
    const address = described.chunks[chunk];
    if (address === undefined) throw new CodedError('BAD_REQUEST', 'The file has no such chunk.');
    const expectedBytes = chunkLength(described, chunk);
    if (content.length !== expectedBytes) {
      throw new CodedError('BAD_REQUEST', `Chunk ${chunk} has ${expectedBytes} bytes.`);
    }
    await files.holdings.put(manifest, address, content);
  }

  async cancel(account: AccountId, manifest: ManifestAddress): Promise<void> {
    await this.#propose(account, { kind: 'cancel-upload', manifest });
  }

  /**
   * Whether a message may name the file: it has a lease, and a majority holds every chunk. Call it after a read barrier.
   * Also false if no majority reports the manifest: only `begin` stores it again, so a repeated send would wait in vain.
   */
  async isComplete(account: AccountId, manifest: ManifestAddress): Promise<boolean> {
    const { view, files } = this.#options;
    if (view.files.lease(account, manifest) === undefined) return false;
    return (await files.holdings.holdings(manifest))?.held.every((isHeld) => isHeld) ?? false;
  }

  #needsLease(account: AccountId, manifest: ManifestAddress): boolean {
    const { view } = this.#options;
    const lease = view.files.lease(account, manifest);
    return lease === undefined || lease.untilMs - view.clusterMs < renewBelowMs;
  }

  /** Adds the figures when the cause lies with the account, since its user can do something about it. */
  #explained(error: unknown, account: AccountId, bytes: number): unknown {
    if (!(error instanceof CodedError) || error.code !== 'QUOTA_EXCEEDED') return error;
    const { view, quota } = this.#options;
    const unfinished = view.files.leaseCount(account);
    if (unfinished >= defaultFileBounds.leasesPerAccount) {
      const text = `You have ${unfinished} unfinished uploads. Each ends within a day, or when its file is sent.`;
      return new CodedError(error.code, text);
    }
    const taken = view.files.bytesOf(account);
    if (taken + chargedBytes(bytes) <= quota.accountBytes) return error;
    const [total, used] = [quota.accountBytes, taken].map(formatBytes);
    return new CodedError(error.code, `Not enough space for this file: your files use ${used} of ${total}.`);
  }

  #requireLease(account: AccountId, manifest: ManifestAddress): void {
    if (this.#options.view.files.lease(account, manifest) === undefined) {
      throw new CodedError('UNKNOWN_UPLOAD');
    }
  }

  async #propose(account: AccountId, command: Command): Promise<void> {
    const proposal = encodeProposal({ numbering: null, actor: { account, session: null }, command });
    const outcome = await this.#options.engine.propose(proposal, formatOf(command), account);
    switch (outcome.kind) {
      case 'applied':
        if (!outcome.result.ok) throw new CodedError(outcome.result.code);
        return;
      case 'refused':
        throw new CodedError(outcome.code);
      case 'unknown':
        throw new CodedError('UNKNOWN_OUTCOME');
      default:
        unreachable(outcome);
    }
  }
}
