import { fstatSync, readdirSync } from 'node:fs';

/**
 * The inode numbers of the files that this process has open. Linux and macOS both list its
 * descriptors in /dev/fd.
 */
export function listOpenInodes(): number[] {
  return readdirSync('/dev/fd').flatMap((descriptor) => {
    try {
      const stats = fstatSync(Number(descriptor));
      return stats.isFile() ? [stats.ino] : [];
    } catch {
      // The descriptor of the listing itself is already closed.
      return [];
    }
  });
}
