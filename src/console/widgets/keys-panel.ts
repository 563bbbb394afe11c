/** Draws the newest keys, with one more column of values for each group of stale nodes. */

import { clamp } from '../../base/numbers.ts';
import { sanitizeUntrustedText } from '../../base/text/cell-width.ts';
import { summarizeValue } from '../../base/text/value-text.ts';
import { formatCountWithNoun, formatWithCommas } from '../../base/text/wording.ts';
import { isReporting } from '../../explain/diagnosis/reports.ts';
import { LESSON_KEY_PREFIX } from '../../lab/lesson/shown.ts';
import type { Area } from '../drawing/layout.ts';
import { panelTitle } from '../drawing/panel.ts';
import {
  clickable,
  dim,
  fitRow,
  plainText,
  type Row,
  rowWidth,
  type Span,
  span,
  textRow,
} from '../drawing/rows.ts';
import { column, rightColumn, table } from '../drawing/table.ts';
import type { Glyphs } from '../drawing/theme.ts';
import {
  findKeySource,
  type KeySource,
  type ListedKey,
  listKeys,
  MAX_COMPARED_KEYS,
  rankDifference,
} from '../state/key-comparison.ts';
import { groupNodes } from '../state/node-groups.ts';
import { countKeys, markedKeys, recentKeys } from '../state/recent-keys.ts';
import { groupByAnswers, type KeySide, valueOn } from '../state/stale-keys.ts';
import type { State } from '../state/state.ts';
import { isTrafficKey, TRAFFIC_FOLDER } from '../state/traffic-generator.ts';
import { firstFitting, framePanel, shapesOf } from './box.ts';
import { nodeLabel } from './nodes.ts';

export interface KeysPanel {
  readonly source: KeySource | null;
  readonly keys: readonly ListedKey[];
  readonly sides: readonly KeySide[];
  /** Newer keys than some of `keys` may be missing. */
  readonly isSample: boolean;
  readonly hasDifferences: boolean;
  /** Suggestions for a new user, which stand below the keys. */
  readonly steps?: readonly Row[];
}

/** In a lower panel, the names of the nodes stand in the top line. */
const HEADING_FROM_ROWS = 7;
const MAX_WALLED_GROUPS = 3;
const NAME_CELLS = 12;
const SAMPLE = 'a sample';
const VALUE_CELLS = 11;
const LABEL_CELLS = 18;
const DIVIDER_CELLS = 3;

/** The keys that a panel of `height` rows lists. A lesson shows only its own. */
export function planKeysPanel(state: State, height: number): KeysPanel {
  const recent = recentKeys.get(state);
  const source = findKeySource(state);
  const copies = recent.copies.filter(({ node }) =>
    source?.stale.some(({ id, revision }) => id === node.id && revision === node.revision),
  );

  const keys = listKeys({ ...recent, copies }, markedKeys(state))
    .filter(({ key }) => state.lesson === null || key.startsWith(LESSON_KEY_PREFIX))
    .slice(
      0,
      copies.length === 0
        ? height - 2
        : Math.min(MAX_COMPARED_KEYS, height - 2 - Number(height >= HEADING_FROM_ROWS)),
    );

  if (state.lesson !== null) keys.sort((a, b) => (a.key < b.key ? -1 : 1));
  const names = keys.map(({ key }) => key);

  // Nodes behind different walls share a column only if there are many walls.
  const groups = groupNodes(state.status);
  const walled = groups.map(({ nodes }) =>
    copies.filter(({ node }) => nodes.some(({ id }) => id === node.id)),
  );

  const sides = (groups.length > MAX_WALLED_GROUPS ? [copies] : walled).flatMap((each) =>
    groupByAnswers(each, names),
  );

  const isSample =
    state.lesson === null &&
    keys.some(({ kv }) => kv !== null && kv.modRevision < recent.sampleBelow);

  const hasDifferences = keys.some((key) => rankDifference(key, copies) < 2);
  return { source, keys, sides: keys.length === 0 ? [] : sides, isSample, hasDifferences };
}

/** The width from which all columns fit. */
export const measureKeysPanel = ({ sides }: KeysPanel): number =>
  2 + NAME_CELLS + VALUE_CELLS + sides.length * (DIVIDER_CELLS + VALUE_CELLS);

export function drawKeysPanel(
  state: State,
  panel: KeysPanel,
  { width, height }: Area,
  glyphs: Glyphs,
): readonly Row[] {
  const rows = framePanel(
    drawContent(state, panel, { width: width - 2, height }, glyphs),
    width,
    height,
    glyphs,
  );
  if (!panel.isSample || panel.sides.length === 0 || height >= HEADING_FROM_ROWS) return rows;
  // The names of the nodes take the top line, so the remark stands in the bottom one.
  const line = plainText(rows.at(-1) ?? []);
  return rows.with(-1, [dim(`${line.slice(0, 2)} ${SAMPLE} ${line.slice(SAMPLE.length + 4)}`)]);
}

/**
 * The keys of a lesson across the whole width. The panel is as low as they allow, and is left out
 * if it would hide one.
 */
export function drawLessonKeys(
  state: State,
  { width, height }: Area,
  glyphs: Glyphs,
): readonly Row[] {
  if (!state.lesson?.shown.showsKeys) return [];
  const panel = planKeysPanel(state, HEADING_FROM_ROWS - 1);
  const needed = Math.max(1, panel.keys.length) + 2;
  return needed <= height ? drawKeysPanel(state, panel, { width, height: needed }, glyphs) : [];
}

function drawContent(
  state: State,
  panel: KeysPanel,
  { width, height }: Area,
  glyphs: Glyphs,
): readonly Row[] {
  const recent = recentKeys.get(state);
  const { problem, loadedAt } = recent;
  const { source, keys, sides, steps = [] } = panel;
  const count = countKeys(state);
  const name = count == null || state.lesson !== null ? 'KEYS' : `KEYS ${formatWithCommas(count)}`;
  const title = (remark = '', style: 'dim' | 'warn' = 'dim'): Row =>
    panelTitle(name, width, glyphs, textRow(remark, style));
  if (state.replay) return [title(), textRow(' Keys are not recorded.', 'dim')];
  if (state.moment !== null && recent.revision !== source?.revision) return [title()];
  if (keys.length === 0) {
    if (problem !== null) {
      return [title(), textRow(` ${sanitizeUntrustedText(problem, width)}`, 'warn')];
    }
    if (
      state.traffic.isRunning ||
      count === undefined ||
      (count !== 0 && (loadedAt === null || count !== null))
    ) {
      return [title()];
    }
    return steps.length === 0
      ? [title(), textRow(' The store is empty.', 'dim')]
      : [title('empty; try this'), ...steps];
  }

  const top =
    problem !== null || count === undefined
      ? title('may be outdated', 'warn')
      : title(describeOrder(state, panel));

  const linked = (rows: readonly Row[]): readonly Row[] =>
    rows.map((row, i) => clickable(row, { type: 'key', key: keys[i]?.key ?? '' }));
  if (sides.length === 0) return [top, ...linked(drawList(state, keys, width, glyphs)), ...steps];

  const hasHeading = height >= HEADING_FROM_ROWS;
  const [heading = [], ...rows] = drawSides(state, panel, width, !hasHeading, glyphs);
  return [...(hasHeading ? [top] : []), heading, ...linked(rows)];
}

function describeOrder({ lesson }: State, { keys, isSample, hasDifferences }: KeysPanel): string {
  if (lesson !== null) return '';
  if (isSample) return SAMPLE;
  if (hasDifferences) return 'differences first';
  // A key that the user has just changed stands before newer ones, and so do the user's keys before
  // those of the traffic.
  const revisions = keys.map(({ kv }) => kv?.modRevision ?? 0);
  const isSorted = revisions.every((revision, i) => revision <= (revisions[i - 1] ?? revision));
  return isSorted && !keys.some(({ key }) => isTrafficKey(key)) ? 'newest first' : '';
}

function drawName(state: State, key: string, room: number, { mark, ellipsis }: Glyphs): Row {
  if (isTrafficKey(key)) {
    return [dim(` ${key.length < room ? key : key.replace(TRAFFIC_FOLDER, `${ellipsis}/`)}`)];
  }
  const name = sanitizeUntrustedText(
    state.lesson === null ? key : key.slice(LESSON_KEY_PREFIX.length),
    room + 1,
  );
  return markedKeys(state).includes(key) ? textRow(mark + name, 'key') : textRow(` ${name}`);
}

function drawValue(state: State, { key, kv }: ListedKey, width: number): Span {
  if (kv === null) return dim('(deleted)');
  const usual = isTrafficKey(key) ? 'plain' : 'bold';
  return span(summarizeValue(kv.value, width), markedKeys(state).includes(key) ? 'key' : usual);
}

function drawList(
  state: State,
  keys: readonly ListedKey[],
  width: number,
  glyphs: Glyphs,
): readonly Row[] {
  const most = Math.floor(width * 0.6);
  const columns = [
    column<ListedKey>('', 100, ({ key }) => drawName(state, key, most, glyphs), {
      shrinkTo: most,
      growTo: most,
    }),
    column<ListedKey>('', 95, (key) => [drawValue(state, key, width)], {
      shrinkTo: Math.floor(width / 4),
      minWidth: width,
    }),
    rightColumn<ListedKey>('', 90, ({ kv }) => `rev ${kv?.modRevision}`, { style: 'dim' }),
  ];

  return table(keys, columns, width - 1, glyphs).slice(1);
}

interface ValueColumn {
  readonly nodes: readonly string[];
  readonly isStale: boolean;
  readonly cells: readonly Span[];
}

/**
 * Returns the names of the nodes, and then a row for each key. The columns are in the order of the
 * cards.
 */
function drawSides(
  state: State,
  panel: KeysPanel,
  width: number,
  isTitle: boolean,
  glyphs: Glyphs,
): readonly Row[] {
  const groups = groupNodes(state.status);
  const groupOf = (each?: ValueColumn): number =>
    groups.findIndex(({ nodes }) => nodes.some(({ id }) => id === each?.nodes[0]));
  const columns = listColumns(state, panel, width)
    .slice(
      0,
      Math.max(2, Math.floor((width - NAME_CELLS + DIVIDER_CELLS) / (VALUE_CELLS + DIVIDER_CELLS))),
    )
    .sort((a, b) => groupOf(a) - groupOf(b));

  const room = width - DIVIDER_CELLS * (columns.length - 1);
  const most = Math.max(
    NAME_CELLS,
    Math.min(Math.floor(width * 0.4), room - VALUE_CELLS * columns.length),
  );

  const names = panel.keys.map(({ key }) => drawName(state, key, most - 1, glyphs));
  const nameCells = clamp(Math.max(...names.map(rowWidth)) + 2, NAME_CELLS, most);

  // Short values stay close together, so that the eye can compare them.
  const wanted = Math.max(
    LABEL_CELLS,
    ...columns.flatMap((each) => each.cells.map((cell) => cell.cells)),
  );

  const cells = Math.min(wanted, Math.floor((room - nameCells) / columns.length));
  const divider = (x: number): Span =>
    groupOf(columns[x]) === groupOf(columns[x - 1])
      ? span(` ${glyphs.vertical} `, 'warn')
      : span(` ${shapesOf(glyphs).wall} `, 'bad');

  const join = (name: Row, cellOf: (each: ValueColumn, room: number) => Row): Row => [
    ...fitRow(name, nameCells - 1, glyphs.ellipsis),
    span(' '),
    ...columns.flatMap((each, x) => {
      const own = x === columns.length - 1 ? room - nameCells - x * cells : cells;
      return [...(x === 0 ? [] : [divider(x)]), ...fitRow(cellOf(each, own), own, glyphs.ellipsis)];
    }),
  ];

  const heading = join(isTitle ? panelTitle('KEYS', nameCells - 1, glyphs) : [], (each, own) => {
    const label = drawLabel(state, each, isTitle ? own - 2 : own, glyphs);
    return isTitle
      ? [label, dim(` ${glyphs.horizontal.repeat(Math.max(0, own - label.cells - 1))}`)]
      : [label];
  });

  return [heading, ...names.map((name, y) => join(name, (each) => each.cells.slice(y, y + 1)))];
}

function listColumns(
  state: State,
  { source, keys, sides }: KeysPanel,
  width: number,
): readonly ValueColumn[] {
  const current = state.status.nodes.filter(
    (node) => isReporting(node) && !source?.stale.some(({ id }) => id === node.id),
  );

  const others = sides.map((side): ValueColumn => {
    const cells = keys.map(({ key, kv }): Span => {
      const own = valueOn(side, key);
      if (own === undefined) return dim(`(${side.problem ?? 'not known'})`);
      if (own === null) return span('(not there)', kv === null ? 'plain' : 'warn');
      const isRewritten = own.value === kv?.value && own.modRevision !== kv.modRevision;
      const text = `${summarizeValue(own.value, width)}${isRewritten ? ` (rev ${own.modRevision})` : ''}`;
      return span(text, own.modRevision === kv?.modRevision ? 'plain' : 'warn');
    });

    // The rows may be equal although the node lacks other changes. A leader that was just cut off
    // may even be ahead.
    const isStale = side.problem === null && side.revision < (recentKeys.get(state).revision ?? 0);
    return { nodes: side.nodes, cells, isStale };
  });

  return [
    {
      nodes: current.map(({ id }) => id),
      isStale: false,
      cells: keys.map((key) => drawValue(state, key, width)),
    },
    ...others,
  ];
}

function drawLabel(
  state: State,
  { nodes, isStale }: ValueColumn,
  width: number,
  glyphs: Glyphs,
): Span {
  const names = nodes.map((id) => nodeLabel(state, id, glyphs, width));
  const all = names.join(' ');
  const short = `${names[0]} +${names.length - 1}`;
  const texts = [
    ...(isStale
      ? [`${all} (stale)`, `${all} stale`, `${short} stale`, `${names.length} stale`]
      : []),
    all,
    short,
    formatCountWithNoun(names.length, 'node'),
  ];

  return span(firstFitting(texts, width), isStale ? 'warn' : 'bold');
}
