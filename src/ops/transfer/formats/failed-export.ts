/**
 * The last line of an export that has failed on a stream. Without it, the lines so far would look
 * like a whole export.
 */
import { fatal, type Problem } from './items.ts';

const TEXT = 'the export is incomplete';

/**
 * A JSON string is a bad record in NDJSON, TSV and CSV for every release, and passes through
 * `jq -c .`. An object would be read as a map of keys if no record came before it.
 */
export const FAILED_EXPORT_LINE = JSON.stringify(TEXT);

export const FAILED_EXPORT: Problem = fatal(
  'the export that wrote this input failed here, and must be repeated',
);

/** The reader of CSV has removed the quotes. */
export const marksFailedExport = (line: string | undefined): boolean =>
  line === FAILED_EXPORT_LINE || line === TEXT;
