/**
 * Reports in the event list whether the forecast of each fault was right, and reports again if that
 * changes.
 */

import { addOwnEvent } from './events.ts';
import { shownPhases } from './outage-reports.ts';
import {
  type ClusterHistory,
  evaluatePrediction,
  formatOutcome,
  type PredictionOutcome,
} from './outcome.ts';
import { findOpenOutage } from './phases.ts';
import {
  FAULT_OBSERVATION_MS,
  type Prediction,
  type Predictions,
  type ReportedVerdict,
} from './predictions.ts';
import type { State } from './state.ts';

/**
 * Milliseconds after the observation of a fault has ended during which its result can still change.
 */
const LATE_MS = 2_000;

export function unreportedOutcomes(
  { list }: Predictions,
  history: ClusterHistory,
  wall: number,
): readonly {
  readonly prediction: Prediction;
  readonly outcome: PredictionOutcome;
  readonly verdict: ReportedVerdict;
}[] {
  return list
    .filter((prediction) => canOutcomeChange(prediction, wall))
    .flatMap((prediction) => {
      const outcome = evaluatePrediction(prediction, history, wall);
      const { verdict } = outcome;
      if (verdict === 'open' || verdict === 'cut short') return [];

      // The times of calls are known a few seconds after most verdicts.
      const hasNewSlowdown = outcome.slowdown !== null && !prediction.isSlowdownReported;
      const isNews = verdict !== prediction.reported || hasNewSlowdown;
      if (!isNews || prediction.reported === 'broken') return [];

      // During the outage of a later fault, a report that writes continued would read as news.
      if (!outcome.isStopped && findOpenOutage(history.phases) !== null) return [];
      return [{ prediction, outcome, verdict }];
    });
}

export function canOutcomeChange({ fault }: Prediction, wall: number): boolean {
  return wall <= fault.since + FAULT_OBSERVATION_MS + LATE_MS;
}

export function markReported(
  predictions: Predictions,
  reported: Prediction,
  verdict: ReportedVerdict,
  { slowdown }: PredictionOutcome,
): Predictions {
  return {
    ...predictions,
    list: predictions.list.map((prediction) =>
      prediction === reported
        ? {
            ...prediction,
            reported: verdict,
            isSlowdownReported: prediction.isSlowdownReported || slowdown !== null,
          }
        : prediction,
    ),
  };
}

export function reportOutcomes(state: State): State {
  if (state.replay) return state;
  const outcomes = unreportedOutcomes(
    state.predictions,
    { events: state.live?.events ?? state.events.items, phases: state.metrics.phases },
    state.wall,
  );

  let next = state;
  for (const { prediction, outcome, verdict } of outcomes) {
    // On a busy machine an election is often a little late. The Faults view says so, but it is no
    // news.
    if (outcome.isOnlyLate) continue;
    const severity = verdict !== 'broken' && outcome.slowdown === null ? 'info' : 'warn';
    next = { ...next, predictions: markReported(next.predictions, prediction, verdict, outcome) };
    next = addOwnEvent(next, {
      time: state.wall,
      kind: 'note',
      severity,
      text: formatOutcome(prediction, outcome),
      fault: prediction.fault.id,
    });
  }

  return next;
}
/** The outcome of a fault as far as it is known at the shown moment; null without a forecast. */
export function outcomeOfFault(state: State, id: number | null): PredictionOutcome | null {
  const { predictions, events, wall } = state;
  const prediction = predictions.list.find(({ fault }) => fault.id === id);
  return prediction === undefined
    ? null
    : evaluatePrediction(prediction, { events: events.items, phases: shownPhases(state) }, wall);
}
