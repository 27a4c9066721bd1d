import { CodedError } from '../../base/errors.ts';
import type { Streams } from './limited-store.ts';

/**
 * Turns an error of this node's disk into UNAVAILABLE, so that the client asks another node: those have the data, and this one stops or
 * repairs itself. Other errors stay as they are.
 */
export function maskDiskError(error: unknown): unknown {
  const isOfDisk =
    error instanceof CodedError && (error.code === 'DISK_FAILED' || error.code === 'DATA_DAMAGED');
  if (!isOfDisk) return error;
  return new CodedError('UNAVAILABLE', 'This node cannot read its disk, try again.', { cause: error });
}

/** Applies `maskDiskError` to every read of the store. */
export function withMaskedDiskErrors(store: Streams): Streams {
  return {
    readStream: (stream, range) =>
      store.readStream(stream, range).catch((error: unknown) => Promise.reject(maskDiskError(error))),
  };
}
