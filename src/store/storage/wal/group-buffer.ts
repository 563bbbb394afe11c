import type { RaftPersistBatch } from '../../raft/effects.ts';
import {
  encodeLogRecord,
  FIRST_IN_BATCH,
  LAST_IN_BATCH,
  logRecordByteLength,
  readLogRecordHeaderChecksum,
} from './record.ts';

const MAX_IDLE_BYTES = 8 * 1_024 * 1_024;
const FIRST_BYTES = 64 * 1_024;

interface GroupPlace {
  readonly batch: number;
  readonly durableBatch: number;
  /** Header checksum of the previous log record, which the next record contains. */
  readonly chain: number;
  readonly seed: number;
}

/**
 * Encodes the batches that are synced together. The buffer is reused, since only one group is
 * written at a time.
 */
export class GroupBuffer {
  #bytes = Buffer.allocUnsafe(FIRST_BYTES);
  /**
   * `#commitHint`: the commit index that is written to the log records. `#commitKnown`: the newest
   * known commit index. All entries of a batch must be above the commit index in its records.
   */
  #commitHint: number;
  #commitKnown: number;

  constructor(commitHint: number) {
    this.#commitHint = commitHint;
    this.#commitKnown = commitHint;
  }

  size(batches: readonly RaftPersistBatch[]): number {
    let bytes = 0;
    for (const { entries } of batches) {
      for (const entry of entries) bytes += logRecordByteLength(entry);
    }
    return bytes;
  }

  /**
   * Encodes all entries as one batch of records. The next group continues with the returned
   * `chain`.
   */
  encode(
    batches: readonly RaftPersistBatch[],
    place: GroupPlace,
  ): { readonly bytes: Buffer; readonly chain: number } {
    const { batch, durableBatch, seed } = place;
    this.#fit(this.size(batches));
    let left = countEntries(batches);
    let at = 0;
    let flags = FIRST_IN_BATCH;
    let previous = place.chain;
    for (const { entries, commit } of batches) {
      this.#commitKnown = Math.max(this.#commitKnown, commit);
      const before = (entries[0]?.index ?? 0) - 1;
      this.#commitHint = Math.max(this.#commitHint, Math.min(this.#commitKnown, before));
      for (const entry of entries) {
        left -= 1;
        if (left === 0) flags |= LAST_IN_BATCH;
        const end = encodeLogRecord(
          this.#bytes,
          at,
          entry,
          { batch, flags, previous, durableBatch, commitHint: this.#commitHint },
          seed,
        );
        previous = readLogRecordHeaderChecksum(this.#bytes, at);
        flags = 0;
        at = end;
      }
    }

    return { bytes: this.#bytes.subarray(0, at), chain: previous };
  }

  #fit(bytes: number): void {
    if (bytes <= this.#bytes.length) {
      if (this.#bytes.length > MAX_IDLE_BYTES && bytes < FIRST_BYTES) {
        this.#bytes = Buffer.allocUnsafe(FIRST_BYTES);
      }
      return;
    }
    this.#bytes = Buffer.allocUnsafe(Math.max(bytes, this.#bytes.length * 2));
  }
}

function countEntries(batches: readonly RaftPersistBatch[]): number {
  return batches.reduce((count, { entries }) => count + entries.length, 0);
}
