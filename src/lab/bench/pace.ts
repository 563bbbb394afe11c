/** Computes when the operations of a benchmark are due. */

export interface BenchmarkPacer {
  /**
   * The time at which the next benchmark operation is due, which may be past; null at the end of
   * the load.
   */
  next(now: number): number | null;
  /**
   * Operations that were due but never sent, oldest first, in groups of `times` that begin at
   * `due`.
   */
  leftOver(): Iterable<{ readonly due: number; readonly times: number }>;
}

/** Closed-loop benchmark: each client starts its next operation when its last one ends. */
export function createClosedLoopPacer(endsAt: number): BenchmarkPacer {
  return { next: (now) => (now < endsAt ? now : null), leftOver: () => [] };
}

/**
 * Overdue operations are still sent for this long after the measured period. The rest count as
 * never sent.
 */
const DRAIN_MS = 1_000;
const MAX_GROUPS = 1_000;

/**
 * Open-loop benchmark: schedules `rate` operations per second, whether or not earlier ones have
 * ended.
 *
 * While all clients are busy, overdue operations are counted and not stored, so an overload needs
 * no memory. Operations that are still not sent 1 s after the end count as never sent.
 */
export function createOpenLoopPacer(
  rate: number,
  startsAt: number,
  endsAt: number,
): BenchmarkPacer {
  const total = Math.ceil(((endsAt - startsAt) * rate) / 1_000);
  const dueAt = (arrival: number): number => startsAt + (arrival * 1_000) / rate;
  let taken = 0;
  return {
    next: (now) => {
      if (taken >= total || now >= endsAt + DRAIN_MS) return null;
      taken += 1;
      return dueAt(taken - 1);
    },
    *leftOver() {
      const step = Math.max(1, Math.ceil((total - taken) / MAX_GROUPS));
      for (let first = taken; first < total; first += step) {
        yield { due: dueAt(first), times: Math.min(step, total - first) };
      }
    },
  };
}
