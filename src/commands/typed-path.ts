/** Paths that a user types in the console or the shell, where no system shell has expanded them. */

import { homedir } from 'node:os';
import { sep } from 'node:path';
import { errorMessageOf, systemErrorCodeOf } from '../base/cluster-error.ts';

export const expandHome = (path: string): string =>
  ['~', '~/', `~${sep}`].includes(path.slice(0, 2)) ? homedir() + path.slice(1) : path;

const WRITE_PROBLEMS: Readonly<Record<string, string>> = {
  ENOENT: 'its folder does not exist',
  ENOTDIR: 'a part of its path is not a folder',
  EISDIR: 'it is a folder',
  EEXIST: 'it exists',
  EACCES: 'permission is denied',
  EROFS: 'the file system is read-only',
  ENOSPC: 'the disk is full',
  ENAMETOOLONG: 'its name is too long',
};

/**
 * Says why a file cannot be written. The system's own message may name a temporary file instead.
 */
export const describeWriteError = (error: unknown): string =>
  WRITE_PROBLEMS[systemErrorCodeOf(error) ?? ''] ?? errorMessageOf(error);
