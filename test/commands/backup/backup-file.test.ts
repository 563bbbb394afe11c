import { Readable } from 'node:stream';
import { gzipSync } from 'node:zlib';
import { expect, it } from 'vitest';
import { asRevision, asWallClockTime } from '../../../src/base/brand.ts';
import { loadBackupFile, verifyBackupFile } from '../../../src/commands/backup/backup-file.ts';
import { BackupEncoder } from '../../../src/store/storage/snapshots/backup-format.ts';

it('says which folders can be restored', async () => {
  await expect(
    loadBackupFile(import.meta.dirname, { input: Readable.from([]), err: process.stderr }),
  ).rejects.toMatchObject({
    name: 'UsageError',
    next: expect.stringContaining('data folder'),
  });
});

it('reads a gzipped backup that arrives byte by byte, and refuses a truncated one', async () => {
  const encoder = new BackupEncoder(asRevision(7), asWallClockTime(0));
  const plain = Buffer.concat([encoder.begin(), encoder.end().bytes]);
  const bytes = [...gzipSync(plain)].map((byte) => Buffer.of(byte));
  const forwarded: Buffer[] = [];
  const found = await verifyBackupFile(
    '-',
    { input: Readable.from(bytes), err: process.stderr },
    async (part) => void forwarded.push(part),
  );

  expect([found.revision, Buffer.concat(forwarded)]).toEqual([7, plain]);
  await expect(
    loadBackupFile('-', { input: Readable.from(bytes.slice(0, -4)), err: process.stderr }),
  ).rejects.toThrow('gzip: unexpected end of file');
});

it.each([
  ['zstd', '\x28\xb5\x2f\xfd'],
  ['xz', '\xfd7zXZ\0'],
  ['bzip2', 'BZh91AY&SY'],
])('names %s', async (name, head) => {
  await expect(
    verifyBackupFile('-', {
      input: Readable.from([Buffer.from(head, 'latin1')]),
      err: process.stderr,
    }),
  ).rejects.toThrow(`compressed with ${name}`);
});
