/**
 * Refuses writes before the data takes so much memory that the process dies. All nodes hold the
 * same data, so a memory limit that kills one would kill them all. Reads and deletes continue. Only
 * the leader checks this, before it appends a write to its log; entries in the log are applied
 * everywhere.
 */

import { formatByteSize } from '../../base/text/byte-size.ts';
import type { StorageLimitWarning } from '../../protocol/status/status.ts';

/**
 * Share of a memory limit above which writes are refused. The rest is for reads, deletes and
 * snapshots.
 */
export const REFUSE_RATIO = 0.85;
/** The same while the history is giving way, which takes a moment. */
const FREEING_REFUSE_RATIO = 0.9;
/**
 * Share of the amount at which writes are refused. Once the data has reached it, the node warns.
 */
const WARN_RATIO = 0.8;
export const MEMORY_WARNING_SHARE = WARN_RATIO * REFUSE_RATIO;
/** Below this share of each limit, a node has memory to spare. */
const SPARE_RATIO = 0.5;
/**
 * Milliseconds for which a measurement of the process's memory is used before a new one is made.
 */
const MAX_AGE_MS = 100;

export interface MemoryLimitUsage {
  /** Name of the memory limit for messages, such as `the memory of this machine`. */
  readonly limit: string;
  readonly usedBytes: number;
  readonly limitBytes: number;
  /** Only the data count toward the size of a file. */
  readonly isFileSize?: boolean;
}

export const shareOf = ({ usedBytes, limitBytes }: MemoryLimitUsage): number =>
  usedBytes / Math.max(1, limitBytes);

export function findWorstUse(uses: readonly MemoryLimitUsage[]): MemoryLimitUsage | null {
  return uses.toSorted((a, b) => shareOf(b) - shareOf(a))[0] ?? null;
}

export function findFreeBytes(uses: readonly MemoryLimitUsage[]): number {
  return Math.min(
    ...uses
      .filter(({ isFileSize }) => isFileSize !== true)
      .map(({ limitBytes, usedBytes }) => limitBytes - usedBytes),
  );
}

export function describeMemoryUse(
  id: string,
  { limit, limitBytes, usedBytes }: MemoryLimitUsage,
): string {
  return `${id} uses ${formatByteSize(usedBytes)} of ${formatByteSize(limitBytes)}, ${limit}`;
}

export interface StorageGrowthGuardOptions {
  readonly id: string;
  /**
   * Maximum size of the stored data in bytes, beyond which writes are refused; null for no quota.
   */
  readonly quotaBytes: number | null;
  readonly now: () => number;
  readonly readMemory: (dataBytes: number) => readonly MemoryLimitUsage[];
  /** Default: never. */
  readonly isFreeingMemory?: () => boolean;
  /**
   * Called when the node begins to warn of a full quota or memory, begins to refuse writes, or when
   * both are over (null).
   */
  readonly onChange: (shortage: StorageLimitWarning | null) => void;
}

export class GrowthGuard {
  readonly #options: StorageGrowthGuardOptions;
  #readAt = Number.NEGATIVE_INFINITY;
  #memory: StorageLimitWarning | null = null;
  #reported = '';

  constructor(options: StorageGrowthGuardOptions) {
    this.#options = options;
  }

  get quotaBytes(): number | null {
    return this.#options.quotaBytes;
  }

  refuses(dataBytes: number): boolean {
    return this.shortage(dataBytes)?.refusesWrites === true;
  }

  hasSpareMemory(dataBytes: number): boolean {
    return this.#options.readMemory(dataBytes).every((use) => shareOf(use) < SPARE_RATIO);
  }

  /**
   * Returns whether the stored data has nearly or completely used up the quota or the memory; null
   * if neither is the case.
   */
  shortage(dataBytes: number): StorageLimitWarning | null {
    const quota = this.#checkQuota(dataBytes);
    const shortage = quota?.refusesWrites === true ? quota : this.#checkMemory(dataBytes, quota);
    const state = shortage === null ? '' : String(shortage.refusesWrites);
    if (state !== this.#reported) {
      this.#reported = state;
      this.#options.onChange(shortage);
    }
    return shortage;
  }

  #checkQuota(dataBytes: number): StorageLimitWarning | null {
    const { id, quotaBytes } = this.#options;
    if (quotaBytes === null || dataBytes < WARN_RATIO * quotaBytes) return null;
    const refusesWrites = dataBytes >= quotaBytes;
    return {
      refusesWrites,
      kind: 'quota',
      detail: `The data of ${id} uses ${formatByteSize(dataBytes)} of a quota of ${formatByteSize(quotaBytes)}`,
    };
  }

  /**
   * Returns the shortage of memory if it is so severe that writes are refused. Else returns
   * `otherwise` (the shortage of the quota), or the milder shortage of memory if `otherwise` is
   * null.
   */
  #checkMemory(
    dataBytes: number,
    otherwise: StorageLimitWarning | null,
  ): StorageLimitWarning | null {
    const now = this.#options.now();
    if (now - this.#readAt >= MAX_AGE_MS) {
      this.#readAt = now;
      this.#memory = this.#measureMemory(dataBytes);
    }
    return this.#memory?.refusesWrites === true ? this.#memory : (otherwise ?? this.#memory);
  }

  #measureMemory(dataBytes: number): StorageLimitWarning | null {
    const { id, isFreeingMemory, readMemory } = this.#options;
    const worst = findWorstUse(readMemory(dataBytes));
    if (worst === null || shareOf(worst) < MEMORY_WARNING_SHARE) return null;

    const ratio =
      worst.isFileSize !== true && isFreeingMemory?.() === true
        ? FREEING_REFUSE_RATIO
        : REFUSE_RATIO;

    return {
      refusesWrites: shareOf(worst) >= ratio,
      kind: 'memory',
      ...(worst.isFileSize === true && { isFileSize: true }),
      detail: describeMemoryUse(id, worst),
    };
  }
}
