/**
 * Forwards changes from the cluster driver to the console's state: at most ten times a second, less
 * often while only numbers change, and never while idle.
 */

import { LIMITS } from '../../base/limits.ts';
import { clamp } from '../../base/numbers.ts';
import type { ClusterDriver, ClusterEvent, ClusterStatus } from '../../cluster/driver.ts';
import type { SafetyChecks } from '../../cluster/safety-checks.ts';
import type { Timers } from '../state/pane.ts';
import { isUnderSteadyLoad } from '../state/rate.ts';
import { isTimeDependent, nextRedrawDelayMs } from './clock.ts';
import { classifyStatusChange } from './status-change.ts';
import type { Store } from './store.ts';

const FRAME_MS = 100;
/** Minimum interval between frames while only counters change. */
const RUNNING_MS = 250;
/**
 * Under steady load: a little shorter than the interval of busy nodes, to keep in step. Every
 * second status is drawn.
 */
const STEADY_MS = 450;
/** Busy nodes send their statuses within this time of each other. */
const STATUS_SPREAD_MS = 110;
/**
 * For this many milliseconds after an event, the console draws at its normal interval, even if only
 * counters change.
 */
const ACTIVE_MS = 5_000;
/**
 * The interval between updates while only measurements change, and between frames in views that
 * show none.
 */
const QUIET_MS = 1_000;
const DRAW_QUIET_MS = 5_000;
/** The interval between frames is this many times their cost, which limits the processor time. */
const COST_FACTOR = 20;

export function frameIntervalMs(frameCostMs: number): number {
  return clamp(frameCostMs * COST_FACTOR, FRAME_MS, 5 * FRAME_MS);
}

const runningInterval = (liveMs: number): number => clamp(2 * liveMs, RUNNING_MS, 5 * FRAME_MS);

export const SYSTEM_TIMERS: Timers = {
  now: () => performance.now(),
  wall: () => Date.now(),
  after: (delayMs, run) => {
    let turn: NodeJS.Immediate | null = null;
    // A timer's callback runs in a later phase of the event loop, so that a pressed key is
    // processed first.
    const timer = setTimeout(() => {
      turn = setImmediate(run);
    }, delayMs);
    return () => {
      clearTimeout(timer);
      if (turn !== null) clearImmediate(turn);
    };
  },
};

/**
 * Combines several requests to call `run` into one timer, which fires at the earliest requested
 * time.
 */
function alarm(
  timers: Timers,
  run: () => void,
): { readonly by: (due: number) => void; readonly cancel: () => void } {
  let waiting: { readonly due: number; readonly cancel: () => void } | null = null;
  const cancel = (): void => {
    waiting?.cancel();
    waiting = null;
  };

  const by = (due: number): void => {
    if (waiting !== null && waiting.due <= due) return;
    cancel();
    const end = timers.after(Math.max(0, due - timers.now()), () => {
      waiting = null;
      run();
    });
    waiting = { due, cancel: end };
  };

  return { by, cancel };
}

/** Adds each status, and the events before it, to the recording. */
type Record = (
  status: ClusterStatus,
  events: readonly ClusterEvent[],
  now: number,
  wall: number,
  checks: SafetyChecks | null,
) => void;

/** Returns a function that stops the feed. */
export function startFeed(
  driver: ClusterDriver,
  store: Store,
  timers: Timers,
  intervalMs: () => number = () => FRAME_MS,
  record: Record = () => {},
): () => void {
  const waiting = new WaitingEvents();
  const clock = startClock(store, timers, intervalMs);
  let flushedAt = Number.NEGATIVE_INFINITY;
  let flushed: ClusterStatus | null = null;
  let activeUntil = Number.NEGATIVE_INFINITY;
  let hasChanged = true;
  let drawnAt = Number.NEGATIVE_INFINITY;

  const isActive = (): boolean => timers.now() < activeUntil;
  const isWorthDrawing = (status: ClusterStatus, ageMs: number): boolean => {
    const motion = classifyStatusChange(flushed, status);
    if (hasChanged || motion === 'state') return true;
    if (motion === 'none') return ageMs >= DRAW_QUIET_MS || isTimeDependent(store.state);
    return isActive() || !isUnderSteadyLoad(store.state) || ageMs >= 1.5 * STEADY_MS;
  };
  const flush = (): void => {
    const now = timers.now();
    const ownsNodes = driver.ownsNodes?.() === true;
    const { events, dropped } = waiting.take();
    const status = driver.status();
    const checks = driver.checks?.status() ?? null;
    const wall = timers.wall();
    const isDrawn = isWorthDrawing(status, now - drawnAt);
    flushedAt = now;
    flushed = status;
    hasChanged = false;
    record(status, events, now, wall, checks);
    const message = {
      type: 'data',
      status,
      ownsNodes,
      checks,
      events,
      dropped,
      now,
      wall,
    } as const;

    if (isDrawn) {
      drawnAt = now;
      store.dispatch(message);
    } else {
      store.take(message);
    }

    // New data also set the time that the console shows, so the timer that redraws ages and
    // countdowns starts again.
    clock.rewind();
  };
  const next = alarm(timers, flush);
  const soon = (): void => {
    hasChanged = true;
    next.by(flushedAt + intervalMs());
  };
  const scheduleIdle = (): void => {
    if (isActive()) {
      next.by(flushedAt + intervalMs());
    } else if (isUnderSteadyLoad(store.state)) {
      next.by(Math.max(flushedAt + STEADY_MS, timers.now() + STATUS_SPREAD_MS));
    } else {
      next.by(flushedAt + runningInterval(intervalMs()));
    }
  };
  const observe = (): void => {
    const motion = classifyStatusChange(flushed, driver.status());
    if (motion === 'state') soon();
    else if (motion === 'counters') scheduleIdle();
    else next.by(flushedAt + QUIET_MS);
  };
  const take = (event: ClusterEvent): void => {
    waiting.add(event);
    // Nodes repeat their past events to a new console.
    const ageMs = Math.max(0, timers.wall() - event.time);
    activeUntil = Math.max(activeUntil, timers.now() - ageMs + ACTIVE_MS);
    soon();
  };
  const stops = [
    driver.onStatus?.(observe),
    driver.checks?.onChange?.(soon),
    driver.onEvent(take),
    clock.stop,
  ];
  flush();
  return () => {
    for (const stop of stops) stop?.();
    next.cancel();
  };
}

class WaitingEvents {
  #events: ClusterEvent[] = [];
  #dropped = 0;

  add(event: ClusterEvent): void {
    if (this.#events.length >= LIMITS.eventRing) {
      this.#events.shift();
      this.#dropped += 1;
    }
    this.#events.push(event);
  }

  take(): { readonly events: readonly ClusterEvent[]; readonly dropped: number } {
    const taken = { events: this.#events, dropped: this.#dropped };
    this.#events = [];
    this.#dropped = 0;
    return taken;
  }
}

/**
 * Redraws ages and countdowns only while some are shown, so that an idle console uses no processor
 * time.
 */
function startClock(
  store: Store,
  timers: Timers,
  intervalMs: () => number,
): { rewind(): void; stop(): void } {
  let cancel: (() => void) | null = null;
  const wind = (): void => {
    const interval = nextRedrawDelayMs(store.state);
    if (interval === null || cancel !== null) return;
    cancel = timers.after(Math.max(interval, intervalMs()), () => {
      cancel = null;
      store.dispatch({ type: 'clock', now: timers.now(), wall: timers.wall() });
      wind();
    });
  };

  const end = (): void => {
    cancel?.();
    cancel = null;
  };

  const unsubscribe = store.subscribe(wind);
  return {
    rewind: () => {
      end();
      wind();
    },
    stop: () => {
      unsubscribe();
      end();
    },
  };
}
