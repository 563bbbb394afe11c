/**
 * Reads the whole file of `import --prune`. A missing record would delete its key, so anything
 * doubtful refuses the file.
 */

import { formatByteSize } from '../../base/text/byte-size.ts';
import { formatWithCommas } from '../../base/text/wording.ts';
import { UsageError } from '../../base/usage-error.ts';
import type { Dialect } from '../../cluster/driver.ts';
import { MAX_PLAN_BYTES } from '../keys/change/plan.ts';
import type { CliCommandInvocation } from '../terminal/io.ts';
import { repeatLine } from '../terminal/repeat-line.ts';
import { excerpt, type ImportRecord, type Place } from './formats/items.ts';
import type { ImportReader } from './import-reader.ts';
import { describeBad, Tally } from './tally.ts';

/** Each record counts with this much more than its key and value. */
export const RECORD_OVERHEAD_BYTES = 256;

type Invocation = CliCommandInvocation<'import'>;

export interface PruneRecords {
  /** The values by their whole keys. */
  readonly records: ReadonlyMap<string, string>;
  readonly tally: Tally;
}

export async function readPruneRecords(
  invocation: Invocation,
  reader: ImportReader,
  dialect: Dialect | undefined,
  signal: AbortSignal,
): Promise<PruneRecords> {
  const records = new Map<string, string>();
  const tally = new Tally(false, () => {});
  let bytes = 0;
  let first: (ImportRecord & Place) | null = null;
  for await (const batch of reader.items(false, dialect)) {
    for (const item of batch) {
      tally.add(item);
      // An interruption cuts the last record short.
      if (signal.aborted) break;
      refuseIfIncomplete(tally);
      if (item.type !== 'record') continue;
      first ??= item;
      checkRecord(invocation, item);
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
  if (first === null) {
    throw new Error(
      'the file holds no records, so nothing was written; to delete all keys of a prefix, use del --prefix',
    );
  }

  // With --flatten, one section among others may have the name of the prefix.
  if ([...records.keys()].every((key) => repeatsPrefix(invocation, key))) {
    throw repeatedPrefixError(invocation, first);
  }

  return { records, tally };
}

function refuseIfIncomplete({ stoppedBy }: Tally): void {
  const result = '--prune needs every record, so nothing was written';
  if (stoppedBy !== null) throw new Error(`${describeBad(stoppedBy)}; ${result}`);
}

/** The reader has added the prefix, unless --full-keys is given. */
function recordError(
  { flags }: Invocation,
  { key, line }: ImportRecord & Place,
  problem: string,
  next: string,
): UsageError {
  const written = flags.fullKeys ? key : key.slice(flags.prefix?.length);
  return new UsageError(`line ${formatWithCommas(line)}: the key ${excerpt(written)} ${problem}`, {
    next,
  });
}

function checkRecord(invocation: Invocation, record: ImportRecord & Place): void {
  const { fullKeys, flatten } = invocation.flags;
  const prefix = invocation.flags.prefix ?? '';
  if (fullKeys && !record.key.startsWith(prefix)) {
    throw recordError(
      invocation,
      record,
      `does not begin with ${excerpt(prefix)}`,
      'with --full-keys, write the prefix before every key of the file',
    );
  }
  if (!flatten && repeatsPrefix(invocation, record.key)) {
    throw repeatedPrefixError(invocation, record);
  }
  if (record.lease !== undefined) {
    throw recordError(
      invocation,
      record,
      'has a lease, and --prune writes no such keys',
      'export with --skip-leased, or import the file without --prune',
    );
  }
}

function repeatsPrefix({ flags: { fullKeys, prefix } }: Invocation, key: string): boolean {
  return !fullKeys && prefix !== null && key.startsWith(prefix, prefix.length);
}

function repeatedPrefixError(invocation: Invocation, record: ImportRecord & Place): UsageError {
  return recordError(
    invocation,
    record,
    `already begins with the prefix, and would become ${excerpt(record.key)}`,
    `if the file has whole keys, as an export does, write: ${repeatLine('import', invocation, { 'full-keys': true })}`,
  );
}
