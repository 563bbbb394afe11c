import { systemErrorCodeOf } from '../../base/cluster-error.ts';

/** Errors of a node's disk or of its data files. The message names the file and the next step. */
export type StorageErrorKind = 'corrupt' | 'suspect' | 'vote' | 'version' | 'full' | 'io' | 'locked' | 'foreign';

const WAY_OUT =
  'restore the directory from a backup, or start the node once with --accept-data-loss: its log then ends before this place, and the rest is kept in quarantine/.';

const NEXT_STEP: Readonly<Record<StorageErrorKind, string>> = {
  corrupt: `Nothing was changed, and no other node can give this one back what it lost: ${WAY_OUT}`,
  suspect: `Nothing was changed. It is unknown whether these bytes were ever acknowledged: ${WAY_OUT}`,
  vote: 'Nothing was changed. Restore the directory from a backup of exactly this state: with an older one, this node could vote twice in one term. Only a single-node cluster may start with --accept-data-loss instead.',
  version: 'Start the node with the version of this program that wrote it.',
  full: 'Free some space, then start the node again: what it acknowledged is kept.',
  io: 'Look at the disk and the rights of the directory, then start the node again: it reads everything back before it answers.',
  locked: 'Stop the other process first, or use another directory.',
  foreign: 'Point the node at its own directory.',
};

interface StorageErrorParts {
  readonly kind: StorageErrorKind;
  readonly file: string;
  /** Offset of the problem in the file, in bytes; null if the whole file is affected. */
  readonly offset: number | null;
  readonly detail: string;
}

/**
 * An error of the disk or its files, after which a node's storage must not be used. The failed operation is never retried, since
 * the kernel may mark pages clean after a failed sync (ATC'20).
 */
export class StorageError extends Error {
  override readonly name: string = 'StorageError';
  readonly kind: StorageErrorKind;
  readonly file: string;
  readonly offset: number | null;
  readonly detail: string;

  constructor({ kind, file, offset, detail }: StorageErrorParts) {
    super(`${file}${offset === null ? '' : ` at byte ${offset}`}: ${detail}. ${NEXT_STEP[kind]}`);
    this.kind = kind;
    this.file = file;
    this.offset = offset;
    this.detail = detail;
  }
}

/** Disk full, user quota exceeded, or maximum file size reached. */
const NO_ROOM: readonly string[] = ['ENOSPC', 'EDQUOT', 'EFBIG'];

export function toStorageError(error: Error, file: string): StorageError {
  if (error instanceof StorageError) return error;
  const code = systemErrorCodeOf(error) ?? '';
  const kind = NO_ROOM.includes(code) ? 'full' : 'io';
  const detail = code === 'ELOOP' ? 'it is a symbolic link, which is refused' : error.message;
  return new StorageError({ kind, file, offset: null, detail });
}
