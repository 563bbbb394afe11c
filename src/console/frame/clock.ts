/** Computes when the screen next changes through the passage of time alone. */

import { electionTimer, lateAfterMs } from '../state/liveness.ts';
import { overlayOf, viewOf } from '../state/pane.ts';
import type { State } from '../state/state.ts';
import { SAMPLE_MS } from '../state/traffic-generator.ts';

const SECOND_MS = 1_000;

const FRAME_MS = 100;

/** Null when nothing on the screen depends on time. */
export function nextRedrawDelayMs(state: State): number | null {
  const { status, now } = state;
  const quitOfferMs = state.quitArmedUntil === null ? null : state.quitArmedUntil - now;
  if (state.moment !== null && quitOfferMs !== null) return Math.min(SECOND_MS, quitOfferMs + 1);

  // While a past moment is displayed, only its age changes, once a second. In an opened recording
  // even that stays the same.
  if (state.moment !== null) return state.replay && state.flash === null ? null : SECOND_MS;
  if (status.nodes.some((node) => electionTimer(node, now) !== null)) return FRAME_MS;

  const waits = [
    state.flash !== null && state.flash.until !== Number.POSITIVE_INFINITY
      ? state.flash.until - now
      : null,
    quitOfferMs,
    state.rate.perSecond > 0 || state.rate.samples.length > 1 ? SECOND_MS : null,
    status.faults.length > 0 ? SECOND_MS : null,
    overlayOf(state)?.dueInMs?.(state) ?? null,
    viewOf(state).dueInMs?.(state) ?? null,
    state.traffic.isRunning ? SAMPLE_MS : null,
    silentIn(state),
  ].filter((wait) => wait !== null);

  return waits.length === 0 ? null : Math.max(FRAME_MS, Math.min(...waits) + 1);
}

/** Whether the screen shows ages or measurements, which change without events. */
export function isTimeDependent(state: State): boolean {
  return (
    viewOf(state).isLive ||
    overlayOf(state)?.isLive ||
    state.moment !== null ||
    state.rate.perSecond > 0
  );
}

function silentIn({ status, now }: State): number | null {
  const ages = status.nodes
    .filter((node) => node.state === 'up' && node.seenAt !== null)
    .map((node) => now - (node.seenAt ?? now));
  if (ages.length === 0) return null;
  const lateMs = lateAfterMs(status);
  return ages.some((age) => age > lateMs) ? SECOND_MS : lateMs - Math.max(...ages) + FRAME_MS;
}
