/**
 * The memory that a replica's log and history take, and the means to reduce it. `MemoryTrimmer`
 * decides when.
 */
import type { Revision } from '../../base/brand.ts';
import type { ReplicaParts } from './parts.ts';

export interface Retention {
  readonly dataBytes: number;
  readonly logBytes: number;
  readonly historyBytes: number;
  limitLog(bytes: number): void;
  /** Takes a snapshot, and keeps no entry before it. */
  replaceLog(): void;
  /** Returns the oldest revision that can still be read. */
  limitHistory(bytes: number): Revision;
}

export function createRetention(
  { core, snapshotter, state }: ReplicaParts,
  schedule: () => void,
): Retention {
  return {
    get dataBytes() {
      return state.machine.dataBytes;
    },
    get logBytes() {
      return core.logBytes;
    },
    get historyBytes() {
      return state.machine.history.bytes;
    },
    limitLog: (bytes) => {
      snapshotter.limitLog(bytes);
      schedule();
    },
    replaceLog: () => {
      snapshotter.replaceLog();
      schedule();
    },
    limitHistory: (bytes) => {
      state.limitHistory(bytes);
      return state.machine.compactedBelow;
    },
  };
}
