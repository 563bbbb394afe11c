/** `import --dry-run`: compares the whole file with the store. Only a terminal gets values. */

import { escapeForTerminal } from '../../base/safe.ts';
import { describeChange } from '../../base/text/change-rows.ts';
import { formatCountWithNoun, formatWithCommas } from '../../base/text/wording.ts';
import type { CallOptions, KvClient } from '../../client/kv-client.ts';
import type { ClusterDriver } from '../../cluster/driver.ts';
import type { KeyValue } from '../../protocol/keys/key-value.ts';
import { KEY_OVERHEAD_BYTES, MAX_PLAN_BYTES } from '../keys/change/plan.ts';
import { visitKeys } from '../keys/change/read-keys.ts';
import type { CliCommandInvocation } from '../terminal/io.ts';
import { printLinesOrJson } from '../terminal/print.ts';
import { ProgressBar } from '../terminal/progress-bar.ts';
import { excerpt, type ImportRecord, type Item } from './formats/items.ts';
import type { ImportReader } from './import-reader.ts';
import { KeyTags } from './key-tags.ts';
import { describeBad, type Tally } from './tally.ts';

const MAX_SHOWN = 10;
/** A person must see the values that would be lost, so a terminal gets more of those. */
const MAX_SHOWN_CHANGED = 1_000;
const TAGS = { new: 1, changed: 2, unchanged: 3 } as const;
type Change = keyof typeof TAGS;
const CHANGES: readonly Change[] = ['new', 'changed', 'unchanged'];

/**
 * The records that are compared at once. The more they are, the closer their keys lie, and the more
 * of them share a request. They may take as much memory as the plan of a prune.
 */
class RecordGroup {
  readonly #records: ImportRecord[] = [];
  #bytes = 0;

  get isFull(): boolean {
    return this.#bytes >= MAX_PLAN_BYTES;
  }

  add(records: readonly ImportRecord[]): void {
    for (const record of records) {
      this.#records.push(record);
      this.#bytes += record.key.length + record.value.length + KEY_OVERHEAD_BYTES;
    }
  }

  take(): readonly ImportRecord[] {
    this.#bytes = 0;
    return this.#records.splice(0);
  }
}

/** What the store has of a group of records. Its values may be far larger, so few are kept. */
interface StoredKeys {
  readonly existing: Set<string>;
  readonly unchanged: Set<ImportRecord>;
  readonly shownValues: Map<string, string>;
}

/** Counts and shows each key once, by its last record. */
class Comparison {
  readonly counts: Record<Change, number> = { new: 0, changed: 0, unchanged: 0 };
  readonly first = new Map<string, Change>();
  readonly #keys = new KeyTags();
  /** The rows of the first keys that differ; null if they are not shown. */
  readonly #rows: Record<'new' | 'changed', Map<string, readonly string[]>> | null;

  constructor(showsChanges: boolean) {
    this.#rows = showsChanges ? { new: new Map(), changed: new Map() } : null;
  }

  async add(records: readonly ImportRecord[], kv: KvClient, options: CallOptions): Promise<void> {
    const { existing, shownValues, unchanged } = await this.#compare(records, kv, options);
    for (const record of records) {
      const differing = existing.has(record.key) ? 'changed' : 'new';
      const change = unchanged.has(record) ? 'unchanged' : differing;
      this.#keepRows(record, change === 'new' ? null : shownValues.get(record.key), change);
      const earlier = CHANGES[this.#keys.swap(record.key, TAGS[change]) - 1];
      if (earlier !== undefined) this.counts[earlier] -= 1;
      this.counts[change] += 1;
      if (this.first.size < MAX_SHOWN || this.first.has(record.key)) {
        this.first.set(record.key, change);
      }
    }
  }

  listRows(): readonly string[] {
    return (['changed', 'new'] as const).flatMap((change) => {
      const shown = [...(this.#rows?.[change].values() ?? [])];
      const more = this.counts[change] - shown.length;
      return [
        ...shown.flat(),
        ...(more > 0 ? [`and ${formatWithCommas(more)} more ${change}`] : []),
      ];
    });
  }

  async #compare(
    records: readonly ImportRecord[],
    kv: KvClient,
    options: CallOptions,
  ): Promise<StoredKeys> {
    const recordsOf = Map.groupBy(records, ({ key }) => key);
    const stored: StoredKeys = {
      existing: new Set(),
      unchanged: new Set(),
      shownValues: new Map(),
    };
    const maxShown = this.#rows === null ? 0 : MAX_SHOWN_CHANGED;
    const visit = ({ key, value }: KeyValue): void => {
      stored.existing.add(key);
      for (const record of recordsOf.get(key) ?? []) {
        if (record.value === value) stored.unchanged.add(record);
        else if (stored.shownValues.size < maxShown) stored.shownValues.set(key, value);
      }
    };

    await visitKeys(new Set(recordsOf.keys()), { kv, options, keysOnly: false, visit });
    return stored;
  }

  /** `before` is undefined if the stored value was not kept. */
  #keepRows({ key, value }: ImportRecord, before: string | null | undefined, change: Change): void {
    if (this.#rows === null) return;
    this.#rows.new.delete(key);
    this.#rows.changed.delete(key);
    if (change === 'unchanged' || before === undefined) return;

    const rows = this.#rows[change];
    if (rows.size < (change === 'new' ? MAX_SHOWN : MAX_SHOWN_CHANGED)) {
      rows.set(key, describeChange({ key, before, after: value }));
    }
  }
}

export async function dryRun(
  invocation: CliCommandInvocation<'import'>,
  { kv, dialect }: ClusterDriver,
  { reader, tally }: { readonly reader: ImportReader; readonly tally: Tally },
  signal: AbortSignal,
): Promise<number> {
  const { io, globals, flags } = invocation;
  const progress = new ProgressBar(io.err, globals.quiet);
  const showsChanges = io.out.isTTY === true && !globals.json;
  const comparison = new Comparison(showsChanges);
  const group = new RecordGroup();
  const compareGroup = (): Promise<void> =>
    comparison.add(group.take(), kv, { deadlineMs: flags.deadline, signal });
  try {
    for await (const batch of reader.items(dialect)) {
      group.add(countRecords(batch, tally));
      if (signal.aborted || tally.stoppedBy !== null) break;
      if (group.isFull) await compareGroup();
      progress.update({ done: 0, total: null, count: tally.read, noun: 'records' });
    }
    if (!signal.aborted) await compareGroup();
  } finally {
    progress.end();
  }

  const { stoppedBy, bad, duplicates } = tally;
  const complete = stoppedBy === null && !signal.aborted;
  tally.end(complete);
  const { format, encoding } = reader;
  const { counts } = comparison;
  const first = Array.from(comparison.first, ([key, change]) => ({ key, change }));
  const records = tally.read - bad;
  const figures = Object.entries({ ...counts, duplicated: duplicates, bad }).map(
    ([name, count]) => `${formatWithCommas(count)} ${name}`,
  );

  const lines = [
    `read as ${format} (${encoding}); a dry run writes nothing`,
    ...(showsChanges
      ? comparison.listRows()
      : first.map(({ change, key }) => `  ${change.padEnd(9)}  ${excerpt(key)}`)),
    `${formatCountWithNoun(tally.read, 'record')}: ${figures.join(', ')}`,
    ...tally.lines(),
  ];

  await printLinesOrJson(
    io,
    globals,
    lines,
    {
      dryRun: true,
      format,
      encoding,
      complete,
      records,
      ...counts,
      ...tally.json(),
      first,
    },
    showsChanges,
  );

  if (complete) return 0;
  const skip = tally.canSkip ? '; --skip-bad skips bad records' : '';
  const why =
    stoppedBy === null
      ? 'interrupted'
      : `the import would stop at ${describeBad(stoppedBy)}${skip}`;

  io.err.write(`raftkv-tui: ${escapeForTerminal(why)}\n`);
  return 1;
}

/** Counts the items, and returns the records that an import would write before it stops. */
function countRecords(items: Iterable<Item>, tally: Tally): readonly ImportRecord[] {
  const records: ImportRecord[] = [];
  for (const item of items) {
    tally.add(item);
    if (tally.stoppedBy !== null) break;
    if (item.type === 'record') records.push(item);
  }
  return records;
}
