/**
 * Finds the match of a search in the text of the editor. The search has seen the value as an open
 * key shows it: indented, with the escapes of JSON decoded, and with control characters escaped.
 */

import { escapeForTerminal } from '../../../base/safe.ts';
import { layOutValue } from '../../../base/text/value-text.ts';
import { findMatches } from '../../drawing/text-search.ts';
import type { Requests } from '../../state/pane.ts';

const JSON_ESCAPE_UNITS = '\\uXXXX'.length;

export function findMatchOffset(
  text: string,
  { search, index }: NonNullable<Requests['edit']['match']>,
): number | undefined {
  // The width matters only for bytes, which cannot be edited.
  const shown = layOutValue(text, 0);
  const match = findMatches(shown, search)[index];
  if (match === undefined) return undefined;

  const start = shown.lines.slice(0, match.line).reduce((sum, line) => sum + line.length + 1, 0);
  return toStoredOffset(text, shown.lines.join('\n'), start + match.offset);
}

const isSpace = (character: string | undefined): boolean =>
  character !== undefined && ' \t\r\n'.includes(character);

/** Reads both spellings side by side, until `shown` has reached `target`. */
function toStoredOffset(stored: string, shown: string, target: number): number {
  let storedAt = 0;
  for (let shownAt = 0; shownAt < target && storedAt < stored.length;) {
    const [storedUnits, shownUnits] = measureNext(stored, storedAt, shown, shownAt);
    storedAt += storedUnits;
    shownAt += shownUnits;
  }

  while (isSpace(stored[storedAt]) && measureNext(stored, storedAt, shown, target)[1] === 0) {
    storedAt += 1;
  }
  return storedAt;
}

/** The length of the next character in each spelling. White space may exist in only one of them. */
function measureNext(
  stored: string,
  storedAt: number,
  shown: string,
  shownAt: number,
): readonly [storedUnits: number, shownUnits: number] {
  const character = String.fromCodePoint(stored.codePointAt(storedAt) ?? 0);
  if (shown.startsWith(character, shownAt)) return [character.length, character.length];

  const escaped = escapeForTerminal(character);
  if (shown.startsWith(escaped, shownAt)) return [character.length, escaped.length];
  if (isSpace(character)) return [1, 0];
  return isSpace(shown[shownAt]) ? [0, 1] : [JSON_ESCAPE_UNITS, 1];
}
