/** The earlier versions of a key, and the limits on how many a store keeps. */
import type { LogIndex, Revision, WallClockTime } from '../../base/brand.ts';
import { historyUnitsFor } from '../../base/limits.ts';
import type { KeyValue } from './key-value.ts';

/**
 * Origin of a change to a key: index of the log entry that made it, the leader's wall-clock time,
 * and the client's session (null without one).
 */
export interface KeyChangeOrigin {
  readonly index: LogIndex;
  readonly time: WallClockTime;
  readonly session: number | null;
}

/**
 * A version of a key, or its deletion. `origin` is null if the history has dropped the change that
 * wrote this version.
 */
export type KeyVersion<Value = string> =
  | {
      readonly type: 'put';
      readonly revision: Revision;
      readonly kv: KeyValue<Value>;
      readonly origin: KeyChangeOrigin | null;
    }
  | {
      readonly type: 'delete';
      readonly revision: Revision;
      readonly key: string;
      readonly origin: KeyChangeOrigin;
    };

export interface HistoryResult<Value = string> {
  /** Versions of the key that the history still has, newest first. */
  readonly versions: readonly KeyVersion<Value>[];
  /**
   * Whether the history has older versions of the key. For the next page, pass the revision of the
   * last version as `before`.
   */
  readonly more: boolean;
  /** The oldest revision at which the store can be read. */
  readonly compactedBelow: Revision;
  readonly revision: Revision;
}

export interface RevisionHistoryLimits {
  /**
   * Beyond this many changes, the oldest revisions are dropped. Only the newest revision alone may
   * have more.
   */
  readonly changes: number;
  /** The same for the UTF-16 units of the keys, the written values and the replaced values. */
  readonly units: number;
}

export function historyLimitsFor(changes: number): RevisionHistoryLimits {
  return { changes, units: historyUnitsFor(changes) };
}
