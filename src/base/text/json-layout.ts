/**
 * Changes only the white space between the tokens of JSON. Parsing would round numbers, reorder
 * names and drop duplicates.
 */

/** A longer text is treated as plain text. */
const MAX_UNITS = 65_536;
/** Deeper levels get no more indentation, which would grow with the square of the depth. */
const MAX_INDENTS = 32;
const TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|\[\s*\]|\{\s*\}|[[\]{},:]|[^\s"[\]{},:]+/g;

/**
 * How JSON is written on one line: each separator with the spaces after it, and the white space at
 * the end.
 */
export interface JsonLayout {
  readonly colon: string;
  readonly comma: string;
  readonly end: string;
}

/** Null if the text is valid JSON. */
export function findJsonSyntaxError(text: string): string | null {
  try {
    JSON.parse(text);
    return null;
  } catch (error) {
    return (error as SyntaxError).message;
  }
}

export const canIndentJson = (text: string): boolean =>
  text.length <= MAX_UNITS && /^\s*[[{]/.test(text) && findJsonSyntaxError(text) === null;

function* tokensOf(json: string): Generator<string> {
  for (const [token] of json.matchAll(TOKEN)) {
    yield /^[[{]/.test(token) ? token.replace(/\s/g, '') : token;
  }
}

/** Stops once it has more than `maxLines`. */
export function indentJson(json: string, maxLines = Number.POSITIVE_INFINITY): readonly string[] {
  const lines = [''];
  let depth = 0;
  for (const token of tokensOf(json)) {
    if (lines.length > maxLines) break;
    if (token === '}' || token === ']') lines.push('  '.repeat(Math.min(--depth, MAX_INDENTS)));
    lines[lines.length - 1] += token === ':' ? ': ' : token;
    if (token === '{' || token === '[') depth += 1;
    if (token === '{' || token === '[' || token === ',') {
      lines.push('  '.repeat(Math.min(depth, MAX_INDENTS)));
    }
  }

  return lines;
}

export function compactJson(json: string, { colon, comma, end }: JsonLayout): string {
  const separators = new Map([
    [':', colon],
    [',', comma],
  ]);
  return Array.from(tokensOf(json), (token) => separators.get(token) ?? token).join('') + end;
}

/** The layout with which `compactJson` gives exactly this text; null if there is none. */
export function findCompactLayout(text: string): JsonLayout | null {
  if (!canIndentJson(text)) return null;
  const end = text.slice(text.trimEnd().length);
  const layouts = [
    { colon: ':', comma: ',', end },
    { colon: ': ', comma: ', ', end },
    { colon: ': ', comma: ',', end },
    { colon: ':', comma: ', ', end },
  ];
  return layouts.find((layout) => compactJson(text, layout) === text) ?? null;
}
