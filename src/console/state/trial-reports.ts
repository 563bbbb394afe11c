/** Reports in the event list whether the forecast of each fault was right, and reports again if that changes. */
import type { ClusterEvent } from '../../ops/cluster/driver.ts';
import { addOwnEvent } from './events.ts';
import { evaluateTrial, formatOutcome, type TrialOutcome } from './outcome.ts';
import type { State } from './state.ts';
import { FAULT_OBSERVATION_MS, type Trial, type Trials } from './trials.ts';

/** Milliseconds after the observation of a fault has ended during which its result can still change. */
const LATE_MS = 2_000;

export function unreportedOutcomes(
  { list }: Trials,
  events: readonly ClusterEvent[],
  wall: number,
): readonly { readonly trial: Trial; readonly outcome: TrialOutcome; readonly verdict: 'kept' | 'broken' }[] {
  return list
    .filter((trial) => canOutcomeChange(trial, wall))
    .flatMap((trial) => {
      const outcome = evaluateTrial(trial, events, wall);
      const { verdict } = outcome;
      if ((verdict !== 'kept' && verdict !== 'broken') || verdict === trial.told || trial.told === 'broken') return [];
      return [{ trial, outcome, verdict }];
    });
}

export function canOutcomeChange({ fault }: Trial, wall: number): boolean {
  return wall <= fault.since + FAULT_OBSERVATION_MS + LATE_MS;
}

export function markReported(trials: Trials, told: Trial, verdict: 'kept' | 'broken'): Trials {
  return { ...trials, list: trials.list.map((trial) => (trial === told ? { ...trial, told: verdict } : trial)) };
}

export function reportOutcomes(state: State): State {
  if (state.replay) return state;
  const outcomes = unreportedOutcomes(state.trials, state.live?.events ?? state.events.items, state.wall);
  let next = state;
  for (const { trial, outcome, verdict } of outcomes) {
    const severity = verdict === 'kept' ? 'info' : 'warn';
    next = { ...next, trials: markReported(next.trials, trial, verdict) };
    next = addOwnEvent(next, {
      time: state.wall,
      kind: 'note',
      severity,
      text: formatOutcome(trial, outcome),
      fault: trial.fault.id,
    });
  }
  return next;
}
/** The outcome of a fault as far as it is known at the shown moment; null without a forecast. */
export function outcomeOfFault({ trials, events, wall }: State, id: number | null): TrialOutcome | null {
  const trial = trials.list.find(({ fault }) => fault.id === id);
  return trial === undefined ? null : evaluateTrial(trial, events.items, wall);
}
