/**
 * Gives the header its outage, and reports the beginning and the end of each outage among the
 * events.
 */

import { findCommittedTerm } from '../../explain/status-at-step.ts';
import { addOwnEvent } from './events.ts';
import { memoize } from './memoize.ts';
import { whyWritesStop } from './outage.ts';
import {
  addPhase,
  findOpenOutage,
  formatOutageLength,
  listOutages,
  type Outage,
  type Phase,
} from './phases.ts';
import { slot } from './slot.ts';
import type { State } from './state.ts';

/** A shorter outage is reported only when it has ended. */
const LASTING_MS = 1_500;

/** The beginning of the newest outage whose start was reported, and the newest end that was. */
const reported = slot({ from: Number.NEGATIVE_INFINITY, to: Number.NEGATIVE_INFINITY });

/**
 * The phases up to the shown moment. They are dated afterwards, so by time alone they could include
 * the end of an election.
 */
export const shownPhases = memoize(
  ['metrics', 'moment', 'status'],
  ({ metrics: { phases }, moment, status }): readonly Phase[] => {
    if (moment === null) return phases;
    const hasStatus = status.nodes.some((node) => node.status !== null);
    const committedTerm = hasStatus ? findCommittedTerm(status) : Number.POSITIVE_INFINITY;
    const later = phases.findIndex(({ at, term }) => at > moment.wall || term > committedTerm);
    const past = later < 0 ? phases : phases.slice(0, later);
    // The status of a moment may be older than an outage.
    return past.at(-1)?.reason != null && whyWritesStop(status) === null
      ? past
      : addPhase(past, status, moment.wall);
  },
);

/**
 * The outage at the shown moment. The status decides if the phases do not cover it, as before the
 * first data arrive.
 */
export function shownOutage(state: State): Outage | null {
  return findOpenOutage(
    state.moment === null
      ? addPhase(state.metrics.phases, state.status, state.wall)
      : shownPhases(state),
  );
}

export function reportOutages(state: State): State {
  if (state.replay || state.debug !== null) return state;
  const outage = listOutages(state.metrics.phases).at(-1);
  const known = reported.get(state);
  if (outage?.from == null || outage.to === known.to) return state;

  const { from, to, reason } = outage;
  const note = { kind: 'note', fault: null } as const;
  if (to !== null) {
    const text = `writes resume after ${formatOutageLength(outage)}`;
    return addOwnEvent(reported.set(state, { to }), {
      ...note,
      time: state.wall,
      severity: 'info',
      text,
    });
  }
  if (from <= known.from || state.wall - from < LASTING_MS) return state;

  return addOwnEvent(reported.set(state, { from }), {
    ...note,
    time: state.wall,
    severity: 'error',
    text: `writes are stopped: ${reason}`,
  });
}
