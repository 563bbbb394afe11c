import type { ClientSessionLimits } from '../kv/sessions.ts';
import type { Disk } from './disk.ts';
import type { DiskFullRetry, RetryDelayScheduler } from './disk-full-retry.ts';
import type { DiskSpaceReserve } from './reserve.ts';
import type { StorageOwner } from './wal/segment.ts';
import type { LogSegmentSizeLimits } from './wal/segment-writer.ts';

/** What all steps of opening a node's data directory need. */
export interface DataDirectoryOpenContext {
  readonly disk: Disk;
  readonly dir: string;
  readonly walDir: string;
  readonly snapDir: string;
  readonly identity: StorageOwner;
  readonly sizes: LogSegmentSizeLimits;
  readonly room: DiskFullRetry;
  readonly reserve: DiskSpaceReserve;
  readonly probesRoom?: boolean;
  readonly markPause: RetryDelayScheduler | null;
  readonly sessionLimits: ClientSessionLimits | undefined;
  /** Number of log entries before the newest snapshot that are read, for followers that lag a little. */
  readonly tailEntries: number;
  readonly onSync: ((milliseconds: number) => void) | undefined;
  /** Called while the data directory is being read, so that the progress can be displayed. */
  readonly onProgress: (progress: StorageOpenProgress) => void;
}

/**
 * Progress of opening a node's data directory: the newest snapshot is read first, then the log. `nothing`: the directory is new
 * and is being created.
 */
export type StorageOpenProgress =
  | { readonly reading: 'nothing'; readonly steps: number; readonly of: number }
  | { readonly reading: 'snapshot'; readonly file: string; readonly readBytes: number }
  | { readonly reading: 'log'; readonly segments: number; readonly bytes: number };
