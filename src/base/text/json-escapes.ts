/**
 * Decodes the `\uXXXX` of JSON for a reader. Python and PHP write every character outside ASCII
 * that way, and Go writes `<`, `>` and `&`. The result is only shown and searched, never stored.
 */

import { escapeForTerminal } from '../safe.ts';

/** An escaped backslash is matched too, because a `u` after it begins no escape. */
const ESCAPE = /\\(?:ud[89ab][\da-f]{2}\\ud[c-f][\da-f]{2}|u[\da-f]{4}|\\)/gi;
/** These would be invisible, or would change how the JSON around them reads. */
const STAYS_ESCAPED = /[\p{C}\p{Z}"\\]/u;

/** Looks only at both ends, so that a list can ask for each of its values in every frame. */
export const looksLikeJson = (text: string): boolean =>
  /^\s*(?:\{\s*"|["[])/.test(text) && /["\]}]/.test(text.trimEnd().slice(-1));

export function decodeJsonEscapes(json: string): string {
  const decoded = new Map<string, string>();
  return json.replace(ESCAPE, (spelling) => {
    const shown = decoded.get(spelling) ?? decodeEscape(spelling);
    decoded.set(spelling, shown);
    return shown;
  });
}

function decodeEscape(spelling: string): string {
  const units = spelling.split('\\u').slice(1);
  const character = String.fromCharCode(...units.map((hex) => Number.parseInt(hex, 16)));
  const isPrintable =
    units.length * '\\uXXXX'.length === spelling.length &&
    !STAYS_ESCAPED.test(character) &&
    escapeForTerminal(character) === character;

  return isPrintable ? character : spelling;
}

/** Any value that is not JSON stays as it is. */
export const toReadableText = (value: string): string =>
  value.includes('\\u') && looksLikeJson(value) ? decodeJsonEscapes(value) : value;
