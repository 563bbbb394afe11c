/**
 * Reads the whole file of `import --prune`. A missing record would delete its key, so anything
 * doubtful refuses the file.
 */

import { formatByteSize } from '../../base/text/byte-size.ts';
import { formatWithCommas } from '../../base/text/wording.ts';
import { UsageError } from '../../base/usage-error.ts';
import type { Dialect } from '../../cluster/driver.ts';
import { MAX_PLAN_BYTES } from '../keys/change/plan.ts';
import { excerpt, type ImportRecord, type Place } from './formats/items.ts';
import type { ImportReader } from './import-reader.ts';
import { describeBad, Tally } from './tally.ts';

/** Each record counts with this much more than its key and value. */
export const RECORD_OVERHEAD_BYTES = 256;

export interface PruneRecords {
  /** The values by their whole keys. */
  readonly records: ReadonlyMap<string, string>;
  readonly tally: Tally;
}

export async function readPruneRecords(
  reader: ImportReader,
  dialect: Dialect | undefined,
  signal: AbortSignal,
): Promise<PruneRecords> {
  const records = new Map<string, string>();
  const tally = new Tally(false, () => {});
  let bytes = 0;
  for await (const batch of reader.items(dialect)) {
    for (const item of batch) {
      tally.add(item);
      // An interruption cuts the last record short.
      if (signal.aborted) break;
      refuseIfIncomplete(tally);
      if (item.type !== 'record') continue;
      refuseLease(item);
      bytes += item.key.length + item.value.length + RECORD_OVERHEAD_BYTES;
      if (bytes > MAX_PLAN_BYTES) {
        throw new UsageError(
          `the records need more than ${formatByteSize(MAX_PLAN_BYTES)} of memory, which is the limit of --prune`,
          {
            next: 'split the file by prefix, or import it without --prune',
          },
        );
      }
      records.set(item.key, item.value);
    }
  }

  if (signal.aborted) throw new Error('interrupted; nothing was written');
  if (records.size === 0) {
    throw new Error(
      'the file holds no records, so nothing was written; to delete all keys of a prefix, use del --prefix',
    );
  }

  return { records, tally };
}

function refuseIfIncomplete({ stoppedBy }: Tally): void {
  const result = '--prune needs every record, so nothing was written';
  if (stoppedBy !== null) throw new Error(`${describeBad(stoppedBy)}; ${result}`);
}

function refuseLease({ key, line, lease, ttlMs }: ImportRecord & Place): void {
  if (lease === undefined && ttlMs === undefined) return;
  throw new UsageError(
    `line ${formatWithCommas(line)}: the key ${excerpt(key)} has ${lease === undefined ? 'a time to live' : 'a lease'}, and --prune writes no such keys`,
    { next: 'export with --skip-leased, or import the file without --prune' },
  );
}
