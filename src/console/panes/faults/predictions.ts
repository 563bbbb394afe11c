/** Draws the forecast of a fault and its observed effects. */

import { sanitizeUntrustedText, wrapTextByWord } from '../../../base/text/cell-width.ts';
import { formatAge } from '../../../base/text/measured-time.ts';
import { formatPastTime } from '../../../base/text/wording.ts';
import type { ActiveFault } from '../../../ops/cluster/driver.ts';
import { findStall, listBriefFaults } from '../../../ops/explain/recent-faults.ts';
import { panelTitle } from '../../drawing/panel.ts';
import { dim, type Row, type Span, span, textRow } from '../../drawing/rows.ts';
import type { Glyphs } from '../../drawing/theme.ts';
import type { PredictionOutcome } from '../../state/outcome.ts';
import { outcomeOfFault } from '../../state/prediction-reports.ts';
import type { State } from '../../state/state.ts';

/**
 * Draws in a few words whether the forecast of a fault was right; empty for a fault without a
 * forecast.
 */
export function renderVerdict(state: State, fault: Pick<ActiveFault, 'id'>, glyphs: Glyphs): Span {
  switch (outcomeOfFault(state, fault.id)?.verdict) {
    case undefined:
      return span('');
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
  if (outcome === null) {
    return [
      title,
      textRow(' No prediction: the fault is older than this console, or --only was in use.', 'dim'),
    ];
  }
  return [title, ...outcomeRows(outcome, width, glyphs)];
}

function outcomeRows(
  { predicted, observed, wrong }: PredictionOutcome,
  width: number,
  glyphs: Glyphs,
): readonly Row[] {
  const wrapped = (label: string, text: string, style: Span['style']): readonly Row[] =>
    wrapTextByWord(sanitizeUntrustedText(text, width * 4), width - 13, glyphs.ellipsis).map(
      (line, i) => [dim(` ${(i === 0 ? label : '').padEnd(11)}`), span(line, style)],
    );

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

  const rows = ended.slice(0, height - 1).map((fault): Row => {
    const outcome = outcomeOfFault(state, fault.id);
    const observed = outcome?.slowdown ?? outcome?.observed ?? '';
    return [
      dim(` ${formatPastTime(fault.since, state.wall, false)} `),
      span(sanitizeUntrustedText(fault.label, width)),
      span('  '),
      fault.nodes.some((id) => findStall(state, id) === fault)
        ? dim(`ends in ${formatAge((fault.until ?? 0) - state.wall)}`)
        : renderVerdict(state, fault, glyphs),
      dim(observed === '' ? '' : `  ${observed}`),
    ];
  });

  return [panelTitle(`ENDED ${ended.length}`, width, glyphs), ...rows];
}
