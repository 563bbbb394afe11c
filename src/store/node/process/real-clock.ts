import { performance } from 'node:perf_hooks';
import { asMillis, asWallClockTime } from '../../../base/brand.ts';
import { LIMITS } from '../../../base/limits.ts';
import { setLongTimeout } from '../../../base/wait.ts';
import type { ReplicaClock } from '../../replica/ports.ts';

/**
 * Callbacks that wait for the next turn of the event loop. One setImmediate runs them all, unless
 * they take long.
 */
let due: (() => void)[] = [];
let lastRunAt = 0;
/** The length of the gap for which the callbacks were last put off; 0 once they have run. */
let deferredForMs = 0;

/**
 * Each stage of a large write takes tens of milliseconds. After one, timers and sockets are served
 * before the next.
 */
function runDue(): void {
  const now = performance.now();
  const gapMs = now - lastRunAt;
  lastRunAt = now;

  // Messages that came during a long turn may be unread. The replica must see them before it checks
  // its timeouts. The extra read may be a long turn too. Only a much longer one causes another, so
  // a steady overload cannot starve the replica.
  if (gapMs > Math.max(LIMITS.heartbeatMs, 2 * deferredForMs)) {
    deferredForMs = gapMs;
    setImmediate(runDue);
    return;
  }

  deferredForMs = 0;
  const callbacks = due;
  const until = now + LIMITS.turnMs;
  due = [];
  for (const [at, run] of callbacks.entries()) {
    if (at > 0 && performance.now() > until) {
      if (due.length === 0) setImmediate(runDue);
      due = [...callbacks.slice(at), ...due];
      return;
    }
    run();
  }
}

/**
 * The machine's own clock and timers: monotonic time for the node's decisions, wall-clock time for
 * display.
 */
export const systemClock: ReplicaClock = {
  now: () => asMillis(performance.now()),
  wallTime: () => asWallClockTime(Date.now()),
  after: (delay, run) => setLongTimeout(run, delay),
  // Runs a callback after the poll phase of the event loop, in which all received data is read. The
  // callback can thus handle all of that data together.
  soon: (run) => {
    if (due.push(run) === 1) setImmediate(runDue);
  },
};
