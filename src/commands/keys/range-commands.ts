/** The commands `range` and `keys`: list keys in the order of their bytes. */

import { LIMITS } from '../../base/limits.ts';
import { FAILED_EXPORT_LINE } from '../../base/text/failed-export-line.ts';
import { formatPreciseTime } from '../../base/text/measured-time.ts';
import { formatStoredValue, formatStoredValueStart } from '../../base/text/stored-value.ts';
import { formatTsvRow } from '../../base/text/tsv.ts';
import { UsageError } from '../../base/usage-error.ts';
import type { ReadOptions } from '../../client/kv-client.ts';
import type { KeyValue, RangeQuery } from '../../protocol/keys/key-value.ts';
import {
  type CommandArgs,
  type CommandContext,
  type CommandResult,
  type CommandResultTable,
  defineCommand,
} from '../command.ts';
import {
  type AtRevision,
  CALL_FLAGS,
  CONSISTENCY_FLAG,
  limitFlag,
  READ_FLAGS,
  readOptions,
  rowLimit,
  runAtRevision,
} from '../common-args.ts';
import { flag } from '../flag.ts';
import { Listing, type ListingLayout } from '../listing.ts';
import { adviseOnPattern, isKeyGlobPattern, prefixFromGlobPattern } from './key-pattern.ts';
import { noteReadablePart } from './readable-part.ts';
import { keyValueToJson } from './value-json.ts';

const DEFAULT_ROWS = LIMITS.rangeRows;

const RANGE_FLAGS = {
  prefix: flag.prefix('only keys that begin with this'),
  limit: limitFlag(DEFAULT_ROWS),
  reverse: flag.switch('from the last to the first'),
  keysOnly: flag.switch('without values'),
  valuesOnly: flag.switch('without keys'),
  count: flag.switch('only the number of keys'),
  ...READ_FLAGS,
};

export const RANGE_COMMAND = defineCommand({
  name: 'range',
  aliases: ['scan'],
  group: 'keys and values',
  summary: 'List keys from START up to, not including, END, in the order of their UTF-8 bytes.',
  params: [
    {
      name: 'start',
      kind: 'key',
      summary: 'the first key (default: the beginning)',
      required: false,
    },
    {
      name: 'end',
      kind: 'key',
      summary: 'the end of the range, exclusive (default: none)',
      required: false,
    },
  ],
  flags: RANGE_FLAGS,
  examples: [
    'range',
    "range user: 'user;'",
    'range --prefix user: --limit 10 --reverse',
    'range --prefix city: --count',
  ],
  effect: 'reads',
  run: (context, args) => runAtRevision(context, args, listRange),
});

async function listRange(
  context: CommandContext,
  args: AtRevision<CommandArgs<typeof RANGE_FLAGS>>,
): Promise<CommandResult> {
  const query = {
    start: args.values.get('start') ?? '',
    end: args.values.get('end') ?? null,
    prefix: args.flags.prefix,
    limit: args.flags.limit,
    reverse: args.flags.reverse,
    keysOnly: args.flags.keysOnly,
  };

  const options = readOptions(context, args);
  if (args.flags.count) return countKeys(context, query, options);

  const withKeys = query.keysOnly ? 'keys' : 'both';
  const columns = args.flags.valuesOnly ? 'values' : withKeys;
  return (await listKeys(context, query, options, columns)).result;
}

export const KEYS_COMMAND = defineCommand({
  name: 'keys',
  group: 'keys and values',
  summary: 'List the keys that begin with PREFIX, without their values.',
  params: [
    { name: 'prefix', kind: 'key', summary: 'the beginning (default: all keys)', required: false },
  ],
  flags: {
    limit: limitFlag(DEFAULT_ROWS),
    consistency: CONSISTENCY_FLAG,
    ...CALL_FLAGS,
  },
  examples: ['keys', 'keys user:'],
  effect: 'reads',
  run: async (context, args) => {
    const limit = args.flags.limit;
    const list = (prefix: string | null): Promise<ListedKeys> =>
      listKeys(context, { prefix, limit, keysOnly: true }, readOptions(context, args), 'keys');
    const text = args.values.get('prefix') ?? null;
    const found = await list(text);
    // `keys` uses its text first as a literal prefix, since keys may contain `*`. Only if no key
    // matches does it read the text as a pattern.
    if (text === null || !isKeyGlobPattern(text) || !found.isEmpty) return found.result;

    const prefix = prefixFromGlobPattern(text);
    if (prefix === null) {
      throw new UsageError(`unsupported pattern "${text}"`, {
        next: adviseOnPattern(context, text),
      });
    }

    return (await list(prefix)).result;
  },
});

type RangeColumns = 'both' | 'keys' | 'values';

/** Range read for a command that lists keys. `limit` null: the default number of rows. */
interface ListQuery extends Omit<Partial<RangeQuery>, 'limit'> {
  readonly limit: number | null;
}

interface ListedKeys {
  readonly result: CommandResult;
  readonly isEmpty: boolean;
}

async function countKeys(
  { driver }: CommandContext,
  { limit, ...query }: ListQuery,
  options: ReadOptions,
): Promise<CommandResult> {
  const started = performance.now();
  const { count, revision } = await driver.kv.range({ ...query, countOnly: true }, options);
  return noteReadablePart(driver, query.prefix ?? '', {
    lines: [`(integer) ${count}`],
    raw: `${count}\n`,
    json: { kvs: [], count, more: false, revision },
    exit: 0,
    trailer: `rev ${revision}  ${elapsedSince(started)}`,
  });
}

async function listKeys(
  context: CommandContext,
  { limit, ...rest }: ListQuery,
  options: ReadOptions,
  columns: RangeColumns,
): Promise<ListedKeys> {
  const started = performance.now();
  const { driver } = context;
  const maxRows = rowLimit(context, limit, DEFAULT_ROWS);
  const query = { ...rest, limit: Number.isFinite(maxRows) ? maxRows : 0 };
  const listing = new Listing(context, layoutOf(columns));
  const summary = await listing.readRange(query, options, (pages) => pages);

  const { count, more, revision } = summary;
  const left = more
    ? `${count - listing.length} more: raise --limit, or start at the last key`
    : '';
  const remarks = [`${listing.length} of ${count}`, left, `rev ${revision}`, elapsedSince(started)];
  const result = noteReadablePart(driver, query.prefix ?? '', {
    ...(await listing.finish(summary)),
    exit: 0,
    trailer: remarks.filter(Boolean).join('  '),
  });
  return { result, isEmpty: listing.length === 0 };
}

function layoutOf(columns: RangeColumns): ListingLayout<KeyValue> {
  return {
    field: 'kvs',
    json: keyValueToJson,
    raw: (kv) => formatTsvRow(fieldsOf(kv, columns)),
    lines: (kvs) => formatRangeLines(kvs, columns),
    table: (kvs) => buildKeyValueTable(kvs, columns),
    // `import` reads these rows.
    ...(columns === 'both' && { failureLine: FAILED_EXPORT_LINE }),
  };
}

function fieldsOf({ key, value }: KeyValue, columns: RangeColumns): readonly string[] {
  return columns === 'both' ? [key, value] : [columns === 'keys' ? key : value];
}

export function buildKeyValueTable(
  kvs: readonly KeyValue[],
  columns: RangeColumns,
): CommandResultTable {
  const names = { both: ['KEY', 'VALUE'], keys: ['KEY'], values: ['VALUE'] }[columns];
  const rows = kvs.map((kv) => [
    ...fieldsOf(kv, columns).map(formatStoredValueStart),
    String(kv.modRevision),
    String(kv.version),
    String(kv.createRevision),
  ]);
  return { columns: [...names, 'REV', 'VERSION', 'CREATED'], rows };
}

export function formatRangeLines(
  kvs: readonly KeyValue[],
  columns: RangeColumns,
): readonly string[] {
  if (kvs.length === 0) return ['(empty)'];
  const digits = String(kvs.length).length;
  return kvs.map(
    (kv, i) =>
      `${String(i + 1).padStart(digits)}) ${fieldsOf(kv, columns).map(formatStoredValue).join(' ')}`,
  );
}

function elapsedSince(started: number): string {
  return formatPreciseTime(performance.now() - started);
}
