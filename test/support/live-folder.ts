/**
 * Copies and deletes the folder of a running node. Even an idle node replaces small files at any
 * moment, by renaming a draft that ends in `.tmp`. A plain recursive copy or deletion fails if a
 * draft appears or disappears meanwhile.
 */
import { cpSync, existsSync, renameSync, rmSync } from 'node:fs';

/**
 * Leaves out the drafts, which a node ignores when it starts, and the lock, whose socket cannot be
 * copied.
 */
export function copyLiveFolder(from: string, to: string): void {
  cpSync(from, to, {
    recursive: true,
    filter: (path) => !path.endsWith('.tmp') && !path.includes('.node.lock'),
  });
}

/** The folder first moves to a name that the node does not know. */
export function removeLiveFolder(path: string): void {
  const doomed = `${path}.removed`;
  renameSync(path, doomed);
  // A rename that had already begun can still finish, and `rmSync` returns early when it misses a
  // file.
  while (existsSync(doomed)) rmSync(doomed, { recursive: true, maxRetries: 3 });
}
