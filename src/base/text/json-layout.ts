/**
 * Changes only the white space between the tokens of JSON. Parsing would round numbers, reorder
 * names and drop duplicates.
 */

/** The editor and the shell treat a longer text as plain text. */
const MAX_UNITS = 65_536;
/** Deeper levels get no more indentation, which would grow with the square of the depth. */
export const MAX_INDENTS = 32;
const INDENTS = Array.from({ length: MAX_INDENTS + 1 }, (_, depth) => '  '.repeat(depth));
const STRING = /"[^"\\]*(?:\\.[^"\\]*)*"/y;
const LITERAL = /[^\s"[\]{},:]+/y;
const EMPTY = /\[\s*\]|\{\s*\}/y;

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

/** Whether the text is a valid object or array. */
export const isJsonDocument = (text: string): boolean =>
  /^\s*[[{]/.test(text) && findJsonSyntaxError(text) === null;

export const canIndentJson = (text: string): boolean =>
  text.length <= MAX_UNITS && isJsonDocument(text);

/** Whether valid JSON has levels that `indentJson` does not indent. */
export function isNestedTooDeeply(json: string): boolean {
  let depth = 0;
  let isInString = false;
  for (let at = 0; at < json.length && depth <= MAX_INDENTS; at += 1) {
    const character = json[at];
    if (character === '\\') at += 1;
    else if (character === '"') isInString = !isInString;
    else if (isInString) continue;
    else if (character === '{' || character === '[') depth += 1;
    else if (character === '}' || character === ']') depth -= 1;
  }

  return depth > MAX_INDENTS;
}

/** Calls `visit` with each token until it returns false. An empty object or array is one token. */
function visitTokens(json: string, visit: (token: string) => boolean): void {
  const read = (pattern: RegExp, at: number): number => {
    pattern.lastIndex = at;
    return pattern.test(json) ? pattern.lastIndex : at + 1;
  };

  for (let at = 0, end = 1; at < json.length; at = end, end += 1) {
    const first = json.charAt(at);
    let token = first;
    if (first <= ' ') continue;
    if (first === '[' || first === '{') {
      end = read(EMPTY, at);
      if (end > at + 1) token += json.charAt(end - 1);
    } else if (first !== ',' && first !== ':') {
      end = read(first === '"' ? STRING : LITERAL, at);
      token = json.slice(at, end);
    }
    if (!visit(token)) return;
  }
}

/** Stops once it has more than `maxLines`. */
export function indentJson(json: string, maxLines = Number.POSITIVE_INFINITY): readonly string[] {
  const lines: string[] = [];
  let line = '';
  let depth = 0;
  const breakLine = (step: number): void => {
    lines.push(line);
    depth += step;
    line = INDENTS[Math.min(depth, MAX_INDENTS)] ?? '';
  };

  visitTokens(json, (token) => {
    if (token === '}' || token === ']') breakLine(-1);
    line += token === ':' ? ': ' : token;
    if (token === '{' || token === '[') breakLine(1);
    else if (token === ',') breakLine(0);
    return lines.length < maxLines;
  });

  lines.push(line);
  return lines;
}

export function compactJson(json: string, { colon, comma, end }: JsonLayout): string {
  const separators = new Map([
    [':', colon],
    [',', comma],
  ]);

  let compact = '';
  visitTokens(json, (token) => {
    compact += separators.get(token) ?? token;
    return true;
  });

  return compact + end;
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
