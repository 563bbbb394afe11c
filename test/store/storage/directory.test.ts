import { expect, it, vi } from 'vitest';
import { writeFileAtomically } from '../../../src/store/storage/directory.ts';
import type { Disk, DiskFile } from '../../../src/store/storage/disk.ts';

it('closes a file that it could not write, since a node on a full disk tries again and again', () => {
  const full = new Error('ENOSPC');
  const close = vi.fn<DiskFile['close']>((done) => done(null));
  const file: Partial<DiskFile> = { write: (_bytes, _at, done) => done(full), close };
  const disk: Partial<Disk> = { create: (_path, done) => done(null, file as DiskFile) };
  const done = vi.fn();
  writeFileAtomically(disk as Disk, '/data', 'file', Buffer.from('text'), done);
  expect([close.mock.calls.length, done.mock.calls[0]?.[0]]).toEqual([1, full]);
});
