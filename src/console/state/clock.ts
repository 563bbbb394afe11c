/** Computes when the screen next changes through the passage of time alone. Pure. */

import type { ClusterStatus } from '../../ops/cluster/driver.ts';
import { recentKeysDueInMs } from '../keys/recent-keys.ts';
import { isConsoleShowingLeaseTimes } from '../leases/lease-state.ts';
import { SAMPLE_MS } from '../traffic/traffic-generator.ts';
import { computeElectionTimerProgress } from '../views/timer.ts';
import { isUnderSteadyLoad } from './rate.ts';
import type { ConsoleState } from './state.ts';

const SECOND_MS = 1_000;
const FRAME_MS = 100;
/** Milliseconds after which a running node's last status response counts as late, so that the console shows its age. */
const LATE_MS = 2_000;
/**
 * Milliseconds after which the last response of a polled node counts as late. Idle or slow nodes are polled only every few
 * seconds.
 */
const LATE_WHEN_POLLED_MS = 10_000;

export function statusResponseLateAfterMs({ polling }: ClusterStatus): number {
  return polling === undefined ? LATE_MS : LATE_WHEN_POLLED_MS;
}

/** Returns the milliseconds until the console must be redrawn; null when nothing on the screen depends on time. */
export function nextRedrawDelayMs(state: ConsoleState): number | null {
  const { status, now, view, overlay } = state;
  // While a past moment is displayed, only its age changes, once a second. In an opened recording even that stays the same.
  if (state.moment !== null) return state.replay && state.flash === null ? null : SECOND_MS;
  if (status.nodes.some((node) => computeElectionTimerProgress(node, now) !== null)) return FRAME_MS;
  const waits = [
    state.flash !== null && state.flash.until !== Number.POSITIVE_INFINITY ? state.flash.until - now : null,
    state.quitArmedUntil === null ? null : state.quitArmedUntil - now,
    state.rate.perSecond > 0 || state.rate.samples.length > 1 ? SECOND_MS : null,
    status.faults.length > 0 ? SECOND_MS : null,
    overlay?.type === 'node' && status.nodes.some((node) => node.state !== 'up') ? SECOND_MS : null,
    view === 'keys' && keysWait(state) ? SECOND_MS : null,
    isConsoleShowingLeaseTimes(state) ? SECOND_MS : null,
    isUnderSteadyLoad(state) ? null : recentKeysDueInMs(state),
    state.traffic.isRunning ? SAMPLE_MS : null,
    silentIn(state),
  ].filter((wait) => wait !== null);
  return waits.length === 0 ? null : Math.max(FRAME_MS, Math.min(...waits) + 1);
}

/** Whether the console's view shows ages or timers, which change without events. */
export function isConsoleViewTimeDependent({ view, overlay, moment, rate }: ConsoleState): boolean {
  return view === 'metrics' || view === 'checks' || overlay?.type === 'node' || moment !== null || rate.perSecond > 0;
}

/** Returns the milliseconds until the console must show how long a node has not responded; null if no node has ever responded. */
function silentIn({ status, now }: ConsoleState): number | null {
  const ages = status.nodes
    .filter((node) => node.state === 'up' && node.seenAt !== null)
    .map((node) => now - (node.seenAt ?? now));
  if (ages.length === 0) return null;
  const lateMs = statusResponseLateAfterMs(status);
  return ages.some((age) => age > lateMs) ? SECOND_MS : lateMs - Math.max(...ages) + FRAME_MS;
}

function keysWait({ keys, status }: ConsoleState): boolean {
  return keys.problem !== null || status.nodes.some((node) => (node.status?.revision ?? 0) > keys.revision);
}
