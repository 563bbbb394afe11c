/** Gives the header its outage, and reports the beginning and the end of each outage among the events. */

import { addOwnEvent } from './events.ts';
import { addPhase, findOpenOutage, formatOutageLength, listOutages, type Outage } from './phases.ts';
import { slot } from './slot.ts';
import type { State } from './state.ts';

/** A shorter outage is reported only when it has ended. */
const LASTING_MS = 1_500;

/** The beginning of the newest outage whose start was reported, and the newest end that was. */
const reported = slot({ from: Number.NEGATIVE_INFINITY, to: Number.NEGATIVE_INFINITY });

/** The outage at the shown moment. The status decides if the phases do not cover it, as before the first data arrive. */
export function shownOutage({ metrics: { phases }, moment, status, wall }: State): Outage | null {
  if (moment === null) return findOpenOutage(addPhase(phases, status, wall));
  const isCovered = phases.some(({ at }) => at <= moment.wall);
  return findOpenOutage(isCovered ? phases : addPhase([], status, moment.wall), moment.wall);
}

export function reportOutages(state: State): State {
  if (state.replay || state.debug !== null) return state;
  const { from = null, to = null, reason } = listOutages(state.metrics.phases).at(-1) ?? {};
  const known = reported.get(state);
  if (from === null || to === known.to) return state;
  const note = { kind: 'note', fault: null } as const;
  if (to !== null) {
    const text = `writes resume after ${formatOutageLength(from, to)}`;
    return addOwnEvent(reported.set(state, { to }), { ...note, time: state.wall, severity: 'info', text });
  }
  if (from <= known.from || state.wall - from < LASTING_MS) return state;
  return addOwnEvent(reported.set(state, { from }), {
    ...note,
    time: state.wall,
    severity: 'error',
    text: `writes are stopped: ${reason}`,
  });
}
