/** Describes tokens and authorities so that they can be compared without revealing a token. */
import { createHash, X509Certificate } from 'node:crypto';
import type { CredentialFingerprint } from '../../../protocol/calls/answers.ts';
import type { AccessToken } from '../../net/handshake-authenticator.ts';

const FINGERPRINT_DIGITS = 12;
const MAX_NAME_LENGTH = 128;
const PEM_CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;

const digest = (data: string | Buffer): string =>
  createHash('sha256').update(data).digest('hex').slice(0, FINGERPRINT_DIGITS);

/** The fingerprint of a limited token also covers its rules. */
export function fingerprintTokens(
  tokens: readonly AccessToken[],
): readonly CredentialFingerprint[] {
  return tokens.map(({ limits, name, role, token }) => ({
    kind: limits === undefined ? role : 'limited',
    name: name ?? role,
    fingerprint: digest(token + (limits?.version ?? '')),
  }));
}

/** An authority is identified by its key, which stays when its certificate is renewed. */
export function fingerprintAuthorities(
  pem: string,
  kind: 'authority' | 'etcd-authority' = 'authority',
): readonly CredentialFingerprint[] {
  return parseCertificates(pem).map(({ publicKey, subject = '' }) => ({
    kind,
    name: subject.replace(/^CN=/, '').replaceAll('\n', ', ').slice(0, MAX_NAME_LENGTH),
    fingerprint: digest(publicKey.export({ type: 'spki', format: 'der' })),
  }));
}

/** The certificates of a PEM file, without those that are damaged. */
export function parseCertificates(pem: string): readonly X509Certificate[] {
  return (pem.match(PEM_CERTIFICATE) ?? []).flatMap((block) => {
    try {
      return [new X509Certificate(block)];
    } catch {
      return [];
    }
  });
}
