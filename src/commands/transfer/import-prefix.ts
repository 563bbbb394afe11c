/** Refuses a `--prefix` that would garble the keys of an import. */
import { formatWithCommas } from '../../base/text/wording.ts';
import { UsageError } from '../../base/usage-error.ts';
import { endsInsideName } from '../keys/prefix-check.ts';
import type { CliCommandInvocation } from '../terminal/io.ts';
import { repeatLine } from '../terminal/repeat-line.ts';
import {
  type Batches,
  excerpt,
  type ImportRecord,
  type Item,
  type Place,
} from './formats/items.ts';
import type { ImportReader } from './import-reader.ts';

type Invocation = CliCommandInvocation<'import'>;
type Batch = readonly Item[];

/** The returned reader throws a UsageError instead of a batch with a key that does not fit. */
export function checkingPrefix(invocation: Invocation, reader: ImportReader): ImportReader {
  const { prefix, forcePrefix } = invocation.flags;
  if (prefix === null || forcePrefix) return reader;
  return { ...reader, items: (dialect) => checkKeys(invocation, prefix, reader.items(dialect)) };
}

async function* checkKeys(
  invocation: Invocation,
  prefix: string,
  batches: AsyncIterable<Batch>,
): AsyncGenerator<Batch> {
  const { fullKeys, flatten } = invocation.flags;
  const needsSeparator = endsInsideName(prefix);
  const repeatsPrefix = ({ key }: ImportRecord): boolean => key.startsWith(prefix, prefix.length);

  // With --flatten, one section among others may have the name of the prefix. Such a file is in
  // memory anyway, so all of it is checked first.
  const groups: Batches = flatten ? [(await Array.fromAsync(batches)).flat()] : batches;
  for await (const batch of groups) {
    const records = batch.filter((item) => item.type === 'record');
    const mayRepeat = flatten && !records.every(repeatsPrefix);
    for (const record of records) {
      if (fullKeys) {
        if (!record.key.startsWith(prefix)) throw outsideError(record, prefix);
      } else if (repeatsPrefix(record) && !mayRepeat) {
        throw repeatedError(invocation, record, prefix);
      } else if (needsSeparator && !/[/:.]/.test(record.key.charAt(prefix.length))) {
        throw unseparatedError(invocation, record, prefix);
      }
    }
    yield batch;
  }
}

function outsideError({ key, line }: ImportRecord & Place, prefix: string): UsageError {
  return new UsageError(
    `line ${formatWithCommas(line)}: the key ${excerpt(key)} does not begin with ${excerpt(prefix)}`,
    {
      details: ['--full-keys selects nothing: every key of the file must begin with the prefix.'],
      next: 'remove the other keys from a copy of the file, or import all of it without --prefix',
    },
  );
}

function repeatedError(
  invocation: Invocation,
  { key, line }: ImportRecord & Place,
  prefix: string,
): UsageError {
  const isFolder = endsInsideName(prefix) && key.startsWith(`${prefix}/`, prefix.length);
  const flags = { 'full-keys': true, ...(isFolder && { prefix: `${prefix}/` }) };
  return new UsageError(
    `line ${formatWithCommas(line)}: the key ${excerpt(key.slice(prefix.length))} already begins with the prefix, and would become ${excerpt(key)}`,
    {
      details: ['If you want such keys, add --force-prefix.'],
      next: `if the file has whole keys, as an export does, write: ${repeatLine('import', invocation, flags)}`,
    },
  );
}

function unseparatedError(
  invocation: Invocation,
  { key }: ImportRecord,
  prefix: string,
): UsageError {
  return new UsageError(
    `the prefix does not end with a slash, which would give keys such as ${excerpt(key)}`,
    {
      details: ['If you want such keys, add --force-prefix.'],
      next: `write ${repeatLine('import', invocation, { prefix: `${prefix}/` })}`,
    },
  );
}
