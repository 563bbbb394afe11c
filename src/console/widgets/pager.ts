/** Draws one page of a long text, with its changes and the matches of its search. */

import { sanitizeUntrustedText } from '../../base/text/cell-width.ts';
import { formatCountWithNoun, formatWithCommas } from '../../base/text/wording.ts';
import {
  comparePlaces,
  type DiffMark,
  isAtEnd,
  type PagedText,
  START,
  type StyledRange,
  type TextRow,
} from '../drawing/paged-text.ts';
import { dim, type Row, rowWidth, type Span, span, textRow } from '../drawing/rows.ts';
import { countMatchesBefore, listMatchesIn } from '../drawing/text-search.ts';
import type { Glyphs } from '../drawing/theme.ts';
import { marginOf, type Page, type Pager, pageOf, type Reading } from '../state/pager.ts';
import { renderPromptLine } from './prompt.ts';

export interface DrawnPage {
  readonly rows: readonly Row[];
  /** Whether the page has all of the text. */
  readonly isWhole: boolean;
  /** For the title: the number of matches, and which lines are shown. Either may be empty. */
  readonly remarks: readonly Span[];
}

const MARKS: Readonly<Record<DiffMark, Span>> = {
  ' ': span('  '),
  '-': span('- ', 'bad', true),
  '+': span('+ ', 'good', true),
};

export function drawPage(reading: Reading): DrawnPage {
  const { text, pager } = reading;
  const page = pageOf(reading);
  const isWhole =
    comparePlaces(page.rows[0] ?? START, START) === 0 && isAtEnd(text, page.rows.at(-1));

  return {
    rows: [
      ...page.notes.map((note) => textRow(` ${note}`, 'warn')),
      ...page.rows.map((row) => drawRow(page, pager, row)),
    ],
    isWhole,
    remarks: [describeMatches(page, pager), dim(isWhole ? '' : describePlace(text, page.rows))],
  };
}

/** Joins the remarks of a title. The first ones are left out until the rest fit into `width`. */
export function fitRemarks(remarks: readonly Span[], width: number): Row {
  const shown = remarks.filter(({ text }) => text !== '');
  const row = shown.flatMap((remark, i) => (i === 0 ? [remark] : [dim('  '), remark]));
  return rowWidth(row) <= width || shown.length < 2 ? row : fitRemarks(shown.slice(1), width);
}

/** Null unless a search is being typed. */
export const renderSearchLine = ({ field }: Pager, width: number, glyphs: Glyphs): Row | null =>
  field && renderPromptLine(' search: ', field.line, width, glyphs);

function describeMatches({ matches }: Page, { search, match }: Pager): Span {
  if (search === '') return dim('');
  if (matches.length === 0) return span('no match', 'warn');
  if (match === null) return span(formatCountWithNoun(matches.length, 'match', 'matches'), 'key');

  const number = Math.min(countMatchesBefore(matches, match) + 1, matches.length);
  return span(`match ${formatWithCommas(number)} of ${formatWithCommas(matches.length)}`, 'key');
}

/** Within one long line, the place is the share of it that has been shown. */
function describePlace({ lines }: PagedText, rows: readonly TextRow[]): string {
  const first = rows[0]?.line ?? 0;
  const { line, end } = rows.at(-1) ?? { line: 0, end: 0 };
  const last = `${formatWithCommas(line + 1)} of ${formatWithCommas(lines.length)}`;
  if (first < line) return `lines ${formatWithCommas(first + 1)}..${last}`;

  const length = lines[line]?.length ?? 0;
  const permille = length === 0 ? 1_000 : Math.floor((1_000 * end) / length);
  return `line ${last}, ${permille / 10}%`;
}

function drawRow({ wrapped, matches }: Page, pager: Pager, row: TextRow): Row {
  const { text, width } = wrapped;
  const line = text.lines[row.line] ?? '';
  // The row of a list may be far longer than the screen.
  const shown = sanitizeUntrustedText(line.slice(row.offset, row.end), width);
  const found = listMatchesIn(matches, row).map((match): StyledRange => {
    const isCurrent = pager.match !== null && comparePlaces(match, pager.match) === 0;
    return [match.offset, match.end, isCurrent ? 'key' : 'warn'];
  });

  const { firstChange } = text;
  const changed: readonly StyledRange[] =
    firstChange?.line === row.line ? [[firstChange.offset, firstChange.end, 'good']] : [];

  const mark = text.marks?.[row.line];
  return [
    mark === undefined ? span(' '.repeat(marginOf(text) + row.indent)) : MARKS[mark],
    ...paint(shown, row.offset, found, [...changed, ...(text.findStyles?.(line) ?? [])]),
  ];
}

/** `text` begins at offset `start` of its line. The first range that has a character styles it. */
function paint(
  text: string,
  start: number,
  matches: readonly StyledRange[],
  others: readonly StyledRange[],
): Row {
  const ranges = [...matches, ...others];
  const stop = start + text.length;
  const edges = new Set([start, ...ranges.map(([from]) => from), ...ranges.map(([, to]) => to)]);
  const cuts = [...edges].filter((at) => at >= start && at < stop).sort((a, b) => a - b);

  return cuts.map((at, i) => {
    const range = ranges.find(([from, to]) => from <= at && at < to);
    const part = span(text.slice(at - start, (cuts[i + 1] ?? stop) - start), range?.[2]);
    return range !== undefined && matches.includes(range) ? { ...part, inverse: true } : part;
  });
}
