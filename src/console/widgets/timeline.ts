/** Draws writes, leaders and faults on one time axis, one column for each second. */

import { padEndToWidth, sanitizeUntrustedText, truncateTextToWidth } from '../../base/text/cell-width.ts';
import { shortenName } from '../../base/text/short-names.ts';
import { dim, type Row, type Span, type Style, span } from '../drawing/rows.ts';
import type { Glyphs } from '../drawing/theme.ts';
import { blanks, firstFitting, type Label, placeLabels, shapesOf, solid } from './box.ts';
import { termStyle } from './node-state.ts';
import type { Phase } from './outage.ts';

export interface Timeline {
  readonly phases: readonly Phase[];
  /** Writes per second, by the second since 1970. */
  readonly writes: ReadonlyMap<number, number>;
  /** The seconds in which writes of the traffic were refused (`x`) or got no answer (`?`). */
  readonly failures: ReadonlyMap<number, 'x' | '?'>;
  /** The right end, and the moment that time travel shows, in milliseconds since 1970. */
  readonly end: number;
  readonly cursor: number | null;
}

interface Column {
  readonly second: number;
  /** All phases that touch this second. */
  readonly phases: readonly Phase[];
}

export const TIMELINE_LABEL_CELLS = 8;
/** A steady rate leaves this much room above its bars, and a single write stays small. */
const HEADROOM = 1.25;
const LEAST_PEAK = 8;

/** Two rows show writes and leaders, the third faults, the fourth the axis. Further rows make the bars taller. */
export function drawTimeline(timeline: Timeline, width: number, height: number, glyphs: Glyphs): readonly Row[] {
  const { phases, end, cursor } = timeline;
  const count = Math.max(1, width - TIMELINE_LABEL_CELLS - 1);
  const now = Math.floor(end / 1_000);
  const shown = cursor === null ? null : Math.floor(cursor / 1_000);
  const first = Math.min(now - count + 1, (shown ?? now) - (shown === null ? 0 : Math.floor(count / 4)));
  const recent = phases.slice(
    Math.max(
      0,
      phases.findLastIndex(({ at }) => at < first * 1_000),
    ),
  );
  const columns = Array.from({ length: count }, (_, x): Column => {
    const from = (first + x) * 1_000;
    return {
      second: first + x,
      phases: recent.filter(({ at }, i) => at < from + 1_000 && (recent[i + 1]?.at ?? end + 1) > from),
    };
  });
  const x = shown === null ? null : shown - first;
  const rows: readonly (readonly [string, Row])[] = [
    ...drawWrites(timeline, columns, Math.max(1, height - 3), x, glyphs).map(
      (row, y, all) => [y === all.length - 1 ? 'writes' : '', row] as const,
    ),
    ['leader', drawLeaders(columns, glyphs)],
    ['faults', drawFaults(columns, glyphs)],
    ['', drawAxis(timeline, columns, x, glyphs)],
  ];
  return rows.slice(0, height).map(([label, row]) => [dim(` ${label}`.padEnd(TIMELINE_LABEL_CELLS)), ...row]);
}

/** Splits a list wherever the key changes. */
function runsOf<T>(
  items: readonly T[],
  keyOf: (item: T) => unknown,
): readonly { readonly x: number; readonly items: readonly [T, ...T[]] }[] {
  const runs: { readonly x: number; readonly items: [T, ...T[]] }[] = [];
  items.forEach((item, x) => {
    const run = runs.at(-1);
    if (run !== undefined && keyOf(run.items[0]) === keyOf(item)) run.items.push(item);
    else runs.push({ x, items: [item] });
  });
  return runs;
}

const isStopped = ({ phases }: Column): boolean => phases.some((phase) => phase.isStopped);

function drawWrites(
  { writes, failures }: Timeline,
  columns: readonly Column[],
  height: number,
  cursor: number | null,
  glyphs: Glyphs,
): readonly Row[] {
  const peak = HEADROOM * Math.max(LEAST_PEAK, ...columns.map(({ second }) => writes.get(second) ?? 0));
  const cell = (column: Column, x: number, y: number): readonly [string, Style] => {
    if (x === cursor) return [y === 0 ? shapesOf(glyphs).down : glyphs.vertical, 'key'];
    const failure = failures.get(column.second);
    if (failure !== undefined) return [y > 0 ? ' ' : failure, failure === 'x' ? 'bad' : 'warn'];
    if (isStopped(column)) return [y > 0 ? ' ' : shapesOf(glyphs).gap, 'bad'];
    // The present second has no figure yet.
    const count = writes.get(column.second) ?? (x === columns.length - 1 ? writes.get(column.second - 1) : 0) ?? 0;
    if (count === 0) return [y > 0 || column.phases.length === 0 ? ' ' : glyphs.dot, 'dim'];
    return [glyphs.bars[Math.max(0, Math.min(8, Math.ceil((8 * height * count) / peak) - 8 * y))] ?? ' ', 'good'];
  };
  return Array.from({ length: height }, (_, row) =>
    runsOf(
      columns.map((column, x) => cell(column, x, height - 1 - row)),
      ([, style]) => style,
    ).map(({ items }) => span(items.map(([text]) => text).join(''), items[0][1])),
  );
}

function drawLeaders(columns: readonly Column[], glyphs: Glyphs): Row {
  const runs = runsOf(
    columns.map(({ phases }) => phases.at(-1)),
    (phase) => phase && `${phase.leader} ${phase.term}`,
  );
  const names = [...new Set(runs.flatMap(({ items: [phase] }) => phase?.leader ?? []))];
  return runs.flatMap(({ items: [phase], items: { length } }, i): readonly Span[] => {
    if (phase === undefined) return [blanks(length)];
    if (phase.leader === null)
      return [span(firstFitting([' none', 'none'], length).padEnd(length), phase.isStopped ? 'bad' : 'dim')];
    const name = shortenName(phase.leader, names, 20, glyphs.ellipsis);
    // A blank parts two leaders also without colours.
    const cells = length > 1 && runs[i + 1]?.items[0]?.leader ? length - 1 : length;
    const text = firstFitting([` ${name} ${glyphs.dot} term ${phase.term} `, ` ${name} T${phase.term}`, ` ${name}`, name], cells);
    return [solid(padEndToWidth(text, cells), termStyle(phase.term)), blanks(length - cells)];
  });
}

/** Each fault begins with a mark and its command. The line continues while any fault is active. */
function drawFaults(columns: readonly Column[], glyphs: Glyphs): Row {
  const newest = columns.map(({ phases }) =>
    phases
      .flatMap(({ faults }) => faults)
      .sort((a, b) => a.id - b.id)
      .at(-1),
  );
  const runs = runsOf(newest, (fault) => fault?.id);
  return runs.flatMap(({ x, items: [fault], items: { length } }, i) => {
    if (fault === undefined) return [];
    const next = runs.slice(i + 1).find(({ items }) => items[0] !== undefined)?.x ?? columns.length;
    const isFirst = runs.findIndex(({ items }) => items[0]?.id === fault.id) === i;
    const name = sanitizeUntrustedText(fault.command, 40);
    const label = isFirst
      ? firstFitting([`${glyphs.commit} ${name} `, `${glyphs.commit} ${fault.kind} `, glyphs.commit], next - x)
      : '';
    const text = truncateTextToWidth(label.padEnd(length, shapesOf(glyphs).lasting), next - x, glyphs.ellipsis);
    const lead = runs.slice(0, i).every(({ items }) => items[0] === undefined) ? x : 0;
    return [blanks(lead), span(padEndToWidth(text, next - x), 'bad')];
  });
}

function drawAxis({ phases, end }: Timeline, columns: readonly Column[], cursor: number | null, glyphs: Glyphs): Row {
  const first = columns[0]?.second ?? 0;
  const ago = (x: number): string => {
    const seconds = Math.floor(end / 1_000) - first - x;
    return seconds === 0 ? 'now' : `-${seconds} s`;
  };
  const runs = runsOf(phases, (phase) => phase.isStopped);
  const gaps = runs.flatMap(({ items: [{ at, isStopped }] }, i): readonly Label[] => {
    const until = runs[i + 1]?.items[0].at;
    // The header has the length of an outage that continues.
    if (!isStopped || i === 0 || until === undefined || until < first * 1_000 || at >= (first + columns.length) * 1_000)
      return [];
    const label = span(`no writes for ${Math.max(0.1, (until - at) / 1_000).toFixed(1)} s`, 'bad');
    const x = Math.floor((at + until) / 2_000) - first - Math.floor(label.cells / 2);
    return [{ x: Math.min(x, columns.length - label.cells - 5), span: label }];
  });
  const mark =
    cursor === null
      ? []
      : [
          {
            x: cursor,
            span: span(cursor + 8 > columns.length ? glyphs.commit : `${glyphs.commit} ${ago(cursor)}`, 'key'),
          },
        ];
  const ends = [columns.length - 1, 0].map((x) => ({ x, span: dim(ago(x)) }));
  return placeLabels([...mark, ...gaps.toReversed(), ...ends], columns.length);
}
