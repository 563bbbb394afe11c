import { describe, expect, it, onTestFinished } from 'vitest';
import { realClock } from '../../../../src/base/clock.ts';
import {
  type CertificateWithKey,
  createCertificateAuthority,
  issueNodeCertificate,
  renewAuthority,
} from '../../../../src/hosting/system/certificates.ts';
import { NodeCredentials } from '../../../../src/store/node/config/credentials.ts';
import { createQuietLogger } from '../../../../src/store/node/log/quiet-log.ts';

// Both have one name, as after `restore` into a folder of the same name.
const ours = await createCertificateAuthority('prod');
const theirs = await createCertificateAuthority('prod');

async function filesOf(
  signer: CertificateWithKey,
  ca: string,
): Promise<NodeCredentials['current']> {
  const { certificate: cert, key } = await issueNodeCertificate(signer, 'n1', '127.0.0.1');
  return { accessTokens: [], tokens: { client: '', admin: '', peer: '' }, tls: { cert, key, ca } };
}

async function started(): Promise<NodeCredentials> {
  const credentials = new NodeCredentials(
    await filesOf(ours, ours.certificate),
    () => {},
    realClock,
  );
  onTestFinished(() => credentials.stop());
  return credentials;
}

describe('certificates that are read again', () => {
  it.each([
    ["another cluster's files", theirs, theirs.certificate, /none of the authorities/],
    ["another cluster's ca.crt", ours, theirs.certificate, /none of the authorities/],
    ['a damaged ca.crt', ours, 'text', /none of the authorities/],
    ["another cluster's node.crt", theirs, ours.certificate, /not signed by an authority/],
  ])('are refused with %s', async (_, signer, ca, message) => {
    const credentials = await started();
    const before = credentials.current;
    const files = await filesOf(signer, ca);
    expect(() => credentials.replace(files)).toThrow(message);
    expect(credentials.current).toBe(before);
  });

  it('are logged every time, although repeated lines are left out', async () => {
    const lines: string[] = [];
    const files = await filesOf(ours, ours.certificate);
    const credentials = new NodeCredentials(
      files,
      createQuietLogger((_, message) => lines.push(message), realClock.now),
      realClock,
    );
    onTestFinished(() => credentials.stop());
    for (let reload = 0; reload < 7; reload += 1) credentials.replace(files);
    expect(lines).toHaveLength(7);
  });

  it('keep their fingerprint when the authority is renewed', async () => {
    const credentials = await started();
    const before = credentials.fingerprints;
    credentials.replace(await filesOf(ours, await renewAuthority(ours)));
    expect(before).toMatchObject([{ kind: 'authority', name: 'authority of prod' }]);
    expect(credentials.fingerprints).toEqual(before);
  });

  it('may change the authority through a file with both', async () => {
    const credentials = await started();
    credentials.replace(await filesOf(ours, `${ours.certificate}\n${theirs.certificate}`));
    const [, added] = credentials.fingerprints;
    credentials.replace(await filesOf(theirs, theirs.certificate));
    expect(credentials.fingerprints).toEqual([added]);
  });
});
