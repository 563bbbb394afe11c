/**
 * Draws a linearizability violation as a timeline for a terminal: client processes as rows,
 * operations as bars from call to return, and a description of each operation below.
 */
import stringWidth from 'string-width';
import { clamp } from '../base/numbers.ts';
import { escapeForTerminal } from '../base/safe.ts';
import { truncateGraphemes } from '../base/text/graphemes.ts';
import type { LinearizabilityReport } from './linearizability-checker.ts';
import { describeCall, formatModelState } from './operation-description.ts';
import {
  labelBars,
  layoutTimeline,
  type TimelineBar,
  type TimelineLayout,
} from './timeline-layout.ts';

export interface TimelineTextOptions {
  /** Maximum width of the drawn timeline in terminal cells; less than 24 counts as 24. */
  readonly width: number;
  readonly ascii: boolean;
}

interface Glyphs {
  readonly call: string;
  readonly end: string;
  readonly line: string;
  readonly violatingLine: string;
  readonly open: string;
  readonly cut: string;
}

const DRAWN: Glyphs = { call: '├', end: '┤', line: '─', violatingLine: '═', open: '┄', cut: '…' };
const ASCII: Glyphs = { call: '|', end: '|', line: '-', violatingLine: '=', open: '.', cut: '~' };

const MIN_WIDTH = 24;
const MAX_NAME = 14;
/**
 * Cells per column: enough for both ends of a bar and a number. With few columns, each is up to
 * three times as wide.
 */
const COLUMN_CELLS = 5;
const MAX_BARS = 26;

/** The lines are safe to print in a terminal. Empty for a history without a violation. */
export function renderTimelineText(
  report: LinearizabilityReport,
  { width, ascii }: TimelineTextOptions,
): readonly string[] {
  if (report.violations.length === 0) return [];
  const glyphs = ascii ? ASCII : DRAWN;
  const cells = Math.max(MIN_WIDTH, width);
  const layout = layoutTimeline(report, Math.floor((cells - MAX_NAME) / COLUMN_CELLS), MAX_BARS);
  const marks = labelBars(layout.bars);
  return [...rows(layout, marks, cells, glyphs), '', ...legend(report, layout, marks)]
    .map((line) => (ascii ? toAscii(line) : line))
    .map((line) => truncateGraphemes(line, cells, glyphs.cut));
}

function rows(
  { lanes, bars, columns }: TimelineLayout,
  marks: readonly string[],
  width: number,
  glyphs: Glyphs,
): string[] {
  const names = lanes.map((name) =>
    truncateGraphemes(escapeForTerminal(name), MAX_NAME - 2, glyphs.cut),
  );

  const nameCells = Math.max(0, ...names.map((name) => stringWidth(name)));
  const room = width - nameCells - 2;
  const pitch = clamp(Math.floor((room - 1) / Math.max(1, columns - 1)), 2, COLUMN_CELLS * 3);
  return lanes.map((_, lane) => {
    const name = names[lane] ?? '';
    const row = new Array<string>(room).fill(' ');
    for (const [at, bar] of bars.entries()) {
      if (bar.lane === lane) draw(row, bar, marks[at] ?? '', pitch, glyphs);
    }
    return `${name}${' '.repeat(nameCells - stringWidth(name))}  ${row.join('')}`.trimEnd();
  });
}

function draw(
  row: string[],
  { from, to, isViolating }: TimelineBar,
  mark: string,
  pitch: number,
  glyphs: Glyphs,
): void {
  const first = from * pitch;
  const last = to === null ? row.length - 1 : Math.min(row.length - 1, to * pitch);
  const line = isViolating ? glyphs.violatingLine : glyphs.line;
  for (let cell = first; cell <= last; cell += 1) {
    row[cell] = to === null && cell > first + pitch ? glyphs.open : line;
  }

  row[first] = glyphs.call;
  if (to !== null) row[last] = glyphs.end;
  const label = isViolating && mark.length < last - first - 1 ? `!${mark}` : mark;
  const middle =
    to === null
      ? first + 1
      : Math.max(first + 1, Math.floor((first + last - label.length + 1) / 2));

  for (const [at, character] of [...label].entries()) {
    if (middle + at < Math.max(last, first + 2)) row[middle + at] = character;
  }
}

function legend(
  report: LinearizabilityReport,
  { bars, hidden, state }: TimelineLayout,
  marks: readonly string[],
): string[] {
  const markCells = Math.max(...marks.map((mark) => mark.length));
  const lines: string[] = [];
  const { culprit } = report;
  const line = (at: number, { operation, isViolating }: TimelineBar): string =>
    escapeForTerminal(
      `${isViolating ? '!' : ' '} ${(marks[at] ?? '').padStart(markCells)}  ${operation.process} ${describeCall(operation)}`,
    );

  const placed = bars.flatMap((bar, at) => (bar.place === null ? [] : [line(at, bar)]));
  const others = bars.flatMap((bar, at) => (bar.place === null ? [line(at, bar)] : []));
  if (culprit !== null) {
    lines.push(
      `The longest valid order has ${culprit.order.placed.length} of ${culprit.group.operations.length} operations${placed.length > 0 ? ', including' : ''}`,
    );
    lines.push(...placed, escapeForTerminal(`and then ${formatModelState(state)}`));
  }

  if (others.length > 0) {
    lines.push(
      culprit === null ? 'These operations contradict each other' : 'No valid position exists for',
      ...others,
    );
  }

  if (hidden > 0) lines.push(`${hidden} more operations on the same keys are not shown.`);
  return lines;
}

/**
 * Replaces the arrows and ellipses of the timeline by ASCII characters. Other non-ASCII text, such
 * as keys, stays.
 */
function toAscii(line: string): string {
  return line.replaceAll('→', '->').replaceAll('…', '~');
}
