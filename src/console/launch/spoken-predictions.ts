/**
 * For screen readers: announces the forecast of each injected fault, and its outcome as soon as it
 * is known.
 */

import type { ClusterEvent, ClusterStatus } from '../../cluster/driver.ts';
import { formatFaultForecast } from '../../explain/forecast.ts';
import { evaluatePrediction, formatOutcome } from '../state/outcome.ts';
import { addPhase, type Phase } from '../state/phases.ts';
import { canOutcomeChange, markReported, unreportedOutcomes } from '../state/prediction-reports.ts';
import { NO_PREDICTIONS, updatePredictions } from '../state/predictions.ts';

/** Forecasts are also checked without an event, since the outcome may be that nothing changed. */
const POLL_MS = 500;
const MAX_EVENTS = 1_024;

export interface PredictionAnnouncer {
  status(status: ClusterStatus): void;
  event(event: ClusterEvent): void;
  /**
   * Whether the outcome of an announced fault is not known yet. The screen reader then announces no
   * cluster state.
   */
  isMeasuring(): boolean;
  /**
   * Whether an event at this time is an effect of an announced fault, and so is not announced
   * itself.
   */
  explains(time: number): boolean;
  stop(): void;
}

/**
 * The period in which cluster events are effects of one fault. `to` is null until the fault's
 * outcome is known.
 */
interface MeasuredPeriod {
  readonly from: number;
  readonly to: number | null;
}

/** A process exit can be seen before the fault that caused it is recorded. */
const CLOCK_TOLERANCE_MS = 1_000;

export function createPredictionAnnouncer(
  say: (text: string) => void,
  wall: () => number = Date.now,
): PredictionAnnouncer {
  let predictions = NO_PREDICTIONS;
  let events: readonly ClusterEvent[] = [];
  let phases: readonly Phase[] = [];
  let timer: NodeJS.Timeout | null = null;
  const periods = new Map<number, MeasuredPeriod>();

  const closePeriods = (): void => {
    for (const prediction of predictions.list) {
      const period = periods.get(prediction.fault.id);
      if (period === undefined || period.to !== null) continue;
      const isOpen =
        canOutcomeChange(prediction, wall()) &&
        evaluatePrediction(prediction, { events, phases }, wall()).verdict === 'open';
      if (prediction.reported !== null || !isOpen) {
        periods.set(prediction.fault.id, { ...period, to: wall() });
      }
    }
  };
  const observe = (): void => {
    for (const { prediction, outcome, verdict } of unreportedOutcomes(
      predictions,
      { events, phases },
      wall(),
    )) {
      predictions = markReported(predictions, prediction, verdict, outcome);
      say(`Outcome ${formatOutcome(prediction, outcome)}.`);
    }

    closePeriods();
    if (
      timer !== null ||
      !predictions.list.some(
        (prediction) => prediction.reported === null && canOutcomeChange(prediction, wall()),
      )
    ) {
      return;
    }

    timer = setTimeout(() => {
      timer = null;
      observe();
    }, POLL_MS);

    timer.unref();
  };

  return {
    status: (status) => {
      phases = addPhase(phases, status, wall(), {
        events,
        previousAt: predictions.statuses.at(-1)?.at ?? wall(),
      });

      const before = predictions.list;
      predictions = updatePredictions(predictions, status, wall());
      for (const { fault, forecast } of predictions.list) {
        if (before.some((prediction) => prediction.fault.id === fault.id)) continue;
        periods.set(fault.id, { from: fault.since - CLOCK_TOLERANCE_MS, to: null });
        say(`Expected of ${fault.label}: ${formatFaultForecast(forecast)}.`);
      }

      observe();
    },
    event: (event) => {
      events = [...events.slice(1 - MAX_EVENTS), event].sort((a, b) => a.time - b.time);
    },
    isMeasuring: () => {
      closePeriods();
      return [...periods.values()].some(({ to }) => to === null);
    },
    explains: (time) =>
      [...periods.values()].some(
        ({ from, to }) => time >= from && time <= (to ?? Number.POSITIVE_INFINITY),
      ),
    stop: () => {
      if (timer !== null) clearTimeout(timer);
    },
  };
}
