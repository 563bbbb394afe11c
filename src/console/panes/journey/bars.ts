/** Draws a journey as one bar for each node, with the commit as a line through them. */

import { clamp } from '../../../base/numbers.ts';
import { formatPreciseTime } from '../../../base/text/measured-time.ts';
import type { Commit, Journey, Leg } from '../../../explain/journey/journey.ts';
import { dim, fitRow, type Row, type Span, type Style, span } from '../../drawing/rows.ts';
import type { Glyphs } from '../../drawing/theme.ts';

const TIME_CELLS = 9;
const NOTE_CELLS = 24;
const MIN_BAR_CELLS = 8;
/**
 * Some healthy follower is always last. Only one that is this far behind the commit gets a warning
 * colour.
 */
const SLOW_MS = 50;
/**
 * The axis is at least this many times as long as the commit took, so that a bar can be seen to
 * pass the line.
 */
const MIN_AXIS_FACTOR = 1.25;

interface Bar {
  readonly name: Span;
  readonly fromMs: number;
  readonly toMs: number;
  readonly fill: string;
  readonly style: Style;
  readonly time: string;
  readonly note: string;
}

interface Scale {
  readonly nameCells: number;
  readonly barCells: number;
  /** The number of cells to the left of the commit's line. */
  readonly commitCells: number;
  cellsOf(ms: number): number;
}

export function drawBars(journey: Journey, width: number, glyphs: Glyphs): readonly Row[] {
  const bars = [
    leaderBar(journey, glyphs),
    ...journey.legs.map((leg) => followerBar(leg, journey, glyphs)),
  ];
  const longestName = Math.max(...bars.map(({ name }) => name.text.length));
  const scale = createScale(journey, Math.min(longestName + 1, Math.floor(width / 4)), width);
  return [
    ...bars.map((bar) => drawBar(bar, scale, glyphs)),
    drawAxis(journey.commit, scale, glyphs),
  ];
}

/** A commit without a time still needs a place on the axis. */
const placeOf = ({ atMs }: Commit): number => atMs || 1;

function createScale({ commit, legs }: Journey, nameCells: number, width: number): Scale {
  const barCells = Math.max(MIN_BAR_CELLS, width - nameCells - 1 - TIME_CELLS - NOTE_CELLS);
  const axisMs = Math.max(
    MIN_AXIS_FACTOR * placeOf(commit),
    ...legs.map(({ answeredMs }) => answeredMs ?? 0),
  );
  const toCells = (ms: number): number => clamp(Math.ceil((barCells * ms) / axisMs), 0, barCells);
  const commitCells = toCells(placeOf(commit));
  // Rounding must not hide that something came after the commit.
  const cellsOf = (ms: number): number =>
    ms > placeOf(commit) ? Math.max(commitCells + 1, toCells(ms)) : toCells(ms);
  return { nameCells, barCells, commitCells, cellsOf };
}

/** The leader's disk is not traced, so its time is only a bound. */
function leaderBar({ leader, commit }: Journey, glyphs: Glyphs): Bar {
  const bar = {
    name: span(` ${glyphs.leader} ${leader}`, 'leader'),
    fromMs: 0,
    toMs: placeOf(commit),
  };

  const bound = (sign: string): string =>
    commit.atMs === null ? '' : `${sign} ${formatPreciseTime(commit.atMs)}`;
  if (commit.copies.includes(leader)) {
    const note = commit.node === leader ? 'makes the majority' : 'own disk, not timed';
    return { ...bar, fill: glyphs.horizontal, style: 'good', time: bound('<'), note };
  }

  const time = commit.isBeforeOwnDisk ? bound('>') : '';
  return {
    ...bar,
    toMs: Number.POSITIVE_INFINITY,
    fill: glyphs.absent,
    style: 'plain',
    time,
    note: 'own disk, not needed',
  };
}

function followerBar(leg: Leg, journey: Journey, glyphs: Glyphs): Bar {
  const { node, isVoter, sentMs, answeredMs } = leg;
  const bar = {
    name: span(` ${isVoter ? glyphs.follower : glyphs.learner} ${node}`),
    fromMs: sentMs ?? 0,
  };
  if (answeredMs === null) {
    const time = `> ${formatPreciseTime(journey.endMs)}`;
    return {
      ...bar,
      toMs: journey.endMs,
      fill: glyphs.absent,
      time,
      ...describeSilence(leg, journey),
    };
  }

  const time = formatPreciseTime(answeredMs);
  return {
    ...bar,
    toMs: answeredMs,
    fill: glyphs.fold,
    time,
    ...describeAnswer(leg, answeredMs, journey.commit),
  };
}

function describeSilence(
  { sentMs, isUnreachable }: Leg,
  { isCut }: Journey,
): Pick<Bar, 'style' | 'note'> {
  if (isUnreachable) return { style: 'bad', note: 'not reachable' };
  if (isCut) return { style: 'dim', note: 'the trace ends here' };
  return { style: 'warn', note: sentMs === null ? 'not sent by then' : 'no answer by then' };
}

function describeAnswer(
  { node, isVoter }: Leg,
  answeredMs: number,
  commit: Commit,
): Pick<Bar, 'style' | 'note'> {
  if (!isVoter) return { style: 'plain', note: 'learner, not counted' };
  if (node === commit.node) {
    return {
      style: 'good',
      note: commit.cause === 'answer' ? 'makes the majority' : 'last answer needed',
    };
  }
  if (commit.copies.includes(node)) return { style: 'good', note: 'stored' };

  return {
    style: answeredMs > placeOf(commit) + SLOW_MS ? 'warn' : 'plain',
    note: 'after the commit',
  };
}

function drawBar(
  { name, fromMs, toMs, fill, style, time, note }: Bar,
  scale: Scale,
  glyphs: Glyphs,
): Row {
  const indent = Math.max(0, scale.cellsOf(fromMs) - 1);
  const cells = (
    ' '.repeat(indent) + fill.repeat(Math.max(1, scale.cellsOf(toMs) - indent))
  ).padEnd(scale.barCells);

  return [
    ...fitRow([name], scale.nameCells, glyphs.ellipsis),
    span(cells.slice(0, scale.commitCells), style),
    span(glyphs.vertical, 'bold'),
    span(cells.slice(scale.commitCells), style),
    span(time.padStart(TIME_CELLS)),
    span(`  ${note}`, style),
  ];
}

function drawAxis({ cause, atMs }: Commit, { nameCells, commitCells }: Scale, glyphs: Glyphs): Row {
  const origin = ' '.repeat(nameCells) + (atMs === null || commitCells < 2 ? '' : '0');
  const time =
    atMs === null ? '' : ` ${cause === 'answer' ? 'at' : 'within'} ${formatPreciseTime(atMs)}`;
  return [
    dim(origin.padEnd(nameCells + commitCells)),
    span(`${glyphs.commit} committed${time}`, 'bold'),
  ];
}
