import { LIMITS } from '../../base/limits.ts';
import type { RevisionHistoryLimits } from '../../protocol/keys/history.ts';
import type { ClientSessionLimits } from '../kv/session-table.ts';
import type { Disk } from './disk.ts';
import { DiskFullRetry, type RetryDelayScheduler } from './disk-full-retry.ts';
import { StorageReserve } from './reserve.ts';
import type { StorageOwner } from './wal/segment.ts';
import type { LogSegmentSizeLimits } from './wal/segment-writer.ts';

/** Zeros that are written ahead of the log's end, so that most writes need not extend the file. */
export const LOG_PREALLOCATION_BYTES = 1_024 * 1_024;

export interface DirectoryOptions {
  readonly limits?: Partial<LogSegmentSizeLimits>;
  /**
   * Delays the next attempt to write to a full disk. Default: no retries; a full disk is an error.
   */
  readonly pause?: RetryDelayScheduler;
  /** Delays the next check whether the disk is full. Default: no checks. */
  readonly watchPause?: RetryDelayScheduler;
  /** Whether a full disk is tested for `takesDeletes`. Default: false. */
  readonly probesRoom?: boolean;
  /**
   * Disk space reserved for storing votes, which copy-on-write file systems need. Default: none.
   */
  readonly reserveBytes?: number;
  /** Delay from a sync of the log to the write of the durable mark. Default: none. */
  readonly markPause?: RetryDelayScheduler;
  readonly onProgress?: (progress: StorageOpenProgress) => void;
  /** Called after each sync of the log, with its duration. */
  readonly onSync?: (milliseconds: number) => void;
  readonly sessionLimits?: ClientSessionLimits;
  /** Default: the whole stored history is loaded. */
  readonly historyLimits?: RevisionHistoryLimits;
  /**
   * Number of log entries before the newest snapshot that are read, for followers that lag a
   * little.
   */
  readonly tailEntries?: number;
  /** Measures the memory that the process can still use. Default: no limit. */
  readonly freeMemoryBytes?: () => number;
}

export type DirectoryContext = Readonly<ReturnType<typeof createContext>>;

export function createContext(
  disk: Disk,
  dir: string,
  identity: StorageOwner,
  options: DirectoryOptions,
) {
  return {
    disk,
    dir,
    walDir: `${dir}/wal`,
    snapDir: `${dir}/snap`,
    identity,
    sizes: {
      segmentBytes: LIMITS.segmentBytes,
      aheadBytes: LOG_PREALLOCATION_BYTES,
      ...options.limits,
    },
    room: new DiskFullRetry(options.pause ?? null, options.watchPause ?? null),
    reserve: new StorageReserve(disk, dir, options.reserveBytes ?? 0),
    probesRoom: options.probesRoom === true,
    markPause: options.markPause ?? null,
    onProgress: options.onProgress ?? (() => {}),
    onSync: options.onSync,
    sessionLimits: options.sessionLimits,
    historyLimits: options.historyLimits,
    tailEntries: options.tailEntries ?? LIMITS.logTailKept,
    freeMemoryBytes: options.freeMemoryBytes ?? (() => Number.POSITIVE_INFINITY),
  };
}

/**
 * Progress of opening a node's data directory: the newest snapshot is read first, then the log.
 * `nothing`: the directory is new and is being created.
 */
export type StorageOpenProgress =
  | { readonly reading: 'nothing'; readonly steps: number; readonly of: number }
  | { readonly reading: 'snapshot'; readonly file: string; readonly readBytes: number }
  | { readonly reading: 'log'; readonly segments: number; readonly bytes: number };
