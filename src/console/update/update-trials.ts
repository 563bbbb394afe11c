/** Reports in the event list whether the forecast of each fault was right, and reports again if that changes. */
import type { ClusterEvent } from '../../ops/cluster/driver.ts';
import { addEventsToConsoleEventList } from '../state/event-list.ts';
import type { ConsoleEffect, ConsoleUpdateResult } from '../state/messages.ts';
import { evaluateFaultExperiment, type FaultExperimentOutcome, formatFaultPredictionResult } from '../state/outcome.ts';
import type { ConsoleState } from '../state/state.ts';
import { FAULT_OBSERVATION_MS, type FaultExperiment, type FaultExperimentHistory } from '../state/trials.ts';

/** Milliseconds after the observation of a fault has ended during which its result can still change. */
const LATE_MS = 2_000;

/** Returns the observed faults for which it is known whether the forecast was right, but not yet reported in the event list. */
export function findUnreportedFaultExperimentOutcomes(
  { list }: FaultExperimentHistory,
  events: readonly ClusterEvent[],
  wall: number,
): readonly { readonly trial: FaultExperiment; readonly outcome: FaultExperimentOutcome; readonly verdict: 'kept' | 'broken' }[] {
  return list
    .filter((trial) => canFaultExperimentOutcomeChange(trial, wall))
    .flatMap((trial) => {
      const outcome = evaluateFaultExperiment(trial, events, wall);
      const { verdict } = outcome;
      if ((verdict !== 'kept' && verdict !== 'broken') || verdict === trial.told || trial.told === 'broken') return [];
      return [{ trial, outcome, verdict }];
    });
}

/** Whether it can still change if the forecast of a fault was right or wrong. */
export function canFaultExperimentOutcomeChange({ fault }: FaultExperiment, wall: number): boolean {
  return wall <= fault.since + FAULT_OBSERVATION_MS + LATE_MS;
}

export function reportFaultExperimentOutcomes(step: ConsoleUpdateResult<ConsoleState>): ConsoleUpdateResult<ConsoleState> {
  const { state } = step;
  if (state.replay) return step;
  const events = state.live?.events ?? state.events.items;
  let next = state;
  const effects: ConsoleEffect[] = [];
  for (const { trial, outcome, verdict } of findUnreportedFaultExperimentOutcomes(state.trials, events, state.wall)) {
    const event: ClusterEvent = {
      // Events that this console adds have negative numbers; events of the cluster have positive ones.
      seq: -next.nextId,
      time: state.wall,
      node: null,
      kind: 'note',
      severity: verdict === 'kept' ? 'info' : 'warn',
      text: formatFaultPredictionResult(trial, outcome),
      fault: trial.fault.id,
    };
    next = withNote(next, event);
    next = { ...next, trials: markFaultExperimentReported(next.trials, trial, verdict) };
    effects.push({ type: 'record', event });
  }
  return next === state ? step : { state: next, effects: [...step.effects, ...effects] };
}

function withNote(state: ConsoleState, event: ClusterEvent): ConsoleState {
  const next = { ...state, nextId: state.nextId + 1 };
  if (state.live === null) return { ...next, events: addEventsToConsoleEventList(state.events, [event], 0) };
  return { ...next, live: { ...state.live, events: [...state.live.events, event] } };
}

export function markFaultExperimentReported(
  trials: FaultExperimentHistory,
  told: FaultExperiment,
  verdict: 'kept' | 'broken',
): FaultExperimentHistory {
  return { ...trials, list: trials.list.map((trial) => (trial === told ? { ...trial, told: verdict } : trial)) };
}
