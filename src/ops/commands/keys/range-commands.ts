/** The commands `range` and `keys`: list keys in the order of their bytes. */

import { asRevision } from '../../../base/brand.ts';
import { LIMITS } from '../../../base/limits.ts';
import { formatPreciseTime } from '../../../base/text/measured-time.ts';
import { formatStoredValue } from '../../../base/text/stored-value.ts';
import { formatTsvRow } from '../../../base/text/tsv.ts';
import { UsageError } from '../../../base/usage-error.ts';
import type { KvClient, ReadOptions } from '../../../client/kv-client.ts';
import { readRangePages, retryReadWhenCompacted } from '../../../client/range-pages.ts';
import type { KeyValue, RangeQuery, RangeResult } from '../../../store/kv/commands.ts';
import {
  type CommandContext,
  type CommandResult,
  type CommandResultTable,
  defineCommand,
} from '../command.ts';
import {
  CALL_FLAGS,
  CONSISTENCY_FLAG,
  limitFlag,
  READ_FLAGS,
  readOptions,
  rowLimit,
} from '../common-args.ts';
import { flag } from '../flag.ts';
import { adviseOnPattern, isKeyGlobPattern, prefixFromGlobPattern } from './key-pattern.ts';
import { noteReadablePart } from './readable-part.ts';
import { keyValueToJson } from './value-json.ts';

const DEFAULT_ROWS = LIMITS.rangeRows;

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
  flags: {
    prefix: flag.prefix('only keys that begin with this'),
    limit: limitFlag(DEFAULT_ROWS),
    reverse: flag.switch('from the last to the first'),
    keysOnly: flag.switch('without values'),
    valuesOnly: flag.switch('without keys'),
    count: flag.switch('only the number of keys'),
    ...READ_FLAGS,
  },
  examples: [
    'range',
    "range user: 'user;'",
    'range --prefix user: --limit 10 --reverse',
    'range --prefix city: --count',
  ],
  effect: 'reads',
  run: (context, args) => {
    const query = {
      start: args.values.get('start') ?? '',
      end: args.values.get('end') ?? null,
      prefix: args.flags.prefix,
      limit: args.flags.limit,
      reverse: args.flags.reverse,
      keysOnly: args.flags.keysOnly,
      countOnly: args.flags.count,
    };

    const withKeys = query.keysOnly ? 'keys' : 'both';
    const columns = args.flags.valuesOnly ? 'values' : withKeys;
    return listRange(context, query, readOptions(context, args), columns);
  },
});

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
    const list = (prefix: string | null): Promise<CommandResult> =>
      listRange(context, { prefix, limit, keysOnly: true }, readOptions(context, args), 'keys');
    const text = args.values.get('prefix') ?? null;
    const found = await list(text);
    // `keys` uses its text first as a literal prefix, since keys may contain `*`. Only if no key
    // matches does it read the text as a pattern.
    if (text === null || !isKeyGlobPattern(text) || found.exit !== 0 || found.raw !== '') {
      return found;
    }

    const prefix = prefixFromGlobPattern(text);
    if (prefix === null) {
      throw new UsageError(`unsupported pattern "${text}"`, {
        next: adviseOnPattern(context, text),
      });
    }

    return list(prefix);
  },
});

type RangeColumns = 'both' | 'keys' | 'values';

/** Range read for a command that lists keys. `limit` null: the default number of rows. */
interface ListQuery extends Omit<Partial<RangeQuery>, 'limit'> {
  readonly limit: number | null;
}

async function listRange(
  context: CommandContext,
  { limit, ...rest }: ListQuery,
  options: ReadOptions,
  columns: RangeColumns,
): Promise<CommandResult> {
  const started = performance.now();
  const { driver } = context;
  const maxRows = rowLimit(context, limit, DEFAULT_ROWS);
  const query = { ...rest, limit: Number.isFinite(maxRows) ? maxRows : 0 };
  const { kvs, count, more, revision } = await retryReadWhenCompacted(() =>
    rowsOf(driver.kv, query, options),
  );

  const json = {
    kvs: kvs.map(keyValueToJson),
    count,
    more: query.countOnly === true ? false : more,
    revision,
  };

  const trailer = `rev ${revision}  ${elapsedSince(started)}`;
  if (query.countOnly === true) {
    return noteReadablePart(driver, query.prefix ?? '', {
      lines: [`(integer) ${count}`],
      raw: `${count}\n`,
      json,
      exit: 0,
      trailer,
    });
  }

  const raw = kvs.map((kv) => `${formatTsvRow(fieldsOf(kv, columns))}\n`).join('');
  const left = more ? `${count - kvs.length} more: raise --limit, or start at the last key` : '';
  return noteReadablePart(driver, query.prefix ?? '', {
    lines: formatRangeLines(kvs, columns),
    raw,
    json,
    exit: 0,
    table: buildKeyValueTable(kvs, columns),
    trailer: [`${kvs.length} of ${count}`, left, trailer].filter(Boolean).join('  '),
  });
}

async function rowsOf(
  kv: KvClient,
  query: Partial<RangeQuery>,
  options: ReadOptions,
): Promise<RangeResult> {
  const kvs: KeyValue[] = [];
  let last: RangeResult | null = null;
  let count: number | null = null;
  for await (const page of readRangePages(kv, query, options)) {
    count ??= page.count;
    for (const each of page.kvs) kvs.push(each);
    last = page;
    if (query.countOnly === true) break;
  }

  return {
    kvs,
    count: count ?? 0,
    more: last?.more === true,
    revision: last?.revision ?? asRevision(0),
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
    ...fieldsOf(kv, columns).map(formatStoredValue),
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
