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
const ORIGINALS: Readonly<Record<string, string>> = { t: '\t', n: '\n', r: '\r', '\\': '\\' };

export function formatTsvRow(fields: readonly string[]): string {
  return fields
    .map((field) => field.replace(/[\t\n\r\\]/g, (character) => ESCAPES[character] ?? character))
    .join('\t');
}

/**
 * Parses a row of tab-separated text into its fields. A backslash before any other character than
 * those of an escape is kept, so that files without escapes are read unchanged.
 */
export function parseTsvRow(row: string): readonly string[] {
  return row
    .split('\t')
    .map((field) =>
      field.replace(/\\([tnr\\])/g, (_, letter: string) => ORIGINALS[letter] ?? letter),
    );
}
