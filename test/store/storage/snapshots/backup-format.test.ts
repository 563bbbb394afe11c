import { describe, expect, it, vi } from 'vitest';
import { asRevision, asWallClockTime } from '../../../../src/base/brand.ts';
import { bytesToText } from '../../../../src/base/byte-text.ts';
import type { KeyValue } from '../../../../src/protocol/keys/key-value.ts';
import type { KvMachine } from '../../../../src/store/kv/machine.ts';
import { SnapshotRestorer } from '../../../../src/store/kv/snapshot.ts';
import { SnapshotChunkEncoder } from '../../../../src/store/kv/snapshot-records.ts';
import {
  BackupEncoder,
  BackupVerifier,
} from '../../../../src/store/storage/snapshots/backup-format.ts';

const version = { createRevision: asRevision(3), modRevision: asRevision(5), version: 2 };
const picture = bytesToText(
  Uint8Array.of(0x89, 0x50, 0x4e, 0x47, 0x0d, 0x0a, 0x1a, 0x0a, 0x00, 0xff),
);
const KEYS: readonly KeyValue[] = [
  { key: 'lock', value: 'n1', ...version, lease: 9 },
  { key: 'member', value: 'n2', ...version, lease: 4 },
  { key: 'picture', value: picture, ...version },
  { key: 'text', value: 'é', ...version },
];

function restored(keys: readonly KeyValue[], leaseTtlsMs?: ReadonlyMap<number, number>) {
  const encoder = new BackupEncoder(asRevision(7), asWallClockTime(1_700_000_000_000));
  const begin = [encoder.begin(), encoder.add(keys)];
  const { bytes, keysHash } = encoder.end(leaseTtlsMs);
  const restorer = new SnapshotRestorer();
  const verifier = new BackupVerifier((chunk) => restorer.add(chunk));
  for (const part of [...begin, bytes]) verifier.push(part);
  const description = verifier.end();
  expect(description.keysHash).toBe(keysHash);
  const { sessions, stateHash: hash } = description;
  const machine: KvMachine = restorer.finish({ keys: description.keys, sessions, hash });
  return { machine, description };
}

describe('a backup', () => {
  it('holds values of any bytes, and the leases with which its keys end', () => {
    const { machine, description } = restored(KEYS, new Map([[9, 30_000]]));
    expect(KEYS.map(({ key }) => machine.get(key))).toEqual(KEYS);
    // Lease 4 has ended since the revision of the backup.
    expect(
      [...machine.leases.values()].map(({ id, ttlMs, keys }) => [id, ttlMs, [...keys]]),
    ).toEqual([
      [4, 1_000, ['member']],
      [9, 30_000, ['lock']],
    ]);
    expect(description.leases).toBe(2);
  });

  it('is refused if a key was lost before the checksums were computed', () => {
    using _losesKey = vi
      .spyOn(SnapshotChunkEncoder.prototype, 'key')
      .mockImplementationOnce(() => {});
    expect(() => restored(KEYS)).toThrow('its content does not match its footer');
  });
});
