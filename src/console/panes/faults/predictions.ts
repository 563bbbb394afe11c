/** Draws the forecast of a fault and its observed effects. */

import {
  SPACE_OUTSIDE_DURATION,
  sanitizeUntrustedText,
  wrapTextByWord,
} from '../../../base/text/cell-width.ts';
import { formatAge } from '../../../base/text/measured-time.ts';
import { formatPastTime } from '../../../base/text/wording.ts';
import type { ActiveFault } from '../../../cluster/driver.ts';
import { findStall, listBriefFaults } from '../../../explain/recent-faults.ts';
import { canChange } from '../../actions/keys.ts';
import { findOfferedKey } from '../../actions/offers.ts';
import { panelTitle } from '../../drawing/panel.ts';
import { dim, type Row, rowWidth, type Span, span, textRow } from '../../drawing/rows.ts';
import type { Glyphs } from '../../drawing/theme.ts';
import { type ObservationEnd, type PredictionOutcome, UNTESTED } from '../../state/outcome.ts';
import { outcomeOfFault } from '../../state/prediction-reports.ts';
import type { State } from '../../state/state.ts';

const UNMEASURED_REASONS: Readonly<Record<ObservationEnd, string>> = {
  healed: 'it ended too soon',
  'another fault': 'another fault began',
  'other event': 'an event interfered',
  'time limit': 'no result in time',
};

/** The cells of a label in the pane of a fault, and of the indent in the list of ended faults. */
const LABEL_CELLS = 12;

/**
 * Draws in a few words whether the forecast of a fault was right; empty for a fault without a
 * forecast.
 */
export function renderVerdict(state: State, fault: Pick<ActiveFault, 'id'>, glyphs: Glyphs): Span {
  const outcome = outcomeOfFault(state, fault.id);
  if (outcome === null) return span('');

  switch (outcome.verdict) {
    case 'kept':
      return span(`${glyphs.holds} as predicted`, 'good');
    case 'broken':
      return span(`${glyphs.broken} not as predicted`, 'bad');
    case 'untested':
      return dim('not tested');
    case 'open':
    case 'cut short':
      return outcome.endedBy === null
        ? dim('measuring')
        : dim(`not measured: ${UNMEASURED_REASONS[outcome.endedBy]}`);
  }
}

/**
 * Draws the forecast of a fault and its observed effects, for the pane below the list of faults.
 */
export function renderPrediction(
  state: State,
  fault: ActiveFault,
  width: number,
  glyphs: Glyphs,
): readonly Row[] {
  const outcome = outcomeOfFault(state, fault.id);
  const title = panelTitle(`FAULT ${fault.id}`, width, glyphs, [
    renderVerdict(state, fault, glyphs),
  ]);
  const command = labelledRows('command', fault.label, 'plain', width, glyphs);
  if (outcome === null) {
    return [
      title,
      ...command,
      textRow(' No prediction: the fault is older than this console, or --only was in use.', 'dim'),
    ];
  }

  const advice =
    outcome.verdict === 'untested'
      ? labelledRows('not tested', adviseTraffic(state, outcome), 'warn', width, glyphs)
      : [];
  return [title, ...command, ...outcomeRows(outcome, width, glyphs), ...advice];
}

function adviseTraffic(state: State, { endedBy }: PredictionOutcome): string {
  const key =
    canChange(state) && !state.traffic.isRunning ? findOfferedKey(state, 'traffic') : null;
  if (key === null) return UNTESTED;
  const again = endedBy === null ? '' : ', and inject the fault again';
  return `${UNTESTED} Press ${key} for traffic${again}.`;
}

function labelledRows(
  label: string,
  text: string,
  style: Span['style'],
  width: number,
  { ellipsis }: Glyphs,
): readonly Row[] {
  return wrapTextByWord(
    sanitizeUntrustedText(text, width * 4),
    width - LABEL_CELLS - 1,
    ellipsis,
    SPACE_OUTSIDE_DURATION,
  ).map((line, i) => [dim(` ${i === 0 ? label : ''}`.padEnd(LABEL_CELLS)), span(line, style)]);
}

function outcomeRows(
  { predicted, observed, wrong }: PredictionOutcome,
  width: number,
  glyphs: Glyphs,
): readonly Row[] {
  const wrapped = (label: string, text: string, style: Span['style']): readonly Row[] =>
    labelledRows(label, text, style, width, glyphs);

  return [
    ...wrapped('predicted', predicted, 'plain'),
    ...wrapped(
      'observed',
      observed === '' ? 'not known yet' : observed,
      observed === '' ? 'dim' : 'plain',
    ),
    ...(wrong.length === 0 ? [] : wrapped(`${glyphs.broken} but`, wrong.join(', '), 'bad')),
  ];
}

export function renderEndedFaults(
  state: State,
  width: number,
  height: number,
  glyphs: Glyphs,
): readonly Row[] {
  const active = new Set(state.status.faults.map(({ id }) => id));
  const ended = [
    ...state.predictions.list.map(({ fault }) => fault),
    ...listBriefFaults(state.status),
  ]
    .filter(({ id, since }) => !active.has(id) && since <= state.wall)
    .sort((a, b) => b.since - a.since);
  if (ended.length === 0 || height < 2) return [];

  const entries = ended.slice(0, height - 1).map((fault): readonly Row[] => {
    const outcome = outcomeOfFault(state, fault.id);
    const observed = outcome?.slowdown ?? outcome?.observed ?? '';
    const head = [
      dim(` ${formatPastTime(fault.since, state.wall, false)} `),
      span(sanitizeUntrustedText(fault.label, width)),
      span('  '),
      fault.nodes.some((id) => findStall(state, id) === fault)
        ? dim(`ends in ${formatAge((fault.until ?? 0) - state.wall)}`)
        : renderVerdict(state, fault, glyphs),
    ];
    const whole = [...head, dim(observed === '' ? '' : `  ${observed}`)];
    return rowWidth(whole) <= width
      ? [whole]
      : [head, ...labelledRows('', observed, 'dim', width, glyphs)];
  });

  return [panelTitle(`ENDED ${ended.length}`, width, glyphs), ...entries.flat()].slice(0, height);
}
