/** Draws the forecast of a fault and its observed effects, side by side or below each other. */

import { sanitizeUntrustedText, wrapTextByWord } from '../../base/text/cell-width.ts';
import { formatClockTime } from '../../base/text/wording.ts';
import type { ActiveFault } from '../../ops/cluster/driver.ts';
import { panelTitle } from '../drawing/panel.ts';
import { dim, type Row, type Span, span, textRow } from '../drawing/rows.ts';
import type { Glyphs } from '../drawing/theme.ts';
import { evaluateTrial, type TrialOutcome } from '../state/outcome.ts';
import type { State } from '../state/state.ts';
import type { Trial } from '../state/trials.ts';

export function findTrial({ trials }: State, fault: Pick<ActiveFault, 'id'>): Trial | null {
  return trials.list.find((trial) => trial.fault.id === fault.id) ?? null;
}

/** Compares a fault's forecast with its effects, as far as they are known at the displayed moment. */
export function shownOutcome({ events, wall }: State, trial: Trial): TrialOutcome {
  return evaluateTrial(trial, events.items, wall);
}

/** Draws in a few words whether the forecast of a fault was right; empty for a fault without a forecast. */
export function renderVerdict(state: State, fault: Pick<ActiveFault, 'id'>, glyphs: Glyphs): Span {
  const trial = findTrial(state, fault);
  if (trial === null) return span('');
  switch (shownOutcome(state, trial).verdict) {
    case 'kept':
      return span(`${glyphs.holds} as predicted`, 'good');
    case 'broken':
      return span(`${glyphs.broken} not as predicted`, 'bad');
    case 'open':
      return dim('measuring');
    case 'cut short':
      return dim('not measured: another fault began');
  }
}

/** Draws the forecast of a fault and its observed effects, for the pane below the list of faults. */
export function renderTrial(state: State, fault: ActiveFault, width: number, glyphs: Glyphs): readonly Row[] {
  const trial = findTrial(state, fault);
  const title = panelTitle(`FAULT ${fault.id}`, width, glyphs, [renderVerdict(state, fault, glyphs)]);
  if (trial === null)
    return [title, textRow(' No prediction: the fault is older than this console, or --only was in use.', 'dim')];
  return [title, ...told(shownOutcome(state, trial), width, glyphs)];
}

function told({ predicted, observed, wrong }: TrialOutcome, width: number, glyphs: Glyphs): readonly Row[] {
  const wrapped = (label: string, text: string, style: Span['style']): readonly Row[] =>
    wrapTextByWord(sanitizeUntrustedText(text, width * 4), width - 13, glyphs.ellipsis).map((line, i) => [
      dim(` ${(i === 0 ? label : '').padEnd(11)}`),
      span(line, style),
    ]);
  return [
    ...wrapped('predicted', predicted, 'plain'),
    ...wrapped('observed', observed === '' ? 'not known yet' : observed, observed === '' ? 'dim' : 'plain'),
    ...(wrong.length === 0 ? [] : wrapped(`${glyphs.broken} but`, wrong.join(', '), 'bad')),
  ];
}

/** Describes the forecast of a fault and its observed effects, as lines below its event. */
export function describeTrial(state: State, fault: number | null): readonly string[] {
  const trial = fault === null ? null : findTrial(state, { id: fault });
  if (trial === null) return [];
  const { predicted, observed, wrong, verdict } = shownOutcome(state, trial);
  const end = verdict === 'kept' ? 'As predicted.' : wrong.length === 0 ? '' : `Not as predicted: ${wrong.join(', ')}.`;
  return [`Predicted: ${predicted}.`, observed === '' ? '' : `Observed: ${observed}.`, end].filter((line) => line !== '');
}

/** Lists the faults that have ended, the newest first. */
export function renderEndedFaults(state: State, width: number, height: number, glyphs: Glyphs): readonly Row[] {
  const active = new Set(state.status.faults.map(({ id }) => id));
  const ended = state.trials.list.filter(({ fault }) => !active.has(fault.id) && fault.since <= state.wall).toReversed();
  if (ended.length === 0 || height < 2) return [];
  const rows = ended.slice(0, height - 1).map((trial): Row => {
    const { observed } = shownOutcome(state, trial);
    return [
      dim(` ${formatClockTime(trial.fault.since, false)} `),
      span(sanitizeUntrustedText(trial.fault.command, width)),
      span('  '),
      renderVerdict(state, trial.fault, glyphs),
      dim(observed === '' ? '' : `  ${observed}`),
    ];
  });
  return [panelTitle(`ENDED ${ended.length}`, width, glyphs), ...rows];
}
