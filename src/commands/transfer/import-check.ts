/** Reads a file to its end before an import writes anything. */
import type { ProgressDisplay } from '../command.ts';
import type { Batches, Item } from './formats/items.ts';
import { RECORD_OVERHEAD_BYTES } from './prune-records.ts';
import type { Tally } from './tally.ts';

/** Even a small file has more records than this if they are short, or aliases of YAML. */
const MAX_HELD_BYTES = 32 * 2 ** 20;

export interface ImportInput {
  readonly batches: Batches;
  /** The number of records, bad ones included; null for a pipe. */
  readonly total: number | null;
}

/**
 * Gives the tally the problem at which the import would stop; there is then nothing to write. The
 * records of a small file stay in memory, and any other file is read a second time.
 */
export async function checkFile(
  { read, isSmall }: { readonly read: () => Batches; readonly isSmall: boolean },
  tally: Tally,
  progress: ProgressDisplay,
  signal: AbortSignal,
): Promise<ImportInput> {
  let held: (readonly Item[])[] | null = isSmall ? [] : null;
  let bytes = 0;
  let total = 0;
  for await (const batch of read()) {
    // An interruption cuts the last record short.
    if (signal.aborted) return { batches: [], total };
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

    if (bytes > MAX_HELD_BYTES) held = null;
    held?.push(batch);
    progress.update({ done: 0, total: null, count: total, noun: 'records checked' });
  }

  return { batches: held ?? read(), total };
}
