/**
 * Reads and writes tab-separated text as databases do: tab, newline, carriage return and backslash
 * are escaped.
 */
const ESCAPES: Readonly<Record<string, string>> = {
  '\t': '\\t',
  '\n': '\\n',
  '\r': '\\r',
  '\\': '\\\\',
};
const ORIGINALS: Readonly<Record<string, string>> = { t: '\t', n: '\n', r: '\r' };

export function formatTsvRow(fields: readonly string[]): string {
  return fields
    .map((field) => field.replace(/[\t\n\r\\]/g, (character) => ESCAPES[character] ?? character))
    .join('\t');
}

/**
 * Also escapes what `import` would refuse: a leading quote, which may be a spreadsheet's, and a run
 * of zero bytes, which may be damage.
 */
export function formatExportedTsvRow(fields: readonly string[]): string {
  return formatTsvRow(fields).replace(/(?<=^|\t)"|(?<=\0)\0/g, '\\$&');
}

/** Any other backslash is kept, so that files without escapes are read unchanged. */
export function unescapeTsvCell(cell: string): string {
  if (!cell.includes('\\')) return cell;
  return cell.replace(
    /\\[tnr\\\0]|^\\"/g,
    (found) => ORIGINALS[found.charAt(1)] ?? found.charAt(1),
  );
}
