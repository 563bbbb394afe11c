/**
 * How a node reads its small files, and looks at those that its storage writes. Errors have the
 * codes of node:fs.
 */
import { existsSync, readFileSync } from 'node:fs';
import { open, stat } from 'node:fs/promises';

export interface FileReader {
  exists(path: string): boolean;
  /** Blocks, so it is for small files at the start of a node. */
  read(path: string): Buffer;
  /** `inode` tells a file from another one that has taken its name. */
  stat(path: string): Promise<{ readonly inode: string; readonly sizeBytes: number }>;
  /** Bytes beyond the end of the file are zeros. */
  readAt(path: string, position: number, count: number): Promise<Buffer>;
}

export const realFiles: FileReader = {
  exists: existsSync,
  read: (path) => readFileSync(path),
  stat: async (path) => {
    const { dev, ino, size } = await stat(path, { bigint: true });
    return { inode: `${dev}:${ino}`, sizeBytes: Number(size) };
  },
  readAt: async (path, position, count) => {
    const handle = await open(path, 'r');
    try {
      return (await handle.read(Buffer.alloc(count), 0, count, position)).buffer;
    } finally {
      await handle.close();
    }
  },
};
