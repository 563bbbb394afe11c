/** Measures the free space and inodes of a file system. */
import { statfs } from 'node:fs/promises';
import type { DiskSpace } from '../../../protocol/status/status.ts';
import { blockBytesOf } from '../../storage/node-disk.ts';

export async function measureSpace(dir: string): Promise<DiskSpace | undefined> {
  const found = await statfs(dir).catch(() => null);
  if (found === null || found.blocks === 0) return undefined;
  const { bavail, bfree, blocks, ffree, files } = found;
  const blockBytes = blockBytesOf(found);
  const inodes = files > 0 && { freeInodes: ffree, totalInodes: files };
  return {
    dir,
    freeBytes: bavail * blockBytes,
    totalBytes: (blocks - bfree + bavail) * blockBytes,
    ...inodes,
  };
}
