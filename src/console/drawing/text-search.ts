/** Finds a text in all lines of a paged text, in upper or lower case. */

import { bisect } from '../../base/numbers.ts';
import { decodeJsonEscapes } from '../../base/text/json-escapes.ts';
import {
  comparePlaces,
  type PagedText,
  type Place,
  type Stretch,
} from '../../base/text/paged-text.ts';
import { keepRecentResults } from '../../base/text/recent-results.ts';
import { escapeRegExp } from '../../commands/keys/key-search.ts';

/** The matches in their order. A search with `\uXXXX` also finds the character. */
export const findMatches: (text: PagedText, search: string) => readonly Stretch[] =
  keepRecentResults(2, (text, search) => {
    if (search === '') return [];
    const spellings = new Set([search, decodeJsonEscapes(search)]);
    const pattern = new RegExp([...spellings].map(escapeRegExp).join('|'), 'gi');

    const matches: Stretch[] = [];
    for (const [line, own] of text.lines.entries()) {
      const searched = own + continuationOf(text, line, search.length - 1);
      pattern.lastIndex = 0;
      for (let found = pattern.exec(searched); found !== null; found = pattern.exec(searched)) {
        if (found.index >= own.length) break;
        matches.push({ line, offset: found.index, end: Math.min(pattern.lastIndex, own.length) });
      }
    }

    return matches;
  });

/** The characters that follow a line of a hex dump, in the version to which that line belongs. */
function continuationOf(
  { lines, marks, continuesFrom }: PagedText,
  line: number,
  units: number,
): string {
  if (continuesFrom === undefined) return '';
  const otherMark = marks?.[line] === '-' ? '+' : '-';
  let text = '';
  for (let next = line + 1; next < lines.length && text.length < units; next += 1) {
    if (marks?.[next] !== otherMark) text += lines[next]?.slice(continuesFrom);
  }
  return text;
}

/** The index of the first match that does not begin before `place`. */
export const countMatchesBefore = (matches: readonly Stretch[], place: Place): number =>
  bisect(0, matches.length, (at) => comparePlaces(matches[at] ?? place, place) < 0);

/** The matches that overlap a part of a line. */
export function listMatchesIn(
  matches: readonly Stretch[],
  { line, offset, end }: Stretch,
): readonly Stretch[] {
  const from = Math.max(0, countMatchesBefore(matches, { line, offset }) - 1);
  return matches
    .slice(from, countMatchesBefore(matches, { line, offset: end }))
    .filter((match) => match.line === line && match.end > offset);
}
