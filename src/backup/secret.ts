/**
 * The secret of a backup: a key file or a passphrase. Independent of the cluster key, so that a backup remains
 * readable when the cluster is lost.
 */
import { randomBytes } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import argon2 from 'argon2';
import { CodedError } from '../base/errors.ts';
import { errorCodeOf } from '../base/system-error.ts';
import { secretLine } from '../base/text-decoding.ts';
import { createKeyFile, readKeyFile } from '../replication/transport/key-file.ts';
import { type Argon2Cost, type EnvelopeHead, type FindSecret, SALT_BYTES } from './envelope.ts';
import { invalidBackup } from './records.ts';

const keyName = 'the backup key';
/** About half a second and 256 MiB per guess, since an attacker who has the file can guess without limit. */
const cost: Argon2Cost = { memoryKib: 256 * 1_024, passes: 4, lanes: 1 };
const minPassphraseChars = 12;

/** Where the operator keeps the secret. */
export type SecretLocation =
  | { readonly kind: 'key'; readonly path: string }
  /** A file whose first line is the passphrase. */
  | { readonly kind: 'passphrase'; readonly path: string };

/**
 * Finds or creates the secret for a new backup. `made`: a new key file was created. Rejects with KEY_WRONG,
 * KEY_MISSING or WEAK_PASSWORD.
 */
export async function createSecret(
  location: SecretLocation,
): Promise<{ readonly head: EnvelopeHead; readonly find: FindSecret; readonly made: boolean }> {
  const salt = randomBytes(SALT_BYTES);
  if (location.kind === 'passphrase') {
    const passphrase = passphraseIn(await readPassphraseFile(location.path), location.path);
    if (passphrase.length < minPassphraseChars) {
      throw new CodedError(
        'WEAK_PASSWORD',
        `The passphrase must have at least ${minPassphraseChars} characters.`,
      );
    }
    const head: EnvelopeHead = { source: { kind: 'passphrase', cost }, salt };
    // Derive it before the transfer starts, so that the node does not have to wait.
    const secret = await stretchPassphrase(passphrase, head);
    return { head, find: async () => secret, made: false };
  }
  const made = (await readKeyFile(location.path, keyName)) === null;
  if (made) await createKeyFile(location.path, keyName);
  return { head: { source: { kind: 'key' }, salt }, find: findSecret(location), made };
}

/** Finds the secret of an existing backup. */
export function findSecret(location: SecretLocation): FindSecret {
  return async (head, isCorrect = () => true) => {
    if (head.source.kind !== location.kind) {
      const text =
        head.source.kind === 'passphrase'
          ? 'The backup was made with a passphrase: use --passphrase-file.'
          : 'The backup was made with a key file: use --backup-key.';
      throw new CodedError('KEY_WRONG', text);
    }
    if (location.kind === 'passphrase') return await passphraseSecret(location.path, head, isCorrect);
    const key = await readKeyFile(location.path, keyName);
    if (key !== null) return key;
    throw new CodedError(
      'KEY_MISSING',
      `${keyName} ${location.path} is missing: specify it with --backup-key. The backup cannot be read without it.`,
    );
  };
}

async function stretchPassphrase(passphrase: string, { source, salt }: EnvelopeHead): Promise<Uint8Array> {
  if (source.kind !== 'passphrase') throw new CodedError('INTERNAL');
  const { memoryKib: memoryCost, passes: timeCost, lanes: parallelism } = source.cost;
  try {
    return await argon2.hash(passphrase, {
      raw: true,
      type: argon2.argon2id,
      hashLength: 32,
      salt: Buffer.from(salt),
      memoryCost,
      timeCost,
      parallelism,
    });
  } catch (error) {
    throw invalidBackup('damaged head', error);
  }
}

async function readPassphraseFile(path: string): Promise<Uint8Array> {
  try {
    return await readFile(path);
  } catch (error) {
    throw new CodedError('USAGE', `the passphrase file ${path} cannot be read: ${errorCodeOf(error)}`, {
      cause: error,
    });
  }
}

/** Throws CodedError BAD_ENCODING. */
function passphraseIn(content: Uint8Array, path: string): string {
  try {
    return secretLine(content).normalize('NFKC');
  } catch (error) {
    // The original message would contain part of the passphrase.
    throw new CodedError('BAD_ENCODING', `the passphrase file ${path} is not UTF-8: save it as UTF-8`, {
      cause: error,
    });
  }
}

/** Tries the possible readings of the passphrase file until one opens the backup. */
async function passphraseSecret(
  path: string,
  head: EnvelopeHead,
  isCorrect: (secret: Uint8Array) => boolean,
): Promise<Uint8Array> {
  let secret: Uint8Array = new Uint8Array(0);
  const tried = new Set<string>();
  for (const reading of possiblePassphrases(await readPassphraseFile(path), path)) {
    if (tried.has(reading)) continue;
    tried.add(reading);
    secret = await stretchPassphrase(reading, head);
    if (isCorrect(secret)) break;
  }
  return secret;
}

/**
 * Releases before data format 3 included a byte order mark in the passphrase and read UTF-16 as UTF-8. Their backups
 * open with the same file and with the passphrase alone.
 */
function* possiblePassphrases(content: Uint8Array, path: string): Generator<string, void, undefined> {
  let passphrase: string;
  try {
    passphrase = passphraseIn(content, path);
  } catch (error) {
    yield decodeAsBefore(content);
    throw error;
  }
  yield passphrase;
  yield decodeAsBefore(content);
  const marked = `\ufeff${passphrase}`;
  yield decodeAsBefore(Buffer.from(marked));
  yield decodeAsBefore(Buffer.from(`${marked}\r\n`, 'utf16le'));
}

function decodeAsBefore(content: Uint8Array): string {
  const [first = ''] = Buffer.from(content).toString('utf8').split('\n');
  return first.replace(/\r$/, '').normalize('NFKC');
}
