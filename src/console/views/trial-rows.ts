/** Draws the forecast of a fault and its observed effects, side by side or below each other. */

import { sanitizeUntrustedText, wrapTextByWord } from '../../base/text/cell-width.ts';
import { formatClockTime } from '../../base/text/wording.ts';
import type { ActiveFault } from '../../ops/cluster/driver.ts';
import { createTextSpan, type StyledTextSpan, type TerminalRow } from '../drawing/rows.ts';
import type { TerminalGlyphs } from '../drawing/theme.ts';
import { evaluateFaultExperiment, type FaultExperimentOutcome } from '../state/outcome.ts';
import type { ConsoleState } from '../state/state.ts';
import type { FaultExperiment } from '../state/trials.ts';
import { createTableCell, renderPanelTitle } from './parts.ts';

export function findFaultExperiment({ trials }: ConsoleState, fault: Pick<ActiveFault, 'id'>): FaultExperiment | null {
  return trials.list.find((trial) => trial.fault.id === fault.id) ?? null;
}

/** Compares a fault's forecast with its effects, as far as they are known at the displayed moment. */
export function displayedFaultExperimentOutcome({ events, wall }: ConsoleState, trial: FaultExperiment): FaultExperimentOutcome {
  return evaluateFaultExperiment(trial, events.items, wall);
}

/** Draws in a few words whether the forecast of a fault was right; empty for a fault without a forecast. */
export function renderFaultExperimentVerdict(
  state: ConsoleState,
  fault: Pick<ActiveFault, 'id'>,
  glyphs: TerminalGlyphs,
): StyledTextSpan {
  const trial = findFaultExperiment(state, fault);
  if (trial === null) return createTextSpan('');
  switch (displayedFaultExperimentOutcome(state, trial).verdict) {
    case 'kept':
      return createTextSpan(`${glyphs.holds} as predicted`, 'good');
    case 'broken':
      return createTextSpan(`${glyphs.broken} not as predicted`, 'bad');
    case 'open':
      return createTextSpan('measuring', 'dim');
    case 'cut short':
      return createTextSpan('not measured: another fault began', 'dim');
  }
}

/** Draws the forecast of a fault and its observed effects, for the pane below the list of faults. */
export function renderFaultExperiment(
  state: ConsoleState,
  fault: ActiveFault,
  width: number,
  glyphs: TerminalGlyphs,
): readonly TerminalRow[] {
  const trial = findFaultExperiment(state, fault);
  const title = renderPanelTitle(`FAULT ${fault.id}`, width, glyphs, [renderFaultExperimentVerdict(state, fault, glyphs)]);
  if (trial === null)
    return [title, createTableCell(' No prediction: the fault is older than this console, or --only was in use.', 'dim')];
  return [title, ...told(displayedFaultExperimentOutcome(state, trial), width, glyphs)];
}

function told(
  { predicted, observed, wrong }: FaultExperimentOutcome,
  width: number,
  glyphs: TerminalGlyphs,
): readonly TerminalRow[] {
  const labelled = (label: string, text: string, style: StyledTextSpan['style']): readonly TerminalRow[] =>
    wrapTextByWord(sanitizeUntrustedText(text, width * 4), width - 13, glyphs.ellipsis).map((line, i) => [
      createTextSpan(` ${(i === 0 ? label : '').padEnd(11)}`, 'dim'),
      createTextSpan(line, style),
    ]);
  return [
    ...labelled('predicted', predicted, 'plain'),
    ...labelled('observed', observed === '' ? 'not known yet' : observed, observed === '' ? 'dim' : 'plain'),
    ...(wrong.length === 0 ? [] : labelled(`${glyphs.broken} but`, wrong.join(', '), 'bad')),
  ];
}

/** Describes the forecast of a fault and its observed effects, as lines below its event. */
export function describeFaultExperiment(state: ConsoleState, fault: number | null): readonly string[] {
  const trial = fault === null ? null : findFaultExperiment(state, { id: fault });
  if (trial === null) return [];
  const { predicted, observed, wrong, verdict } = displayedFaultExperimentOutcome(state, trial);
  const end = verdict === 'kept' ? 'As predicted.' : wrong.length === 0 ? '' : `Not as predicted: ${wrong.join(', ')}.`;
  return [`Predicted: ${predicted}.`, observed === '' ? '' : `Observed: ${observed}.`, end].filter((line) => line !== '');
}

/** Lists the faults that have ended, the newest first. */
export function renderEndedFaults(
  state: ConsoleState,
  width: number,
  height: number,
  glyphs: TerminalGlyphs,
): readonly TerminalRow[] {
  const active = new Set(state.status.faults.map(({ id }) => id));
  const ended = state.trials.list.filter(({ fault }) => !active.has(fault.id) && fault.since <= state.wall).toReversed();
  if (ended.length === 0 || height < 2) return [];
  const rows = ended.slice(0, height - 1).map((trial): TerminalRow => {
    const { observed } = displayedFaultExperimentOutcome(state, trial);
    return [
      createTextSpan(` ${formatClockTime(trial.fault.since, false)} `, 'dim'),
      createTextSpan(sanitizeUntrustedText(trial.fault.command, width)),
      createTextSpan('  '),
      renderFaultExperimentVerdict(state, trial.fault, glyphs),
      createTextSpan(observed === '' ? '' : `  ${observed}`, 'dim'),
    ];
  });
  return [renderPanelTitle(`ENDED ${ended.length}`, width, glyphs), ...rows];
}
