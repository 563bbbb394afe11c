import { performance } from 'node:perf_hooks';
import { asMillis, asWallClockTime } from '../../base/brand.ts';
import type { ReplicaClock } from '../replica/ports.ts';

/** Callbacks that wait for the next turn of the event loop. One setImmediate runs them all. */
let due: (() => void)[] = [];

function runDue(): void {
  const now = due;
  due = [];
  for (const run of now) run();
}

function turn(): void {
  runDue();
}

/** The machine's own clock and timers: monotonic time for the node's decisions, wall-clock time for people. */
export const systemClock: ReplicaClock = {
  now: () => asMillis(performance.now()),
  wallTime: () => asWallClockTime(Date.now()),
  after: (delay, run) => {
    const timer = setTimeout(run, delay);
    return () => clearTimeout(timer);
  },
  // Runs a callback after the poll phase of the event loop, in which all received data is read. The callback can thus handle all
  // of that data together.
  soon: (run) => {
    if (due.push(run) === 1) setImmediate(turn);
  },
};
