import { asMillis } from '../../../base/brand.ts';
import { systemClock } from '../process/real-clock.ts';
import type { TraceClock } from './trace-publisher.ts';

/** `Date.now()` is cut to whole milliseconds, so a smaller difference means nothing. */
const TOLERANCE_MS = 2;

/**
 * The wall clock in microseconds: a whole election on one machine can take a few milliseconds.
 * Clock faults do not move it.
 */
export function createTraceClock(): TraceClock {
  let origin = performance.timeOrigin;
  return {
    now: () => {
      const elapsed = performance.now();
      const wall = Date.now();
      if (Math.abs(performance.timeOrigin + elapsed - wall) <= TOLERANCE_MS) {
        origin = performance.timeOrigin;
      } else if (Math.abs(origin + elapsed - wall) > TOLERANCE_MS) {
        origin = wall - elapsed;
      }
      return Math.round((origin + elapsed) * 1_000) / 1_000;
    },
    after: (delayMs, run) => systemClock.after(asMillis(delayMs), run),
  };
}
