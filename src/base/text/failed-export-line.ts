export const FAILED_EXPORT_TEXT = 'the export is incomplete';

/**
 * The last line of an export or a range that has failed on a stream. Without it, an import would
 * take the lines so far for all of them.
 *
 * A JSON string is a bad record in NDJSON, TSV and CSV for every release, and passes through
 * `jq -c .`. An object would be read as a map of keys if no record came before it.
 */
export const FAILED_EXPORT_LINE = JSON.stringify(FAILED_EXPORT_TEXT);
