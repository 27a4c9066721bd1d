/** Creates signed X.509 certificates, which Node can read but not write. Loaded only by the command that creates keys, not by nodes. */
import {
  createHash,
  createPrivateKey,
  createPublicKey,
  generateKeyPairSync,
  randomBytes,
  webcrypto,
  type X509Certificate,
} from 'node:crypto';
import { isIP } from 'node:net';
import { BitString, Integer, OctetString, Utf8String } from 'asn1js';
import {
  AttributeTypeAndValue,
  AuthorityKeyIdentifier,
  BasicConstraints,
  Certificate,
  Extension,
  ExtKeyUsage,
  GeneralName,
  GeneralNames,
  PublicKeyInfo,
} from 'pkijs';

export interface CertificateOrder {
  readonly subject: string;
  /** PEM. */
  readonly publicKey: string;
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
  readonly use: CertificateUse;
}

/** `peer` certificates are used by both sides of a connection between nodes. */
export type CertificateUse =
  | { readonly kind: 'authority' }
  | { readonly kind: 'server'; readonly hosts: readonly string[] }
  | { readonly kind: 'peer'; readonly hosts: readonly string[]; readonly uri: string };

export interface Issuer {
  readonly name: string;
  /** PEM. */
  readonly privateKey: string;
  /** Key identifier in the issuer's certificate, if it is not the usual hash of the key. */
  readonly keyIdentifier?: Buffer | undefined;
}

export interface KeyPair {
  /** PEM: PKCS#8 and SPKI. */
  readonly privateKey: string;
  readonly publicKey: string;
}

const curve = 'P-256';
const oid = {
  commonName: '2.5.4.3',
  subjectKeyIdentifier: '2.5.29.14',
  keyUsage: '2.5.29.15',
  alternativeNames: '2.5.29.17',
  basicConstraints: '2.5.29.19',
  authorityKeyIdentifier: '2.5.29.35',
  extendedKeyUsage: '2.5.29.37',
  serverAuthentication: '1.3.6.1.5.5.7.3.1',
  clientAuthentication: '1.3.6.1.5.5.7.3.2',
} as const;
/** Values of KeyUsage (RFC 5280, 4.2.1.3). */
const keyUsage = {
  signCertificatesAndLists: { octet: 0x06, unusedBits: 1 },
  digitalSignature: { octet: 0x80, unusedBits: 7 },
} as const;
/** Tags of GeneralName (4.2.1.6). */
const nameTag = { dns: 2, uri: 6, address: 7 } as const;

export function makeKeyPair(): KeyPair {
  return generateKeyPairSync('ec', {
    namedCurve: curve,
    privateKeyEncoding: { type: 'pkcs8', format: 'pem' },
    publicKeyEncoding: { type: 'spki', format: 'pem' },
  });
}

export function publicKeyOf(privateKey: string): string {
  return createPublicKey(privateKey).export({ type: 'spki', format: 'pem' }).toString();
}

/** PEM. */
export async function makeCertificate(order: CertificateOrder, issuer: Issuer): Promise<string> {
  const certificate = new Certificate();
  certificate.version = 2;
  // Positive (RFC 5280, 4.1.2.2) and unpredictable.
  const serial = randomBytes(16);
  serial.writeUInt8((serial.readUInt8(0) & 0x3f) | 0x40, 0);
  certificate.serialNumber = new Integer({ valueHex: toArrayBuffer(serial) });
  certificate.subject.typesAndValues.push(commonName(order.subject));
  certificate.issuer.typesAndValues.push(commonName(issuer.name));
  certificate.notBefore.value = new Date(order.notBeforeMs);
  certificate.notAfter.value = new Date(order.notAfterMs);
  certificate.subjectPublicKeyInfo = publicKeyInfo(order.publicKey);
  certificate.extensions = [...extensionsOf(order.use), ...keyIdentifiers(order, issuer)];
  await certificate.sign(await signingKey(issuer), 'SHA-256');
  return toPem(Buffer.from(certificate.toSchema(true).toBER(false)));
}

/** The subject key identifier of a certificate, or null. */
export function keyIdentifierOf(certificate: X509Certificate): Buffer | null {
  const extensions = Certificate.fromBER(toArrayBuffer(certificate.raw)).extensions ?? [];
  const found = extensions.find(({ extnID }) => extnID === oid.subjectKeyIdentifier)?.parsedValue;
  return found instanceof OctetString ? Buffer.from(found.valueBlock.valueHexView) : null;
}

function signingKey({ privateKey }: Issuer): Promise<webcrypto.CryptoKey> {
  const pkcs8 = createPrivateKey(privateKey).export({ type: 'pkcs8', format: 'der' });
  return webcrypto.subtle.importKey('pkcs8', pkcs8, { name: 'ECDSA', namedCurve: curve }, false, ['sign']);
}

function extensionsOf(use: CertificateUse): Extension[] {
  if (use.kind === 'authority') {
    const constraints = new BasicConstraints({ cA: true, pathLenConstraint: 0 });
    return [
      extension(oid.basicConstraints, true, constraints.toSchema().toBER(false)),
      usageExtension(keyUsage.signCertificatesAndLists),
    ];
  }
  const names = use.hosts.map(hostName);
  if (use.kind === 'peer') names.unshift(new GeneralName({ type: nameTag.uri, value: use.uri }));
  const purposes = [oid.serverAuthentication, ...(use.kind === 'peer' ? [oid.clientAuthentication] : [])];
  return [
    extension(oid.basicConstraints, true, new BasicConstraints({ cA: false }).toSchema().toBER(false)),
    usageExtension(keyUsage.digitalSignature),
    extension(
      oid.extendedKeyUsage,
      false,
      new ExtKeyUsage({ keyPurposes: purposes }).toSchema().toBER(false),
    ),
    extension(oid.alternativeNames, false, new GeneralNames({ names }).toSchema().toBER(false)),
  ];
}

/**
 * Strict clients require both identifiers (RFC 5280, 4.2.1.1 and 4.2.1.2). The authority's has no serial number, so that it stays valid when
 * the authority's certificate is renewed.
 */
function keyIdentifiers({ publicKey, use }: CertificateOrder, issuer: Issuer): Extension[] {
  const keyIdentifier = octets(issuer.keyIdentifier ?? hashOfKey(issuer.privateKey));
  const authority = new AuthorityKeyIdentifier({ keyIdentifier });
  const subject = use.kind === 'authority' ? keyIdentifier : octets(hashOfKey(publicKey));
  return [
    extension(oid.subjectKeyIdentifier, false, subject.toBER(false)),
    extension(oid.authorityKeyIdentifier, false, authority.toSchema().toBER(false)),
  ];
}

/** Method 1 of RFC 5280, 4.2.1.2. SHA-1 is safe here, since the hash is only a name. */
function hashOfKey(pem: string): Buffer {
  const { valueHexView } = publicKeyInfo(pem).subjectPublicKey.valueBlock;
  return createHash('sha1').update(valueHexView).digest();
}

/** `pem`: a public or private key. */
function publicKeyInfo(pem: string): PublicKeyInfo {
  return PublicKeyInfo.fromBER(toArrayBuffer(createPublicKey(pem).export({ type: 'spki', format: 'der' })));
}

function extension(extnID: string, critical: boolean, extnValue: ArrayBuffer): Extension {
  return new Extension({ extnID, critical, extnValue });
}

function usageExtension({
  octet,
  unusedBits,
}: {
  readonly octet: number;
  readonly unusedBits: number;
}): Extension {
  const bits = new BitString({ valueHex: toArrayBuffer(Buffer.of(octet)), unusedBits });
  return extension(oid.keyUsage, true, bits.toBER(false));
}

function hostName(host: string): GeneralName {
  if (isIP(host) === 0) return new GeneralName({ type: nameTag.dns, value: host });
  return new GeneralName({
    type: nameTag.address,
    value: octets(addressBytes(host)),
  });
}

function octets(bytes: Buffer): OctetString {
  return new OctetString({ valueHex: toArrayBuffer(bytes) });
}

function addressBytes(host: string): Buffer {
  if (isIP(host) === 4) return Buffer.from(host.split('.').map(Number));
  // URL normalizes IPv6 addresses: hexadecimal groups, with one run of zeros as `::`.
  const [left = '', right = ''] = new URL(`http://[${host}]`).hostname.slice(1, -1).split('::');
  const [head, tail] = [left, right].map((part) => (part === '' ? [] : part.split(':')));
  const bytes = Buffer.alloc(16);
  for (const [at, group] of (head ?? []).entries()) bytes.writeUInt16BE(Number.parseInt(group, 16), 2 * at);
  for (const [at, group] of (tail ?? []).reverse().entries())
    bytes.writeUInt16BE(Number.parseInt(group, 16), 14 - 2 * at);
  return bytes;
}

function commonName(value: string): AttributeTypeAndValue {
  return new AttributeTypeAndValue({ type: oid.commonName, value: new Utf8String({ value }) });
}

/** Copies the bytes: a Buffer may share a larger ArrayBuffer, and the library would read all of it. */
function toArrayBuffer(bytes: Buffer): ArrayBuffer {
  return new Uint8Array(bytes).buffer;
}

function toPem(der: Buffer): string {
  const lines = der.toString('base64').match(/.{1,64}/g) ?? [];
  return ['-----BEGIN CERTIFICATE-----', ...lines, '-----END CERTIFICATE-----', ''].join('\n');
}
