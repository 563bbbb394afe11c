/** The console's view of the invariants and their check results. A running cluster is checked continuously. */

import { sanitizeUntrustedText } from '../../base/text/cell-width.ts';
import { formatClockTime, formatCountWithNoun, formatWithCommas } from '../../base/text/wording.ts';
import type {
  ClusterSafetyCheckResults,
  InvariantCheckResult,
  LiveLinearizabilityCheckResult,
  LogRangeComparedBetweenNodes,
} from '../../ops/cluster/driver.ts';
import {
  createTextSpan,
  EMPTY_TERMINAL_ROW,
  type TerminalRow,
  type TerminalTextStyle,
  truncateRowToWidth,
} from '../drawing/rows.ts';
import type { TerminalGlyphs } from '../drawing/theme.ts';
import { type Keymap, keyboardKeyLabelForAction } from '../input/keymap.ts';
import { filterConsoleInvariantChecks } from '../state/list-filter.ts';
import type { ConsoleState } from '../state/state.ts';
import {
  type ConsoleTableColumn,
  createTableCell,
  renderFilterRemark,
  renderLabelValuePairs,
  renderPanelTitle,
  renderTable,
} from './parts.ts';
import { renderTortureTestPanel } from './torture-block.ts';

export function renderInvariantChecksView(state: ConsoleState, width: number, glyphs: TerminalGlyphs): readonly TerminalRow[] {
  const { torture } = state;
  const block =
    torture === null ? [] : renderTortureTestPanel(torture, width, glyphs, keyboardKeyLabelForAction(state.keymap, 'quit'));
  return [...block, ...promisesAndTraffic(state, width, glyphs)];
}

function promisesAndTraffic(
  { checks, moment, torture, keymap, filters, debug }: ConsoleState,
  width: number,
  glyphs: TerminalGlyphs,
): readonly TerminalRow[] {
  if (checks === null) {
    const why = moment === null ? 'This cluster is not checked.' : 'No checks were recorded before this moment.';
    return [renderPanelTitle('CHECKS', width, glyphs), [createTextSpan(` ${why}`, 'dim')]];
  }
  const { coverage, traffic } = checks;
  const { header, rows } = renderTable(
    columnsOf(filterConsoleInvariantChecks(checks.promises, { filters }), width, glyphs),
    width,
    glyphs,
  );
  const lines = [
    renderPanelTitle(titleOf(checks), width, glyphs, [
      ...renderFilterRemark(filters.checks),
      ...(checks.promises.length === 0 ? [] : coverageWords(coverage)),
    ]),
    ...(checks.promises.length === 0
      ? [createTableCell(' This engine does not show its logs, so no invariant is checked.', 'dim')]
      : [header, ...rows]),
    // Separates two panels by an empty row, except during a torture run, whose progress takes the space.
    ...(torture === null ? [EMPTY_TERMINAL_ROW] : []),
    ...(debug === null
      ? [renderPanelTitle('OPERATIONS OF THIS CONSOLE', width, glyphs), ...trafficRows(traffic, width, glyphs, keymap)]
      : []),
  ];
  return lines.map((line) => truncateRowToWidth(line, width, glyphs.ellipsis));
}

function titleOf({ promises }: ClusterSafetyCheckResults): string {
  if (promises.length === 0) return 'CHECKS';
  const broken = promises.filter(({ state }) => state === 'broken').length;
  if (broken > 0) return `CHECKS ${formatCountWithNoun(broken, 'invariant')} VIOLATED`;
  const holding = promises.filter(({ state }) => state === 'holds').length;
  return `CHECKS ${holding} of ${formatCountWithNoun(promises.length, 'invariant')} verified`;
}

/** Describes which part of the logs the invariant checks have compared entry by entry. */
function coverageWords({ from, to, behind, skipped }: LogRangeComparedBetweenNodes): TerminalRow {
  if (to === 0) return [createTextSpan('no entries read yet', 'dim')];
  const late: TerminalRow = behind === 0 ? [] : [createTextSpan(`, ${formatWithCommas(behind)} left`, 'warn')];
  const gone: TerminalRow = skipped === 0 ? [] : [createTextSpan(`, ${formatWithCommas(skipped)} by hash only`, 'dim')];
  return [createTextSpan(`entries ${formatWithCommas(from)} to ${formatWithCommas(to)}`), ...late, ...gone];
}

function columnsOf(
  promises: readonly InvariantCheckResult[],
  width: number,
  glyphs: TerminalGlyphs,
): readonly ConsoleTableColumn[] {
  const column = (
    title: string,
    align: 'left' | 'right',
    keep: number,
    cellOf: (check: InvariantCheckResult) => TerminalRow,
  ): ConsoleTableColumn => ({
    title,
    align,
    keep,
    cells: promises.map(cellOf),
  });
  return [
    column('   INVARIANT', 'left', 100, (check) => [
      createTextSpan(` ${glyphOf(check.state, glyphs)} `, STYLES[check.state]),
      createTextSpan(check.id.replaceAll('-', ' '), check.state === 'broken' ? 'bad' : 'plain'),
    ]),
    column('CHECKED', 'right', 90, ({ checked }) => createTableCell(formatWithCommas(checked), checked === 0 ? 'dim' : 'plain')),
    column('LAST', 'left', 80, ({ lastAt }) => createTableCell(lastAt === null ? '-' : formatClockTime(lastAt, false), 'dim')),
    {
      ...column('MEANS', 'left', 70, ({ promise, detail }) =>
        detail === null ? createTableCell(promise, 'dim') : createTableCell(sanitizeUntrustedText(detail, width), 'bad'),
      ),
      shrinkTo: 20,
    },
    column('SOURCE', 'left', 50, ({ source }) => createTableCell(source, 'dim')),
  ];
}

const STYLES: Readonly<Record<InvariantCheckResult['state'], TerminalTextStyle>> = {
  holds: 'good',
  broken: 'bad',
  'not-yet': 'dim',
};

function glyphOf(state: InvariantCheckResult['state'], glyphs: TerminalGlyphs): string {
  if (state === 'broken') return glyphs.broken;
  return state === 'holds' ? glyphs.holds : glyphs.ellipsis;
}

function trafficRows(
  traffic: LiveLinearizabilityCheckResult,
  width: number,
  glyphs: TerminalGlyphs,
  keymap: Keymap,
): readonly TerminalRow[] {
  const { verdict, checked, waiting, unknown, leftOut, lastAt, detail } = traffic;
  if (verdict === 'none') {
    const none: TerminalRow =
      waiting === 0
        ? [
            createTextSpan('No operations yet: press ', 'dim'),
            createTextSpan(keyboardKeyLabelForAction(keymap, 'command'), 'key'),
            createTextSpan(' and run put or get.', 'dim'),
          ]
        : [createTextSpan('Checking the first operations.', 'dim')];
    return [[createTextSpan(` ${glyphs.ellipsis} `, 'dim'), ...none]];
  }
  const counts = renderLabelValuePairs([
    ['  checked', formatWithCommas(checked)],
    ['waiting', formatWithCommas(waiting)],
    ['unknown', formatWithCommas(unknown)],
    ['skipped', formatWithCommas(leftOut)],
    ['last', lastAt === null ? '-' : formatClockTime(lastAt, false)],
  ]);
  const [glyph, words, style] = VERDICTS[verdict](glyphs);
  const line: TerminalRow = [createTextSpan(` ${glyph} `, style), createTextSpan(words, style), ...counts];
  return detail === null
    ? [line]
    : [line, [createTextSpan(`   ${sanitizeUntrustedText(detail, width)}`, 'bad')], [createTextSpan('   '), ...howToSee(keymap)]];
}

const howToSee = (keymap: Keymap): TerminalRow => [
  createTextSpan(keyboardKeyLabelForAction(keymap, 'open'), 'key'),
  createTextSpan(' shows the operations that contradict each other', 'dim'),
];

const VERDICTS: Readonly<
  Record<
    Exclude<LiveLinearizabilityCheckResult['verdict'], 'none'>,
    (glyphs: TerminalGlyphs) => readonly [glyph: string, words: string, style: TerminalTextStyle]
  >
> = {
  linearizable: (glyphs) => [glyphs.holds, 'linearizable', 'good'],
  'not-linearizable': (glyphs) => [glyphs.broken, 'NOT LINEARIZABLE', 'bad'],
  'gave-up': (glyphs) => [glyphs.unknown, 'undecided', 'warn'],
};
