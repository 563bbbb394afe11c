/** Creates node certificates and the cluster's own authority. */
import 'reflect-metadata';
import { X509Certificate as ParsedCertificate, type webcrypto } from 'node:crypto';
import { isIP } from 'node:net';
import {
  AuthorityKeyIdentifierExtension,
  BasicConstraintsExtension,
  ExtendedKeyUsage,
  ExtendedKeyUsageExtension,
  type Extension,
  type JsonName,
  KeyUsageFlags,
  KeyUsagesExtension,
  PemConverter,
  SubjectAlternativeNameExtension,
  SubjectKeyIdentifierExtension,
  X509Certificate,
  X509CertificateGenerator,
} from '@peculiar/x509';
import { ADMIN_CERTIFICATE_UNIT } from '../../protocol/connection/handshake.ts';
import { belongTogether } from '../../store/node/config/load-config.ts';

export interface CertificateWithKey {
  readonly certificate: string;
  readonly key: string;
}

const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' } as const;
const DAY_MS = 86_400_000;
/**
 * Validity of certificates and their authority, in days. Nothing renews them automatically, and an
 * expired one stops a node.
 */
const VALID_DAYS = 3_650;
/**
 * New certificates are valid from one day in the past, so that machines whose clocks are slow
 * accept them.
 */
const CLOCK_TOLERANCE_MS = DAY_MS;
/**
 * Names for this machine itself. Every node certificate includes them, since a node is also called
 * from its own machine.
 */
const LOOPBACK_NAMES: readonly string[] = ['localhost', '127.0.0.1', '::1'];

export async function createCertificateAuthority(clusterName: string): Promise<CertificateWithKey> {
  const keys = await generateKeys();
  const certificate = await X509CertificateGenerator.createSelfSigned({
    name: subjectOf(`authority of ${clusterName}`),
    keys,
    signingAlgorithm: ALGORITHM,
    ...validity(),
    extensions: [
      new BasicConstraintsExtension(true, 0, true),
      new KeyUsagesExtension(KeyUsageFlags.keyCertSign | KeyUsageFlags.cRLSign, true),
      await SubjectKeyIdentifierExtension.create(keys.publicKey),
    ],
  });

  return { certificate: certificate.toString('pem'), key: await exportKey(keys.privateKey) };
}

/**
 * Extends the authority's certificate. Name and key stay, so the old and the new one vouch for the
 * same nodes.
 */
export async function renewAuthority(authority: CertificateWithKey): Promise<string> {
  const { subjectName, publicKey, extensions } = new X509Certificate(authority.certificate);
  const certificate = await X509CertificateGenerator.create({
    subject: subjectName,
    issuer: subjectName,
    publicKey,
    signingKey: await importKey(authority.key),
    signingAlgorithm: ALGORITHM,
    ...validity(),
    extensions,
  });
  return certificate.toString('pem');
}

export function isSignedBy(certificate: string | null, authority: string): boolean {
  return (
    certificate !== null &&
    new ParsedCertificate(certificate).verify(new ParsedCertificate(authority).publicKey)
  );
}

/** Whether a node can serve at `host` with this certificate. */
export function isUsable({ certificate, key }: CertificateWithKey, host: string): boolean {
  if (!belongTogether(certificate, key)) return false;
  const parsed = new ParsedCertificate(certificate);
  return (
    parsed.validToDate.getTime() > Date.now() &&
    (isIP(host) === 0 ? parsed.checkHost(host) : parsed.checkIP(host)) !== undefined
  );
}

/**
 * Issues a certificate for client and server use. It names the node, which peers check, and its
 * hosts, which clients check.
 */
export function issueNodeCertificate(
  authority: CertificateWithKey,
  node: string,
  ...hosts: readonly string[]
): Promise<CertificateWithKey> {
  const names = [
    ...new Set([node, ...hosts.map((host) => host.replace(/^\[|\]$/g, '')), ...LOOPBACK_NAMES]),
  ];
  return issue(authority, subjectOf(node), [
    new ExtendedKeyUsageExtension([ExtendedKeyUsage.serverAuth, ExtendedKeyUsage.clientAuth]),
    new SubjectAlternativeNameExtension(
      names.map((value) => ({ type: isIP(value) === 0 ? 'dns' : 'ip', value })),
    ),
  ]);
}

/**
 * Issues a certificate for a client of etcd's API. It has no alternative name, so it cannot pass
 * for a node.
 */
export function issueClientCertificate(
  authority: CertificateWithKey,
  name: string,
  isAdmin: boolean,
): Promise<CertificateWithKey> {
  const subject = [...(isAdmin ? [{ OU: [ADMIN_CERTIFICATE_UNIT] }] : []), ...subjectOf(name)];
  return issue(authority, subject, [new ExtendedKeyUsageExtension([ExtendedKeyUsage.clientAuth])]);
}

async function issue(
  authority: CertificateWithKey,
  subject: JsonName,
  uses: readonly Extension[],
): Promise<CertificateWithKey> {
  const issuer = new X509Certificate(authority.certificate);
  const keys = await generateKeys();
  const certificate = await X509CertificateGenerator.create({
    subject,
    issuer: issuer.subject,
    publicKey: keys.publicKey,
    signingKey: await importKey(authority.key),
    signingAlgorithm: ALGORITHM,
    ...validity(issuer.notAfter),
    extensions: [
      new BasicConstraintsExtension(false, undefined, true),
      new KeyUsagesExtension(KeyUsageFlags.digitalSignature, true),
      ...uses,
      await SubjectKeyIdentifierExtension.create(keys.publicKey),
      await AuthorityKeyIdentifierExtension.create(issuer),
    ],
  });

  return { certificate: certificate.toString('pem'), key: await exportKey(keys.privateKey) };
}

const subjectOf = (name: string): { readonly CN: string[] }[] => [{ CN: [name] }];

function validity(atMost?: Date): { readonly notBefore: Date; readonly notAfter: Date } {
  const end = Date.now() + VALID_DAYS * DAY_MS;
  return {
    notBefore: new Date(Date.now() - CLOCK_TOLERANCE_MS),
    notAfter: new Date(Math.min(end, atMost?.getTime() ?? end)),
  };
}

async function generateKeys(): Promise<webcrypto.CryptoKeyPair> {
  return crypto.subtle.generateKey(ALGORITHM, true, ['sign', 'verify']);
}

async function exportKey(key: webcrypto.CryptoKey): Promise<string> {
  return PemConverter.encode(await crypto.subtle.exportKey('pkcs8', key), 'PRIVATE KEY');
}

function importKey(pem: string): Promise<webcrypto.CryptoKey> {
  const [raw = new ArrayBuffer(0)] = PemConverter.decode(pem);
  return crypto.subtle.importKey('pkcs8', raw, ALGORITHM, false, ['sign']);
}
