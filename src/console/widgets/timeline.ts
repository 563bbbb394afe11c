/** Draws writes, reads, leaders and faults on one time axis, one column for each half second. */

import {
  isSingleWidthText,
  padEndToWidth,
  sanitizeUntrustedText,
} from '../../base/text/cell-width.ts';
import { shortenName } from '../../base/text/short-names.ts';
import { dim, type Row, type Span, type Style, span } from '../drawing/rows.ts';
import type { Glyphs } from '../drawing/theme.ts';
import type { ReadSample } from '../state/metrics.ts';
import { formatOutageLength, listOutages, type Phase } from '../state/phases.ts';
import { drawBarCell, findUsualPeak } from './bars.ts';
import { blanks, firstFitting, type Label, placeLabels, shapesOf, solid } from './box.ts';
import { faultWord, termStyle } from './node-state.ts';

export interface Timeline {
  readonly phases: readonly Phase[];
  /** Writes per second, by the second since 1970. */
  readonly writes: ReadonlyMap<number, number>;
  /** The seconds in which commits were slow. */
  readonly slowSeconds?: ReadonlySet<number>;
  /** When writes of the traffic were refused, or got no answer so that their outcome is unknown. */
  readonly failures: readonly (readonly [wall: number, outcome: 'refused' | 'unknown'])[];
  /** The reads of programs, by the second since 1970. Without it, they have no row. */
  readonly reads?: ReadonlyMap<number, ReadSample> | undefined;
  /** The right end, and the moment that time travel shows, in milliseconds since 1970. */
  readonly end: number;
  readonly cursor: number | null;
}

interface Column {
  readonly from: number;
  /** All phases that touch this column; none after the moment that time travel shows. */
  readonly phases: readonly Phase[];
}

/** The bars of one kind of call. */
interface Series {
  /** Calls per second, by the second since 1970. */
  readonly rates: ReadonlyMap<number, number>;
  readonly isSlow: (second: number) => boolean;
  /** A failure is drawn instead of the bar. */
  readonly failureIn: (column: Column) => 'refused' | 'unknown' | undefined;
}

const LABEL_CELLS = 8;
const COLUMN_MS = 500;
/** A steady rate leaves this much room above its bars, and a single write stays small. */
const HEADROOM = 1.45;
const LEAST_PEAK = 8;
/** Even an idle console has the figure of a second within this time. */
const FIGURE_DELAY_MS = 6_000;

/**
 * Writes, reads if there are any, leaders, faults and the axis get one row each, in this order.
 * Further rows make the bars taller.
 */
export function drawTimeline(
  timeline: Timeline,
  width: number,
  height: number,
  glyphs: Glyphs,
): readonly Row[] {
  const { phases, end, cursor } = timeline;
  const count = Math.max(1, width - LABEL_CELLS - 1);

  // The drawing moves once a second.
  const present = Math.floor(end / 1_000 + 1) * 1_000 - count * COLUMN_MS;
  const start =
    cursor === null
      ? present
      : Math.min(present, (Math.floor(cursor / COLUMN_MS) - count + (count >> 2)) * COLUMN_MS);

  const recent = phases.slice(
    Math.max(
      0,
      phases.findLastIndex(({ at }) => at < start),
    ),
  );

  let touching: readonly Phase[] = [];
  const columns = Array.from({ length: count }, (_, x): Column => {
    const from = start + x * COLUMN_MS;
    if (cursor !== null && from > cursor) return { from, phases: [] };
    // Columns share their list until a phase begins, which saves most of the work.
    if (touching.length !== 1 || recent.some(({ at }) => at >= from && at < from + COLUMN_MS)) {
      touching = recent.filter(
        ({ at }, i) =>
          at < from + COLUMN_MS && (recent[i + 1]?.at ?? Number.POSITIVE_INFINITY) > from,
      );
    }
    return { from, phases: touching };
  });

  const x = cursor === null ? null : Math.floor((cursor - start) / COLUMN_MS);
  const drawLabelled = (label: string, series: Series, high: number) =>
    drawSeries(series, end, columns, Math.max(1, high), x, glyphs).map(
      (row, y, all) => [y === all.length - 1 ? label : '', row] as const,
    );

  const { reads } = timeline;
  const barRows = height - 3;
  const readRows = reads === undefined ? 0 : barRows >> 1;
  const rows: readonly (readonly [string, Row])[] = [
    ...drawLabelled('writes', toWriteSeries(timeline), barRows - Math.max(0, readRows)),
    ...(reads === undefined ? [] : drawLabelled('reads', toReadSeries(reads), readRows)),
    ['leader', drawLeaders(columns, glyphs)],
    ['faults', drawFaults(columns, glyphs)],
    ['', drawAxis(timeline, columns, x, glyphs)],
  ];

  return rows
    .slice(0, height)
    .map(([label, row]) => [dim(` ${label}`.padEnd(LABEL_CELLS)), ...row]);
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

const isStopped = ({ phases }: Column): boolean => phases.some((phase) => phase.reason !== null);

function toWriteSeries({ writes, slowSeconds, failures, cursor }: Timeline): Series {
  const known = failures.filter(([wall]) => wall <= (cursor ?? wall));
  const outcomes = new Map(
    known.map(([wall, outcome]) => [Math.floor(wall / COLUMN_MS) * COLUMN_MS, outcome]),
  );
  return {
    rates: writes,
    isSlow: (second) => slowSeconds?.has(second) ?? false,
    failureIn: (column) => outcomes.get(column.from) ?? (isStopped(column) ? 'refused' : undefined),
  };
}

function toReadSeries(reads: ReadonlyMap<number, ReadSample>): Series {
  // Clients hold their reads back while there is no leader, so no node sees those fail.
  const hasFailures = ({ from, phases }: Column): boolean => {
    const { perSecond = 0, failedPerSecond = 0 } = reads.get(Math.floor(from / 1_000)) ?? {};
    const isHeldBack =
      perSecond === 0 && phases.some(({ leader, reason }) => leader === null && reason !== null);
    return isHeldBack || (phases.length > 0 && failedPerSecond > 0);
  };
  return {
    rates: new Map([...reads].map(([second, { perSecond }]) => [second, perSecond])),
    isSlow: (second) => reads.get(second)?.areSlow ?? false,
    failureIn: (column) => (hasFailures(column) ? 'refused' : undefined),
  };
}

function drawSeries(
  { rates, isSlow, failureIn }: Series,
  end: number,
  columns: readonly Column[],
  height: number,
  cursor: number | null,
  glyphs: Glyphs,
): readonly Row[] {
  // The present second has no figure yet.
  const secondOf = ({ from }: Column): number => Math.floor(Math.min(from, end - 1_000) / 1_000);
  const rateOf = (column: Column): number => rates.get(secondOf(column)) ?? 0;
  const styleOf = (column: Column): Style => (isSlow(secondOf(column)) ? 'warn' : 'good');

  const newest = Math.max(...rates.keys());
  // The seconds after the newest figure will still get theirs, unless the figures have ceased.
  const missedBefore =
    rates.size > 0 && end - newest * 1_000 > FIGURE_DELAY_MS
      ? Number.POSITIVE_INFINITY
      : newest * 1_000;

  // A dot says that there was no call, so a second that the console has missed stays blank.
  const isMissed = ({ from, phases }: Column): boolean =>
    phases.length === 0 || (from < missedBefore && !rates.has(Math.floor(from / 1_000)));
  const shown = columns.filter(({ from }) => from % 1_000 === 0 && from < end - 1_000).map(rateOf);
  const peak = HEADROOM * Math.max(LEAST_PEAK, findUsualPeak(shown));
  const cell = (column: Column, x: number, y: number): readonly [string, Style] => {
    if (x === cursor) return [y === 0 ? shapesOf(glyphs).down : glyphs.vertical, 'key'];
    const failure = failureIn(column);
    if (failure === 'unknown') return [y > 0 ? ' ' : shapesOf(glyphs).unsure, 'warn'];
    if (failure === 'refused') {
      return [y > 0 ? ' ' : shapesOf(glyphs).gap, 'bad'];
    }
    const count = column.phases.length === 0 ? 0 : rateOf(column);
    if (count === 0) return [y > 0 || isMissed(column) ? ' ' : glyphs.dot, 'dim'];
    return [drawBarCell(count / peak, y, height, glyphs), styleOf(column)];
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
  const spans: Span[] = [];
  // The runs are drawn from the right, because a label leaves room for the one after it.
  let nextLabel = '';
  for (const [i, { items }] of [...runs.entries()].reverse()) {
    const [phase] = items;
    const { length } = items;
    // A blank parts two leaders also without colours.
    const cells =
      phase?.leader && length > 1 && runs[i + 1]?.items[0]?.leader ? length - 1 : length;
    const room = /^\S/.test(nextLabel) ? length - 1 : cells;
    const label = firstFitting(listLeaderLabels(phase, names, glyphs), room);
    spans.unshift(...drawLeaderRun(phase, padEndToWidth(label, cells), length - cells));
    nextLabel = label;
  }

  return spans;
}

/** Longest first. */
function listLeaderLabels(
  phase: Phase | undefined,
  names: readonly string[],
  glyphs: Glyphs,
): readonly string[] {
  if (phase === undefined) return [];
  if (phase.leader === null) return [' none', 'none'];
  const name = shortenName(phase.leader, names, 20, glyphs.ellipsis);
  return [
    ` ${name} ${glyphs.dot} term ${phase.term} `,
    ` ${name} T${phase.term}`,
    ` ${name}`,
    name,
  ];
}

function drawLeaderRun(phase: Phase | undefined, text: string, gap: number): readonly Span[] {
  if (phase === undefined) return [blanks(text.length)];
  if (phase.leader === null) return [span(text, phase.reason === null ? 'dim' : 'bad')];
  return [solid(text, termStyle(phase.term)), blanks(gap)];
}

/**
 * Each fault begins with a mark, and a line continues while any is active. Its command is drawn
 * where there is room.
 */
function drawFaults(columns: readonly Column[], glyphs: Glyphs): Row {
  if (columns.every(({ phases }) => phases.every(({ faults }) => faults.length === 0))) return [];
  const active = columns.map(({ phases }) => phases.flatMap(({ faults }) => faults));
  const starts = active.map((faults, x) =>
    faults.findLast(
      ({ id, since }) => !active[x - 1]?.some((fault) => fault.id === id && fault.since === since),
    ),
  );

  const cells = active.map(({ length }, x) => {
    if (starts[x]) return glyphs.commit;
    return length > 0 ? shapesOf(glyphs).lasting : ' ';
  });

  let line = cells.join('');
  for (const [x, fault] of [...starts.entries()].reverse()) {
    if (fault === undefined) continue;
    const command = sanitizeUntrustedText(fault.label, 40);
    const names = [...(isSingleWidthText(command) ? [command] : []), faultWord(fault)];
    const isFree = (from: number, to: number): boolean =>
      from >= 0 && to <= line.length && /^[ ╌-]*$/.test(line.slice(from, to));
    const [from, name] =
      [
        ...names.map((each) => [x + 1, each] as const),
        ...names.map((each) => [x - each.length - 2, each] as const),
      ].find(([at, each]) => isFree(at, at + each.length + 2)) ?? [];
    if (from !== undefined && name !== undefined) {
      line = `${line.slice(0, from)} ${name} ${line.slice(from + name.length + 2)}`;
    }
  }

  return [span(line, 'warn')];
}

function drawAxis(
  { phases, end }: Timeline,
  columns: readonly Column[],
  cursor: number | null,
  glyphs: Glyphs,
): Row {
  const start = columns[0]?.from ?? 0;
  const ago = (x: number): string => {
    const seconds = Math.floor(end / 1_000) - Math.floor((start + x * COLUMN_MS) / 1_000);
    return seconds === 0 ? 'now' : `-${seconds} s`;
  };

  const gaps = listOutages(phases).flatMap((outage): readonly Label[] => {
    const { from: at, to: until } = outage;
    // The header has the length of an outage that continues.
    if (
      at === null ||
      until === null ||
      until < start ||
      at >= start + columns.length * COLUMN_MS
    ) {
      return [];
    }

    const text = span(`no writes for ${formatOutageLength(outage)}`, 'bad');
    const x = Math.floor(((at + until) / 2 - start) / COLUMN_MS - text.cells / 2);
    return [{ x: Math.min(x, columns.length - text.cells - 5), text }];
  });

  const wordsAt = (x: number): string =>
    x + 8 > columns.length ? glyphs.commit : `${glyphs.commit} ${ago(x)}`;
  const mark = cursor === null ? [] : [{ x: cursor, text: span(wordsAt(cursor), 'key') }];
  const ends = [columns.length - 1, 0].map((x) => ({ x, text: dim(ago(x)) }));
  return placeLabels([...mark, ...gaps.toReversed(), ...ends], columns.length);
}
