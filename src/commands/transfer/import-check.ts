/** Reads a file to its end before an import writes anything. */
import type { ProgressDisplay } from '../command.ts';
import type { Batches, Item } from './formats/items.ts';
import { RECORD_OVERHEAD_BYTES } from './prune-records.ts';
import type { Tally } from './tally.ts';

/** The records of a small file stay in memory. A larger file is read a second time. */
export const MAX_HELD_BYTES = 32 * 2 ** 20;

export interface ImportInput {
  readonly batches: Batches;
  /** The number of records, bad ones included; null for a pipe. */
  readonly total: number | null;
}

/** Gives the tally the problem at which the import would stop. There is then nothing to write. */
export async function checkFile(
  read: () => Batches,
  tally: Tally,
  progress: ProgressDisplay,
  signal: AbortSignal,
): Promise<ImportInput> {
  const held: (readonly Item[])[] = [];
  let bytes = 0;
  let total = 0;
  for await (const batch of read()) {
    // An interruption cuts the last record short.
    if (signal.aborted) break;
    for (const item of batch) {
      if (item.type === 'problem' && tally.stopsAt(item)) {
        tally.read = total;
        tally.add(item);
        return { batches: [], total };
      }
      total += item.type === 'note' ? 0 : 1;
      bytes += RECORD_OVERHEAD_BYTES;
      bytes += item.type === 'record' ? item.key.length + item.value.length : 0;
    }

    if (bytes > MAX_HELD_BYTES) held.length = 0;
    else held.push(batch);
    progress.update({ done: 0, total: null, count: total, noun: 'records checked' });
  }

  return { batches: bytes > MAX_HELD_BYTES && !signal.aborted ? read() : held, total };
}
