/** Room for votes on a file system that writes nothing in place. */
import { describe, expect, it } from 'vitest';
import type { ErrorFirstCallback } from '../../../src/store/replica/ports.ts';
import {
  CrashableMemoryDisk,
  createSimFileSystemError,
} from '../../../src/store/storage/memory/memory-disk.ts';
import { DISK_RESERVE_FILE_NAME, StorageReserve } from '../../../src/store/storage/reserve.ts';

const SIZE = 64 * 1_024;

/** Every write needs free blocks; all of them are in the reserve. */
function copyOnWrite() {
  const disk = new CrashableMemoryDisk();
  disk.makeDir('/data', () => {});
  disk.run();
  const reserve = new StorageReserve(disk, '/data', SIZE);
  reserve.open();
  disk.run();
  const held = (): number => disk.peek(`/data/${DISK_RESERVE_FILE_NAME}`).length;

  /** What others take as soon as it is free. */
  let taken = 0;
  disk.fault = (operation) =>
    operation === 'write' && held() + taken >= SIZE ? createSimFileSystemError('ENOSPC') : null;
  const write = (bytes: number): string => {
    let outcome = 'none';
    const step = (done: ErrorFirstCallback): void => {
      const fits = held() + taken + bytes <= SIZE;
      if (fits) taken += bytes;
      done(fits ? null : createSimFileSystemError('ENOSPC'));
    };
    reserve.attempt(step, (error) => {
      outcome = error === null ? 'ok' : 'full';
    });
    disk.run();
    return outcome;
  };

  return { held, write };
}

describe('a reserve', () => {
  it('gives its room to small writes, and takes back what they leave', () => {
    const { held, write } = copyOnWrite();
    expect(held()).toBe(SIZE);
    for (let i = 0; i < 3; i += 1) expect(write(4_096)).toBe('ok');
    expect(held()).toBeGreaterThan(SIZE / 2);
    expect(write(SIZE)).toBe('full');
    expect(write(4_096)).toBe('ok');
  });
});
