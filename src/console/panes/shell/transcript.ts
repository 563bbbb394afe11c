/** Draws the commands typed in the console's shell and their output as rows, with scrolling. */

import {
  measureTextWidth,
  sanitizeUntrustedText,
  wrapTextByGrapheme,
  wrapTextByWord,
  wrapWithHangingIndent,
} from '../../../base/text/cell-width.ts';
import { describeProgress } from '../../actions/progress.ts';
import { dim, type Row, rowWidth, type Style, span } from '../../drawing/rows.ts';
import type { Glyphs } from '../../drawing/theme.ts';
import { findJourneyKey } from '../../state/last-write.ts';
import type { State, TranscriptEntry } from '../../state/state.ts';

/**
 * Maximum number of rows for command output that is a single value. In longer output, each line
 * takes one row.
 */
const VALUE_ROWS = 12;
/**
 * The title and the prompt. A row below the prompt is also reserved, so that nothing moves while
 * the user types.
 */
const FRAME_ROWS = 2;

export function transcriptHeight(height: number, below: number): number {
  return Math.max(0, height - FRAME_ROWS - Math.max(1, below));
}

export function renderTranscript(state: State, width: number, glyphs: Glyphs): readonly Row[] {
  return state.transcript.flatMap((entry) =>
    withJourneyOffer(
      entryRows(state, entry, width, glyphs),
      findJourneyKey(state, entry.id),
      width,
    ),
  );
}

/** Letters are text in the shell, so the user must leave it first. */
function withJourneyOffer(rows: readonly Row[], key: string | null, width: number): readonly Row[] {
  if (key === null) return rows;
  const offer: Row = [
    span('Esc', 'key'),
    dim(' and then '),
    span(key, 'key'),
    dim(' shows its journey'),
  ];
  const joined = [...(rows.at(-1) ?? []), span('   '), ...offer];
  return rowWidth(joined) <= width ? rows.with(-1, joined) : [...rows, offer];
}

function entryRows(
  state: State,
  entry: TranscriptEntry,
  width: number,
  glyphs: Glyphs,
): readonly Row[] {
  const shown: Row = [dim(entry.prompt), span(sanitizeUntrustedText(entry.line, width), 'bold')];
  const soFar = (entry.soFar ?? []).map((line): Row => [span(sanitizeUntrustedText(line, width))]);
  if (entry.result === null) {
    return [shown, ...soFar, [dim(` ${glyphs.ellipsis} ${describeProgress(state, entry)}`)]];
  }

  const failureStyle = entry.result.exit === 3 ? 'warn' : 'bad';
  const style: Style = entry.result.exit === 0 ? 'plain' : failureStyle;
  const output = resultLines(entry.result, width, glyphs);
  const lines = output.map((line): Row => [span(sanitizeUntrustedText(line, width), style)]);
  const all = [shown, ...soFar, ...lines];
  return entry.result.trailer === ''
    ? all
    : [...all, [dim(sanitizeUntrustedText(entry.result.trailer, width))]];
}

function resultLines(
  { lines, prose }: NonNullable<TranscriptEntry['result']>,
  width: number,
  glyphs: Glyphs,
): readonly string[] {
  if (prose === true) {
    return lines.flatMap((line) =>
      wrapWithHangingIndent(sanitizeUntrustedText(line, width * 8), width, glyphs.ellipsis),
    );
  }

  const [only = '', ...others] = lines;
  if (others.length > 0 || only.length <= width) return lines;

  const shown = sanitizeUntrustedText(only, width * 4);
  if (
    shown.split(' ').every((word) => measureTextWidth(word) <= width) &&
    measureTextWidth(shown) <= width * 3
  ) {
    return wrapTextByWord(shown, width, glyphs.ellipsis);
  }

  const rows = wrapTextByGrapheme(
    sanitizeUntrustedText(only, width * (VALUE_ROWS + 1)),
    width,
    VALUE_ROWS + 1,
  );

  return rows.length <= VALUE_ROWS ? rows : [...rows.slice(0, VALUE_ROWS), glyphs.ellipsis];
}
