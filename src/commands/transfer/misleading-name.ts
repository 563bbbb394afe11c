/** Finds file names that promise a format which is not written, such as `app.env` or `dump.zst`. */

import { basename } from 'node:path';
import { UsageError } from '../../base/usage-error.ts';
import type { CliCommandInvocation } from '../terminal/io.ts';
import { repeatLine } from '../terminal/repeat-line.ts';
import { withoutGzipEnding } from './export-target.ts';

const OTHER_FORMATS =
  /\.(?:env|properties|ya?ml|toml|ini|conf|cfg|hcl|xml|html?|md|sql|db|sqlite3?|rdb|parquet|backup|tar)$|\.env(?=\.)/i;
const OTHER_COMPRESSIONS = /\.(?:tgz|zst|xz|bz2|lz4|zip)$/i;
const OWN_FORMATS = /\.(?:(?:nd)?json|jsonl|[ct]sv|tab|spreadsheet)$/i;

/** Without --format, such a file would be replaced with NDJSON. */
export function refuseMisleadingName(
  invocation: CliCommandInvocation<'export'>,
  path: string,
): void {
  refuseOtherCompression('export', path);
  const name = basename(withoutGzipEnding(path));
  if (invocation.flags.format !== null || OWN_FORMATS.test(name)) return;
  const ending = OTHER_FORMATS.exec(name)?.[0];
  if (ending === undefined) return;

  const plain = withoutGzipEnding(path);
  const better = `${plain}.ndjson${path.slice(plain.length)}`;
  const renamed = repeatLine('export', { ...invocation, args: [better] }, {});
  throw new UsageError(`export cannot write ${ending} files`, {
    details: [`To write NDJSON to ${path} anyway, add --format ndjson.`],
    next: `choose another name, for example: ${renamed}`,
  });
}

export function refuseOtherCompression(command: string, path: string): void {
  const ending = OTHER_COMPRESSIONS.exec(path)?.[0];
  if (ending === undefined) return;
  throw new UsageError(`${command} cannot write ${ending} files`, {
    next: 'end the name in .gz, or give - as the file and pipe the output into your compressor',
  });
}
