/** Loads and checks private keys and certificates. */

import { createPrivateKey, X509Certificate } from 'node:crypto';
import { open } from 'node:fs/promises';
import { CodedError } from '../base/errors.ts';
import { adminCommand } from '../base/package-files.ts';
import { errorCodeOf } from '../base/system-error.ts';
import type { PeerTlsPaths, ServerTlsPaths } from '../base/transport-config.ts';
import { namedNode } from './node-name.ts';
import { pemText } from './pem-text.ts';

/** PEM texts for Node's TLS options. */
export interface Material {
  readonly key: string;
  /** The leaf first. */
  readonly cert: string;
}

export interface PeerMaterial extends Material {
  /** Certificates of the trusted authorities: several while one replaces another. */
  readonly ca: string;
}

export interface Expiry {
  readonly path: string;
  readonly notAfterMs: number;
  /** For certificates of an external authority, which are renewed automatically: when the renewal is overdue. */
  readonly overdueMs?: number;
}

/** From then on, operators are warned. */
export function renewByMs({ notAfterMs, overdueMs }: Omit<Expiry, 'path'>): number {
  return overdueMs ?? notAfterMs - warnMs;
}

export interface Loaded<Kind extends Material> {
  readonly material: Kind;
  readonly expiries: readonly Expiry[];
}

/** A group may read a private key (Debian's `ssl-cert`, systemd credentials), but not change it. */
export const unsafeKeyMode = 0o037;
const warnMs = 30 * 86_400_000;
const fileBytes = 1024 * 1024;
const hint = `make keys with \`${adminCommand('keys')}\`, see docs/certificates.md`;

/** Rejects with CodedError TLS_INVALID. */
export async function loadServer(paths: ServerTlsPaths, nowMs: number): Promise<Loaded<Material>> {
  const { material, leaf } = await loadPair(paths, nowMs);
  return { material, expiries: [expiryOf(paths.cert, leaf)] };
}

/** Also checks that the certificate names this node and was signed by the authority. Rejects with CodedError TLS_INVALID. */
export async function loadPeer(
  paths: PeerTlsPaths,
  self: { readonly cluster: string; readonly node: number },
  nowMs: number,
): Promise<Loaded<PeerMaterial>> {
  const { material, leaf } = await loadPair(paths, nowMs);
  const ca = await read(paths.ca, false);
  const authorities = certificatesIn(paths.ca, ca);
  if (namedNode(leaf.subjectAltName, self.cluster) !== self.node) {
    throw invalid(
      `${paths.cert} is not the certificate of node ${self.node} of the cluster "${self.cluster}"`,
    );
  }
  const isDirect = certificatesIn(paths.cert, material.cert).length === 1;
  if (isDirect && !authorities.some((authority) => leaf.verify(authority.publicKey))) {
    throw invalid(`${paths.cert} was not signed by ${paths.ca}`);
  }
  for (const authority of authorities) requireValid(paths.ca, authority, nowMs);
  const expiries = [expiryOf(paths.cert, leaf), ...authorities.map((each) => expiryOf(paths.ca, each))];
  return { material: { ...material, ca }, expiries };
}

async function loadPair(
  paths: ServerTlsPaths,
  nowMs: number,
): Promise<{ readonly material: Material; readonly leaf: X509Certificate }> {
  const key = await read(paths.key, true);
  const cert = await read(paths.cert, false);
  const [leaf] = certificatesIn(paths.cert, cert);
  if (leaf === undefined) throw invalid(`${paths.cert} holds no certificate`);
  if (!leaf.checkPrivateKey(parse(paths.key, () => createPrivateKey(key)))) {
    throw invalid(`${paths.cert} is not the certificate of ${paths.key}`);
  }
  requireValid(paths.cert, leaf, nowMs);
  return { material: { key, cert }, leaf };
}

export function certificatesIn(path: string, text: string): readonly X509Certificate[] {
  const blocks = text.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? [];
  if (blocks.length === 0) throw invalid(`${path} holds no certificate`);
  return blocks.map((block) => parse(path, () => new X509Certificate(block)));
}

function requireValid(path: string, certificate: X509Certificate, nowMs: number): void {
  if (Date.parse(certificate.validTo) <= nowMs) throw invalid(`${path} expired on ${certificate.validTo}`);
  if (Date.parse(certificate.validFrom) > nowMs) {
    throw invalid(`${path} is not valid before ${certificate.validFrom}`);
  }
}

function expiryOf(path: string, certificate: X509Certificate): Expiry {
  const [notBeforeMs, notAfterMs] = [Date.parse(certificate.validFrom), Date.parse(certificate.validTo)];
  if (/^CN=Conclave /m.test(certificate.issuer)) return { path, notAfterMs };
  // ACME clients renew when a third of the validity is left, so at a quarter the renewal is overdue.
  return { path, notAfterMs, overdueMs: notAfterMs - (notAfterMs - notBeforeMs) / 4 };
}

function parse<Parsed>(path: string, action: () => Parsed): Parsed {
  try {
    return action();
  } catch (error) {
    throw invalid(`${path} cannot be read: ${error instanceof Error ? error.message : 'not PEM'}`);
  }
}

async function read(path: string, isPrivate: boolean): Promise<string> {
  try {
    const file = await open(path, 'r');
    try {
      const { mode, size } = await file.stat();
      if (isPrivate && (mode & unsafeKeyMode) !== 0) {
        throw invalid(
          `${path} may be read by others than its owner and group, or changed by the group: chmod 640 it, or 600`,
        );
      }
      if (size > fileBytes) throw invalid(`${path} is too large`);
      return pemText(await file.readFile());
    } finally {
      await file.close();
    }
  } catch (error) {
    if (error instanceof CodedError && error.code === 'BAD_ENCODING') throw invalid(`${path} is no text`);
    if (error instanceof CodedError) throw error;
    const code = errorCodeOf(error) ?? 'unreadable';
    if (code === 'ENOENT') throw invalid(`${path} is missing: ${hint}`);
    if (code === 'EACCES') {
      throw invalid(
        `${path} cannot be read by user ${process.getuid?.()}: give it to a group of this user and chmod 640 it, see docs/certificates.md`,
      );
    }
    throw invalid(`${path} cannot be read: ${code}`);
  }
}

function invalid(text: string): CodedError {
  return new CodedError('TLS_INVALID', `TLS: ${text}`);
}
