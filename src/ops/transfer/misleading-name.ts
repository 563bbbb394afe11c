/**
 * An export to a name such as `app.env` writes NDJSON. The user is told so, and the file that it
 * replaces is kept.
 */

import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { basename } from 'node:path';
import { text } from 'node:stream/consumers';
import type { CliCommandInvocation } from '../terminal/io.ts';
import { repeatLine } from '../terminal/repeat-line.ts';
import { keepFile } from './keep-file.ts';

const OTHER_FORMATS =
  /\.(?:env|properties|ya?ml|toml|ini|conf|cfg|hcl|xml|html?|md|sql|db|sqlite3?|rdb|parquet|backup|tar)$|\.env(?=\.)/i;
const COMPRESSED_FORMATS = /\.(?:t?gz|zst|xz|bz2|lz4|zip)$/i;
const OWN_FORMATS = /\.(?:(?:nd)?json|jsonl|[ct]sv|tab|spreadsheet)$/i;
const EXPORT_HEAD = '{"key":';

/** Null unless the name promises a format that `export` does not write. */
export function describeMisleadingName(
  invocation: CliCommandInvocation<'export'>,
  path: string,
): string | null {
  const uncompressed = describeMissingCompression('export', path);
  if (uncompressed !== null) {
    return invocation.flags.format === null
      ? `${uncompressed}. Without --format, the file gets NDJSON`
      : uncompressed;
  }

  const ending = OTHER_FORMATS.exec(basename(path))?.[0];
  if (ending === undefined || invocation.flags.format !== null || OWN_FORMATS.test(path)) {
    return null;
  }

  const line = repeatLine('export', { ...invocation, args: [`${path}.json`] }, { format: 'json' });
  return `export cannot write ${ending} files, so ${path} gets NDJSON. Choose a format with --format, for example: ${line}`;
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

/**
 * Resolves with the second name of the file; null if there is no file. A scheduled export keeps
 * only its previous output.
 */
export async function keepReplacedFile(path: string): Promise<string | null> {
  if ((await stat(path).catch(() => null))?.isFile() !== true) return null;
  const isExport = async (file: string): Promise<boolean> =>
    ['', EXPORT_HEAD].includes(
      await text(createReadStream(file, { end: EXPORT_HEAD.length - 1 })).catch(() => 'unreadable'),
    );
  return keepFile(path, 'before-export', isExport);
}
