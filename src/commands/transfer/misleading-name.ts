/** Finds file names that promise a format which is not written, such as `app.env` or `dump.gz`. */

import { basename } from 'node:path';
import { UsageError } from '../../base/usage-error.ts';
import type { CliCommandInvocation } from '../terminal/io.ts';
import { repeatLine } from '../terminal/repeat-line.ts';

const OTHER_FORMATS =
  /\.(?:env|properties|ya?ml|toml|ini|conf|cfg|hcl|xml|html?|md|sql|db|sqlite3?|rdb|parquet|backup|tar)$|\.env(?=\.)/i;
const COMPRESSED_FORMATS = /\.(?:t?gz|zst|xz|bz2|lz4|zip)$/i;
const OWN_FORMATS = /\.(?:(?:nd)?json|jsonl|[ct]sv|tab|spreadsheet)$/i;

/** Without --format, such a file would be replaced with NDJSON. */
export function refuseMisleadingName(
  invocation: CliCommandInvocation<'export'>,
  path: string,
): void {
  if (invocation.flags.format !== null || OWN_FORMATS.test(path)) return;
  const [ending] = COMPRESSED_FORMATS.exec(path) ?? OTHER_FORMATS.exec(basename(path)) ?? [];
  if (ending === undefined) return;

  const renamed = repeatLine('export', { ...invocation, args: [`${path}.ndjson`] }, {});
  throw new UsageError(`export cannot write ${ending} files`, {
    details: [`To write NDJSON to ${path} anyway, add --format ndjson.`],
    next: `choose another name, for example: ${renamed}`,
  });
}

/** Backups and exports are never compressed, whatever their names say. */
export function describeMissingCompression(
  command: 'backup' | 'export',
  path: string,
): string | null {
  const ending = COMPRESSED_FORMATS.exec(path)?.[0];
  if (ending === undefined) return null;
  return `${command} cannot write ${ending} files, so ${path} is not compressed. To compress the ${command}, give - as the file, and pipe it into gzip`;
}
