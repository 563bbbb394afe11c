/** The Checks view: the invariants, and the results of checking them continuously. */

import { sanitizeUntrustedText } from '../../../base/text/cell-width.ts';
import {
  formatCountWithNoun,
  formatPastTime,
  formatWithCommas,
} from '../../../base/text/wording.ts';
import { renderTimelineText } from '../../../check/timeline.ts';
import type {
  ComparedLogRange,
  InvariantCheckResult,
  LinearizabilityStatus,
  SafetyChecks,
} from '../../../cluster/safety-checks.ts';
import {
  FILTER,
  HEAL_KEYS,
  LAST_VIEW,
  OPEN,
  QUIET_FAULT_MENU,
  WHY_PROBLEM,
} from '../../actions/keys.ts';
import { TRAFFIC_KEYS } from '../../actions/traffic.ts';
import { TRAVEL_KEYS } from '../../actions/travel.ts';
import { filterRemark, labelled, panelTitle } from '../../drawing/panel.ts';
import {
  dim,
  EMPTY_ROW,
  type Row,
  rowWidth,
  type Style,
  span,
  textRow,
  truncateRow,
} from '../../drawing/rows.ts';
import { type Columns, column, DIM, rightColumn, table } from '../../drawing/table.ts';
import type { Glyphs } from '../../drawing/theme.ts';
import { type Keymap, keyFor } from '../../input/keymap.ts';
import { filtered, filterOf, wordFilter } from '../../state/filter.ts';
import { show, type View } from '../../state/pane.ts';
import { notify, type State } from '../../state/state.ts';
import { renderTorturePanel } from '../../widgets/torture.ts';

export const checksView: View = {
  id: 'checks',
  title: 'Checks',
  key: '9',
  about: "Raft's invariants and linearizability",
  history: ['events'],
  keys: [
    ...TRAFFIC_KEYS,
    OPEN,
    FILTER,
    QUIET_FAULT_MENU,
    WHY_PROBLEM,
    ...HEAL_KEYS,
    ...TRAVEL_KEYS,
    LAST_VIEW,
  ],
  filters: [wordFilter('checks')],
  isLive: true,
  isStart: ({ torture }) => torture !== null,
  shows: () => 'torture',
  open: (state) =>
    state.checks === null
      ? notify(state, 'This cluster is not checked.')
      : openReport(state, state.checks),
  render: (state, { width }, glyphs) => [
    ...(state.torture === null
      ? []
      : renderTorturePanel(state.torture, width, glyphs, keyFor(state.keymap, 'quit'))),
    ...renderChecks(state, width, glyphs),
  ],
};

function openReport(state: State, checks: SafetyChecks): State {
  const { culprit, drawn = [] } = checks.traffic;
  const timeline =
    culprit === null
      ? drawn
      : renderTimelineText(culprit, { width: Math.max(40, state.size.columns - 8), ascii: true });
  return show(state, 'output', {
    title: 'checks',
    lines: formatInvariantReport(checks, timeline),
    prose: false,
  });
}

function formatInvariantReport(
  { promises, coverage, traffic }: SafetyChecks,
  timeline: readonly string[],
): readonly string[] {
  const { from, to, behind, skipped } = coverage;
  const entries = `Entries ${from} to ${to} were compared one by one; ${skipped} skipped, ${behind} left to check.`;
  return [
    ...[...promises.filter(isViolated), ...promises.filter((each) => !isViolated(each))].flatMap(
      ({ id, promise, source, state, checked, detail }) => [
        `${id}: ${state === 'not-yet' ? 'nothing to compare yet' : `${state}, compared ${formatCountWithNoun(checked, 'time')}`}`,
        `  ${promise} (${source})`,
        ...(detail === null ? [] : [`  ${detail}`]),
      ],
    ),
    '',
    entries,
    'Hashes of the whole state are compared at every 256th index, and whenever two nodes are at the same index.',
    '',
    `Operations of this console: ${traffic.verdict === 'none' ? 'none yet' : `${traffic.verdict}, ${traffic.checked} checked`}`,
    ...(traffic.detail === null ? [] : [`  ${traffic.detail}`]),
    ...(timeline.length === 0 ? [] : ['', ...timeline]),
  ];
}

const isViolated = ({ state }: InvariantCheckResult): boolean => state === 'broken';

function renderChecks(
  { checks, moment, torture, keymap, filters, debug, wall }: State,
  width: number,
  glyphs: Glyphs,
): readonly Row[] {
  if (checks === null) {
    const why =
      moment === null
        ? 'This cluster is not checked.'
        : 'No checks were recorded before this moment.';
    return [panelTitle('CHECKS', width, glyphs), [dim(` ${why}`)]];
  }

  const { coverage, traffic } = checks;
  const shown = filtered(
    { filters },
    'checks',
    checks.promises,
    ({ id, promise, state, source }) => `${id.replaceAll('-', ' ')} ${promise} ${state} ${source}`,
  );

  const lines = [
    panelTitle(titleOf(checks), width, glyphs, [
      ...filterRemark(filterOf({ filters }, 'checks')),
      ...(checks.promises.length === 0 ? [] : renderCoverage(coverage)),
    ]),
    ...(checks.promises.length === 0
      ? [textRow(' This engine does not show its logs, so no invariant is checked.', 'dim')]
      : table(shown, columnsOf(shown, wall, width, glyphs), width, glyphs)),
    // Separates two panels by an empty row, except during a torture run, whose progress takes the
    // space.
    ...(torture === null ? [EMPTY_ROW] : []),
    ...(debug === null
      ? [
          panelTitle('OPERATIONS OF THIS CONSOLE', width, glyphs),
          ...trafficRows(traffic, width, glyphs, keymap, wall),
        ]
      : []),
  ];

  return lines.map((line) => truncateRow(line, width, glyphs.ellipsis));
}

function titleOf({ promises }: SafetyChecks): string {
  if (promises.length === 0) return 'CHECKS';
  const violated = promises.filter(isViolated).length;
  if (violated > 0) return `CHECKS ${formatCountWithNoun(violated, 'invariant')} VIOLATED`;
  const holding = promises.filter(({ state }) => state === 'holds').length;
  return `CHECKS ${holding} of ${formatCountWithNoun(promises.length, 'invariant')} verified`;
}

function renderCoverage({ from, to, behind, skipped }: ComparedLogRange): Row {
  if (to === 0) return [dim('no entries read yet')];
  const remaining: Row =
    behind === 0 ? [] : [span(`, ${formatWithCommas(behind)} waiting`, 'warn')];
  const hashOnly: Row = skipped === 0 ? [] : [dim(`, ${formatWithCommas(skipped)} by hash only`)];
  return [
    span(`checked entries ${formatWithCommas(from)} to ${formatWithCommas(to)}`),
    ...remaining,
    ...hashOnly,
  ];
}

/**
 * The MEANS column is hidden if it does not fit, unless it describes a violation. The report always
 * includes it.
 */
const columnsOf = (
  shown: readonly InvariantCheckResult[],
  wall: number,
  width: number,
  glyphs: Glyphs,
): Columns<InvariantCheckResult> => [
  column('   INVARIANT', 100, ({ id, state }) => [
    span(` ${glyphOf(state, glyphs)} `, STYLES[state]),
    span(id.replaceAll('-', ' '), state === 'broken' ? 'bad' : 'plain'),
  ]),
  rightColumn('CHECKED', 90, ({ checked }) =>
    textRow(formatWithCommas(checked), checked === 0 ? 'dim' : 'plain'),
  ),
  column(
    'LAST',
    80,
    ({ lastAt }) => (lastAt === null ? '-' : formatPastTime(lastAt, wall, false)),
    DIM,
  ),
  column(
    'MEANS',
    70,
    ({ promise, detail }) =>
      detail === null ? promise : textRow(sanitizeUntrustedText(detail, width), 'bad'),
    shown.some(({ detail }) => detail !== null) ? { ...DIM, shrinkTo: 20 } : DIM,
  ),
  column('SOURCE', 50, ({ source }) => source, DIM),
];

const STYLES: Readonly<Record<InvariantCheckResult['state'], Style>> = {
  holds: 'good',
  broken: 'bad',
  'not-yet': 'dim',
};

function glyphOf(state: InvariantCheckResult['state'], glyphs: Glyphs): string {
  if (state === 'broken') return glyphs.broken;
  return state === 'holds' ? glyphs.holds : glyphs.ellipsis;
}

function trafficRows(
  traffic: LinearizabilityStatus,
  width: number,
  glyphs: Glyphs,
  keymap: Keymap,
  wall: number,
): readonly Row[] {
  const { verdict, checked, waiting, unknown, leftOut, lastAt, detail } = traffic;
  if (verdict === 'none') {
    const none: Row =
      waiting === 0
        ? [
            dim('No operations yet: press '),
            span(keyFor(keymap, 'command'), 'key'),
            dim(' and run put or get.'),
          ]
        : [dim('Checking the first operations.')];
    return [[dim(` ${glyphs.ellipsis} `), ...none]];
  }

  const counts = labelled([
    ['  checked', formatWithCommas(checked)],
    ['waiting', formatWithCommas(waiting)],
    ['unknown', formatWithCommas(unknown)],
    ['skipped', formatWithCommas(leftOut)],
  ]);

  const last = labelled([['  last', lastAt === null ? '-' : formatPastTime(lastAt, wall, false)]]);
  const [glyph, words, style] = VERDICTS[verdict](glyphs);
  const line: Row = [span(` ${glyph} `, style), span(words, style), ...counts];
  const lines =
    rowWidth([...line, ...last]) <= width ? [[...line, ...last]] : [line, [span(' '), ...last]];
  return detail === null
    ? lines
    : [
        ...lines,
        [span(`   ${sanitizeUntrustedText(detail, width)}`, 'bad')],
        [span('   '), ...howToSee(keymap)],
      ];
}

const howToSee = (keymap: Keymap): Row => [
  span(keyFor(keymap, 'open'), 'key'),
  dim(' shows the operations that contradict each other'),
];

const VERDICTS: Readonly<
  Record<
    Exclude<LinearizabilityStatus['verdict'], 'none'>,
    (glyphs: Glyphs) => readonly [glyph: string, words: string, style: Style]
  >
> = {
  linearizable: (glyphs) => [glyphs.holds, 'linearizable', 'good'],
  'not-linearizable': (glyphs) => [glyphs.broken, 'NOT LINEARIZABLE', 'bad'],
  'gave-up': (glyphs) => [glyphs.unknown, 'undecided', 'warn'],
};
