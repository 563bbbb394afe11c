/** The console's view of injected faults: how long they have lasted, what they have caused, and how to heal them. */

import { sanitizeUntrustedText } from '../../base/text/cell-width.ts';
import { formatAge } from '../../base/text/duration.ts';
import type { ActiveFault } from '../../ops/cluster/driver.ts';
import { describeLinkFaultAfterUndo } from '../../ops/explain/link-rule.ts';
import { createTextSpan, type TerminalRow } from '../drawing/rows.ts';
import type { TerminalGlyphs } from '../drawing/theme.ts';
import { type Keymap, keyboardKeyLabelForAction } from '../input/keymap.ts';
import { filterConsoleFaults } from '../state/list-filter.ts';
import type { ConsoleState } from '../state/state.ts';
import { consoleReadOnlyReason } from '../update/update-moment.ts';
import {
  type ConsoleTableColumn,
  createTableCell,
  renderFilterRemark,
  renderListRows,
  renderPanelTitle,
  renderTable,
} from './parts.ts';
import {
  displayedFaultExperimentOutcome,
  findFaultExperiment,
  renderEndedFaults,
  renderFaultExperiment,
  renderFaultExperimentVerdict,
} from './trial-rows.ts';

export function renderActiveFaultsPanel(
  state: ConsoleState,
  width: number,
  height: number,
  glyphs: TerminalGlyphs,
): readonly TerminalRow[] {
  const { faults } = state.status;
  const note: TerminalRow =
    faults.length === 0
      ? []
      : [createTextSpan(keyboardKeyLabelForAction(state.keymap, 'heal-all'), 'key'), createTextSpan(' heals all', 'dim')];
  const title = renderPanelTitle(`FAULTS ${faults.length}`, width, glyphs, note);
  if (faults.length === 0)
    return [
      title,
      consoleReadOnlyReason(state) !== null
        ? [createTextSpan(' None.', 'dim')]
        : [
            createTextSpan(' None. Press ', 'dim'),
            createTextSpan(keyboardKeyLabelForAction(state.keymap, 'fault-menu'), 'key'),
            createTextSpan(' to inject a fault.', 'dim'),
          ],
    ].slice(0, height);
  const newest = faults.at(-1);
  const rows = faults
    .slice(-Math.max(1, height - 1))
    .map(
      (fault): TerminalRow => [
        createTextSpan(` ${fault.id} `, 'bold'),
        createTextSpan(sanitizeUntrustedText(fault.command, width), 'warn'),
        createTextSpan(`  ${ageOf(fault, state.wall)}`, 'dim'),
        ...(isBroken(state, fault) ? [createTextSpan(`  ${glyphs.broken} not as predicted`, 'bad')] : []),
        ...(fault === newest
          ? [
              createTextSpan(`  ${keyboardKeyLabelForAction(state.keymap, 'undo')}`, 'key'),
              createTextSpan(` ${undoes(fault)}`, 'dim'),
            ]
          : []),
      ],
    );
  return [title, ...rows].slice(0, height);
}

function undoes(fault: ActiveFault): string {
  const back = describeLinkFaultAfterUndo(fault);
  return back === null ? 'undoes' : `goes back to ${back}`;
}

function isBroken(state: ConsoleState, fault: ActiveFault): boolean {
  const trial = findFaultExperiment(state, fault);
  return trial !== null && displayedFaultExperimentOutcome(state, trial).verdict === 'broken';
}

function ageOf({ since, until }: ActiveFault, wall: number): string {
  const left = until === null ? '' : `, ${formatAge(until - wall)} left`;
  return `${formatAge(wall - since)}${left}`;
}

export function renderFaultsView(
  state: ConsoleState,
  width: number,
  height: number,
  glyphs: TerminalGlyphs,
): readonly TerminalRow[] {
  const faults = filterConsoleFaults(state);
  const all = state.status.faults.length;
  const title = renderPanelTitle(`FAULTS ${all}`, width, glyphs, renderFilterRemark(state.filters.faults));
  if (faults.length === 0 && all > 0) return [title, createTableCell(' No fault matches. Esc clears the filter.', 'dim')];
  if (faults.length === 0)
    return [title, [], ...nothingBroken(state), [], ...renderEndedFaults(state, width, height - 6, glyphs)];
  const { header, rows } = renderTable(columnsOf(state, width, glyphs), width, glyphs);
  const chosen = faults[state.faultCursor];
  const pane = chosen === undefined || height < 10 ? [] : [[], ...renderFaultExperiment(state, chosen, width, glyphs)];
  const room = Math.max(1, Math.min(faults.length, height - 2 - pane.length));
  const left = height - 2 - room - pane.length;
  const top = Math.max(0, Math.min(state.faultCursor - Math.floor(room / 2), rows.length - room));
  const shown = renderListRows(rows, 0, state.faultCursor, width, glyphs);
  const ended = left < 3 ? [] : [[], ...renderEndedFaults(state, width, left - 1, glyphs)];
  return [title, header, ...shown.slice(top, top + room), ...pane, ...ended];
}

/** Draws the faults view without active faults. It explains how to inject faults, unless the console is read-only. */
function nothingBroken(state: ConsoleState): readonly TerminalRow[] {
  const { keymap } = state;
  const said: TerminalRow = [createTextSpan(' No active faults.')];
  return consoleReadOnlyReason(state) === null ? [said, ...howToBreak(keymap)] : [said];
}

const howToBreak = (keymap: Keymap): readonly TerminalRow[] => [
  [
    createTextSpan(' To inject one: select nodes in the overview with ', 'dim'),
    createTextSpan(keyboardKeyLabelForAction(keymap, 'mark'), 'key'),
    createTextSpan(' and press ', 'dim'),
    createTextSpan(keyboardKeyLabelForAction(keymap, 'fault-menu'), 'key'),
    createTextSpan('.', 'dim'),
  ],
  [
    createTextSpan(' '),
    createTextSpan(keyboardKeyLabelForAction(keymap, 'undo'), 'key'),
    createTextSpan(' undoes the latest fault, ', 'dim'),
    createTextSpan(keyboardKeyLabelForAction(keymap, 'heal-all'), 'key'),
    createTextSpan(' heals all.', 'dim'),
  ],
];

function columnsOf(state: ConsoleState, width: number, glyphs: TerminalGlyphs): readonly ConsoleTableColumn[] {
  const { faultCursor, wall } = state;
  const faults = filterConsoleFaults(state);
  const column = (
    title: string,
    align: 'left' | 'right',
    keep: number,
    cellOf: (fault: ActiveFault, i: number) => TerminalRow,
  ): ConsoleTableColumn => ({
    title,
    align,
    keep,
    cells: faults.map(cellOf),
  });
  const ends = ({ until }: ActiveFault): TerminalRow =>
    createTableCell(until === null ? 'when healed' : `in ${formatAge(until - wall)}`, until === null ? 'dim' : 'plain');
  return [
    column('    ID', 'right', 90, ({ id }, i) => [
      createTextSpan(i === faultCursor ? `${glyphs.cursor} ` : '  ', 'key'),
      createTextSpan(String(id), 'bold'),
    ]),
    {
      ...column('COMMAND', 'left', 100, ({ command }) => createTableCell(sanitizeUntrustedText(command, width), 'warn')),
      shrinkTo: 14,
    },
    column('FOR', 'right', 80, ({ since }) => createTableCell(formatAge(wall - since))),
    column('ENDS', 'right', 70, ends),
    ...(faults.some((fault) => findFaultExperiment(state, fault) !== null)
      ? [column('RESULT', 'left', 65, (fault) => [renderFaultExperimentVerdict(state, fault, glyphs)])]
      : []),
    column('SET BY', 'left', 60, ({ owner }) => createTableCell(owner === 'cli' ? 'cli' : 'console', 'dim')),
    column('NODES', 'left', 50, ({ nodes }) => createTableCell(nodes.join(' '))),
  ];
}
